package servicetest

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// scriptsSetup installs the service with scripts enabled, and what the scripts check: files, and a haproxy run by root.
const scriptsSetup = `
systemd-sysusers /mnt/agent/packaging/lvs-agent.sysusers
install -D -m 644 /mnt/agent/packaging/lvs-agent.service /etc/systemd/system/lvs-agent.service
mkdir -p /etc/lvs-agent/scripts
cat >/etc/lvs-agent/agent.hcl <<-'X'
	listen = "unix:///run/lvs-agent/agent.sock"
	scripts {
	  user         = "lvs-check"
	  allow_inline = true
	}
	program "/etc/keepalived/start.sh" {
	  user         = "root"
	  capabilities = []
	  allow { arguments = ["api"] }
	  allow { arguments = ["web"] }
	}
X
mkdir -p /etc/keepalived
cat >/etc/keepalived/start.sh <<-'X'
	#!/bin/sh
	set -e
	systemd-run --quiet --unit=started sleep infinity
	systemctl is-active started
	systemctl stop started
X
chmod 700 /etc/keepalived/start.sh
touch /tmp/maintenance
install -d -o lvs-check /var/log/lvs-check /run/lvs-check
cp /bin/sleep /usr/sbin/haproxy
systemd-run --unit=fake-haproxy /usr/sbin/haproxy infinity
systemctl start lvs-agent
`

// Common check scripts work in the systemd service if its user for scripts may do what they do. Otherwise the error reports
// what is missing. See the table "What a script may do" of the guide "Security".
func TestScriptsInTheService(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	m := machine.Start(t, lab.Start(t), "d1", "192.0.2.11/24")
	installFile(t, m, lab.Program("lvs-agent"), "/usr/bin/lvs-agent", 0o755)
	repository, err := filepath.Abs("../../../..")
	if err == nil {
		err = m.Mount(t.Context(), repository, "/mnt")
	}
	if err != nil {
		t.Fatal(err)
	}
	call := func(words ...string) string {
		t.Helper()
		response, err := m.Output(t.Context(),
			append([]string{"curl", "--silent", "--show-error", "--unix-socket", "/run/lvs-agent/agent.sock"},
				words...)...)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	shell(t, m, scriptsSetup)
	const denied = ` (run as lvs-check, without capabilities; ` +
		`program "FILE" { user = "NAME" } in agent.hcl grants that to a script in a file)`
	want := map[string]string{
		"pidof haproxy":            "",
		"ping -c1 -W9 127.0.0.1":   "",
		"test -e /tmp/maintenance": "",
		"echo up >/var/log/lvs-check/log; echo up >/run/lvs-check/state": "",
		"systemctl is-active lvs-agent":                                  "",
		// JIT compilers need memory that is both writable and executable.
		`perl -e 'syscall(9, 0, 4096, 7, 34, -1, 0) > 0 or die "$!\n"'`: "",
		"killall -0 haproxy": `exit status 1: haproxy: no process found (run as lvs-check, without capabilities; ` +
			`a script cannot signal the processes of other users: ` +
			`to check that one is running, use process = "NAME" instead of the command; ` +
			`or program "FILE" { capabilities = ["kill"] } in agent.hcl grants that to a script in a file)`,
		"exec 2>&1; echo up >/var/log/log": "exit status 2: /proc/self/fd/3: 2: cannot create /var/log/log: " +
			"Permission denied" + denied,
	}
	lines := map[string]string{}
	for line := range want {
		name := fmt.Sprintf("script-%d", len(lines))
		lines[name] = line
		body, err := json.Marshal(map[string]string{"content": "#!/bin/sh\n" + line + "\n", "interval": "1m"})
		if err != nil {
			t.Fatal(err)
		}
		call("--request", "PUT", "--data", string(body), "http://agent/v1/check-scripts/"+name)
	}
	call("--request", "PUT", "--data", `{"process":"haproxy","interval":"1h"}`, "http://agent/v1/check-scripts/process")
	const tracked = `{"file":"/etc/lvs-agent/maintenance","interval":"1h"}`
	if got := call("--request", "PUT", "--data", tracked, "http://agent/v1/check-scripts/file"); !strings.Contains(got, "add it to tracked_files") {
		t.Errorf("a file that agent.hcl does not list: %s", got)
	}
	shell(t, m, `echo 'tracked_files = ["/etc/lvs-agent/maintenance"]' >>/etc/lvs-agent/agent.hcl; systemctl reload lvs-agent`)
	call("--request", "PUT", "--data", tracked, "http://agent/v1/check-scripts/file")
	call("--request", "PUT", "--data", `{"command":["/etc/keepalived/start.sh","web"],"interval":"1h","timeout":"1m"}`,
		"http://agent/v1/check-scripts/granted")

	scripts := func() map[string]spec.CheckScriptStatus {
		t.Helper()
		var status spec.Status
		if err := spec.DecodeAnswer(strings.NewReader(call("http://agent/v1/status")), &status); err != nil {
			t.Fatal(err)
		}
		return status.CheckScripts
	}
	eventually := func(what string,
		done func(map[string]spec.CheckScriptStatus) bool,
	) map[string]spec.CheckScriptStatus {
		t.Helper()
		for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
			all := scripts()
			if done(all) {
				return all
			}
			if time.Now().After(deadline) {
				t.Fatalf("not within two minutes: %s: %+v", what, all)
			}
		}
	}
	all := eventually("all scripts have run", func(all map[string]spec.CheckScriptStatus) bool {
		for _, v := range all {
			if v.Runs == 0 {
				return false
			}
		}
		return true
	})
	got := map[string]string{}
	for name, line := range lines {
		got[line] = all[name].Reason
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("reasons (-want +got):\n%s", diff)
	}
	if !all["process"].Passing {
		t.Errorf("process: %s", all["process"].Reason)
	}
	if !all["granted"].Passing {
		t.Errorf("a granted program that starts a service: %s", all["granted"].Reason)
	}
	// The next check is in an hour: the agent notices the exit through the kernel.
	if _, err := m.Output(t.Context(), "systemctl", "stop", "fake-haproxy"); err != nil {
		t.Fatal(err)
	}
	eventually("the end of haproxy is noticed", func(all map[string]spec.CheckScriptStatus) bool {
		return !all["process"].Passing && all["process"].Reason == "no process haproxy is running"
	})
	for _, step := range []struct{ command, reason string }{
		{"umask 022; echo 1 >/etc/lvs-agent/maintenance", "/etc/lvs-agent/maintenance contains a nonzero number"},
		{"chmod 600 /etc/lvs-agent/maintenance", "the agent cannot read /etc/lvs-agent/maintenance"},
		{"rm /etc/lvs-agent/maintenance", ""},
	} {
		shell(t, m, step.command)
		eventually(step.command, func(all map[string]spec.CheckScriptStatus) bool {
			return all["file"].Passing == (step.reason == "") && strings.HasPrefix(all["file"].Reason, step.reason)
		})
	}
	shell(t, m, "timeout 120 sh -e <<'END'"+crash+"END")
	eventually("scripts run again after systemd has restarted a crashed agent", func(all map[string]spec.CheckScriptStatus) bool {
		return all["file"].Runs > 0 && all["file"].Passing
	})
}
