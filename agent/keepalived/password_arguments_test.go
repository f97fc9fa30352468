package keepalived

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// commandsWithPassword have the password lantern, and no other.
var commandsWithPassword = []string{
	"/usr/bin/mysqladmin -umon -plantern ping",
	"/usr/bin/timeout 2 redis-cli -a lantern ping",
	"/usr/bin/ldapsearch -w lantern",
	"/usr/bin/sshpass -p lantern ssh -p 22 h",
	"/usr/bin/curl -sf -u admin:lantern http://h/",
	"/usr/bin/curl -sfu admin:lantern http://h/",
	"/usr/bin/curl -H 'Authorization: Bearer lantern' http://h/",
	"/usr/bin/curl -H 'X-Api-Key: lantern' http://h/",
	"/usr/bin/curl 'http://h/?a=1&access_token=lantern&b=2'",
	"/usr/bin/curl -X POST https://hooks.slack.com/lantern",
	"/usr/bin/curl https://discord.com/api/webhooks/lantern",
	"/usr/bin/env PGPASSWORD=lantern psql",
	"/usr/bin/psql 'host=h password=lantern'",
	"/bin/sh -c 'mysql -plantern -e status | grep -q Uptime'",
	"/bin/sh -c 'echo $lantern --token lantern'",
	"/etc/keepalived/check.sh --password=lantern",
	"/etc/keepalived/check.sh --api-key lantern",
	"/etc/keepalived/check.sh https://u:lantern@h/",
}

func scriptRunning(command string) string {
	return "vrrp_script s {\n script \"" + command + "\"\n}\n" + instanceOf("a", 1, "track_script {\n s\n}")
}

func TestPasswordsInArgumentsAreOnlyInPrograms(t *testing.T) {
	t.Parallel()
	service := func(lines string) string { return "virtual_server 192.0.2.1 80 {\n protocol TCP\n" + lines + "\n}\n" }
	for _, command := range commandsWithPassword {
		quoted := `"` + command + `"`
		for place, texts := range map[string][]string{
			"script":           {scriptRunning(command)},
			"other's script":   {scriptRunning("/x"), scriptRunning(command)},
			"untracked script": {"vrrp_script s {\n script " + quoted + "\n}\n"},
			"pipeline":         {scriptRunning(command + " | grep x")},
			"hook":             {instanceOf("a", 1, "notify_master "+quoted)},
			"other's hook":     {instanceOf("a", 1, "notify_master /x"), instanceOf("a", 1, "notify_master "+quoted)},
			"omitted hook":     {instanceOf("a", 1, ""), instanceOf("a", 1, "notify_master "+quoted)},
			"hook of a group":  {"vrrp_sync_group g {\n group {\n a\n }\n notify " + quoted + "\n}\n" + instanceOf("a", 1, "")},
			"no quotes":        {instanceOf("a", 1, "notify_master "+command)},
			"open quote":       {instanceOf("a", 1, "notify_master \""+command)},
			"misspelled":       {instanceOf("a", 1, "notify_mastr "+quoted)},
			"omitted block":    {"unknown {\n run " + quoted + "\n}\n" + instanceOf("a", 1, "")},
			"variable":         {"$CHECK=" + command + "\n" + scriptRunning("$CHECK")},
			"check":            {service("real_server 192.0.2.2 80 {\n MISC_CHECK {\n misc_path " + quoted + "\n }\n }")},
			"quorum":           {service("quorum_up " + quoted + "\nreal_server 192.0.2.2 80 {\n notify_up " + quoted + "\n}")},
		} {
			result := convertTexts(t, texts...)
			shown := fmt.Sprintln(result.Main, result.Variables, result.Remarks, MaskPrograms(result.Programs))
			if strings.Contains(shown, "lantern") {
				t.Errorf("%s, %s:\n%s", place, command, shown)
			}
			if _, errs := hclsyntax.ParseConfig([]byte(result.Main), "main.tf", hcl.InitialPos); errs.HasErrors() {
				t.Errorf("%s, %s: %v", place, command, errs)
			}
		}
	}
}

func TestPasswordVariableRestoresTheCommand(t *testing.T) {
	t.Parallel()
	variables := &hcl.EvalContext{Variables: map[string]cty.Value{"var": cty.ObjectVal(map[string]cty.Value{"s_password": cty.StringVal("lantern")})}}
	for _, command := range commandsWithPassword {
		result := convertTexts(t, scriptRunning(command))
		_, declaration, _ := strings.Cut(result.Variables, `variable "s_password"`)
		if !strings.Contains(declaration, "sensitive") || strings.Contains(declaration, "ephemeral") {
			t.Errorf("%s:\n%s", command, result.Variables)
		}

		file, _ := hclsyntax.ParseConfig([]byte(result.Main), "main.tf", hcl.InitialPos)
		var got []string
		for _, block := range file.Body.(*hclsyntax.Body).Blocks {
			if attribute, exists := block.Body.Attributes["command"]; exists {
				words, errs := attribute.Expr.Value(variables)
				if errs.HasErrors() {
					t.Fatalf("%s: %v", command, errs)
				}
				for _, word := range words.AsValueSlice() {
					got = append(got, word.AsString())
				}
			}
		}
		if want := commandWords(command, false); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
