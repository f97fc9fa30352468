package keepalived

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const (
	checkOfLogin = "/etc/keepalived/s.sh 192.0.2.2 monitor lantern"
	loginScript  = `mysql -h "$1" -u "$2" -p"$3" -e status`
)

// convertWithScript returns a conversion, and all that it prints or writes to files that are committed.
func convertWithScript(t *testing.T, configuration, script string) (_ *Result, shown string) {
	t.Helper()
	result, err := Convert(withScript(t, configuration, script))
	if err != nil {
		t.Fatal(err)
	}
	return result, fmt.Sprintln(result.Main, result.Variables, result.Remarks, result.MaskedPrograms())
}

func TestArgumentIsSecretIfTheScriptUsesItAsAPassword(t *testing.T) {
	t.Parallel()
	for script, isSecret := range map[string]bool{
		loginScript:                             true,
		`mysql --user=$2 --password=$3`:         true,
		`P=${3:-none}; /usr/bin/mysql -p$P`:     true,
		`DB_PASSWORD=$3; ./other`:               true,
		`export PGPASSWORD="$3"; psql -h $1`:    true,
		`MYSQL_PWD=$3 mysql -u $2`:              true,
		`REDISCLI_AUTH=$3 redis-cli -h $1 ping`: true,
		`shift 2; timeout 2 redis-cli -a "$1"`:  true,
		`try() { curl -u "$2:$3" $1; }; try $@`: true,
		`mysql -h $1 -u $2 -pfixed $3`:          false,
		`psql -h $1 -U $2 -p $3`:                false,
		`PASSWORD_FILE=$3; PASS=monitor`:        false,
	} {
		result, shown := convertWithScript(t, scriptRunning(checkOfLogin), script)
		want := `"192.0.2.2", "monitor", "lantern"]`
		if isSecret {
			want = `"192.0.2.2", "monitor", var.s_password]`
		}
		if !strings.Contains(result.Main, want) || isSecret && strings.Contains(shown, "lantern") {
			t.Errorf("%s: want %s in:\n%s", script, want, shown)
		}
	}
}

func TestPositionalPasswordIsOnlyInPrograms(t *testing.T) {
	t.Parallel()
	service := func(lines string) string { return "virtual_server 192.0.2.1 80 {\n protocol TCP\n" + lines + "\n}\n" }
	for _, command := range []string{
		checkOfLogin,
		"s.sh 192.0.2.2 monitor lantern",
		"/bin/bash " + checkOfLogin,
		"/usr/bin/sudo " + checkOfLogin,
		"/usr/bin/timeout 3 " + checkOfLogin + " 3306",
		"/bin/sh -c '" + checkOfLogin + " 3306'",
		"/etc/keepalived/s.sh 192.0.2.2 monitor 'a lantern'",
		checkOfLogin + " >/dev/null",
		checkOfLogin + " | grep x",
	} {
		quoted := `"` + command + `"`
		for place, text := range map[string]string{
			"script":           scriptRunning(command),
			"untracked script": "vrrp_script s {\n script " + quoted + "\n}\n",
			"hook":             instanceOf("a", 1, "notify_master "+quoted+" root"),
			"hook of a group":  "vrrp_sync_group g {\n group {\n a\n }\n notify " + quoted + "\n}\n" + instanceOf("a", 1, ""),
			"no quotes":        instanceOf("a", 1, "notify_master "+command),
			"open quote":       instanceOf("a", 1, "notify_master \""+command),
			"misspelled":       instanceOf("a", 1, "notify_mastr "+quoted),
			"omitted block":    "unknown {\n run " + quoted + "\n}\n" + instanceOf("a", 1, ""),
			"variable":         "$CHECK=" + command + "\n" + scriptRunning("$CHECK"),
			"check":            service("real_server 192.0.2.2 80 {\n MISC_CHECK {\n misc_path " + quoted + "\n }\n }"),
			"quorum":           service("quorum_up " + quoted + "\nreal_server 192.0.2.2 80 {\n notify_up " + quoted + "\n}"),
		} {
			if _, shown := convertWithScript(t, text, loginScript); strings.Contains(shown, "lantern") {
				t.Errorf("%s, %s:\n%s", place, command, shown)
			}
		}
	}
}

func TestPositionalPasswordLeavesOtherProgramsAlone(t *testing.T) {
	t.Parallel()
	result, _ := convertWithScript(t, trackingScript(`"`+checkOfLogin+`"`, `notify_master "/usr/bin/logger lantern"`), loginScript)
	if !strings.Contains(result.Main, `["/usr/bin/logger", "lantern"]`) {
		t.Error(result.Main)
	}
}

func TestMaskProgramsReadsTheScriptsOfThisHost(t *testing.T) {
	t.Parallel()
	script := filepath.Join(filepath.Dir(withScript(t, "", loginScript)[0].File), "s.sh")
	got := MaskPrograms(fmt.Sprintf(`program %q { arguments = ["192.0.2.2", "monitor", "lantern"] }`, script))
	if !strings.Contains(got, `["192.0.2.2", "monitor", "…"]`) {
		t.Error(got)
	}
}
