package servicetest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// keyReader is a check script that runs as root, and records which credentials it can read.
const keyReader = `#!/bin/sh
cd /etc/lvs-agent
for f in ca-key.pem client-key.pem token; do grep -qs . $f && echo $f; done >/run/readable.new
mv /run/readable.new /run/readable
`

func TestAccessControl(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	d := machine.Start(t, lab.Start(t), "d1", "192.0.2.11/24")
	installFile(t, d, lab.Program("lvs-agent"), "/usr/bin/lvs-agent", 0o755)
	installPackaging(t, d, "../../../..")
	for _, unit := range []string{"lvs-agent-hide-keys.path", "lvs-agent-hide-keys.service"} {
		installFile(t, d, "../../../../agent/packaging/"+unit, "/etc/systemd/system/"+unit, 0o644)
	}
	if err := d.WriteFile(t.Context(), "/usr/bin/read-keys", strings.NewReader(keyReader), 0o755); err != nil {
		t.Fatal(err)
	}
	shell(t, d, `
		systemd-sysusers
		lvs-agent init --address 192.0.2.11
		echo 'program "/usr/bin/read-keys" { user = "root" }' >>/etc/lvs-agent/agent.hcl
		echo 'log { level = "error" }' >>/etc/lvs-agent/agent.hcl
		lvs-agent validate
		systemctl set-property lvs-agent MemoryMax=128M
		systemctl start lvs-agent
		curl -sSf --unix-socket /var/lib/lvs-agent/api.sock -X PUT http://agent/v1/check-scripts/keys \
			-d '{"command":["/usr/bin/read-keys"],"interval":"1s"}'`)
	const mainPID = "systemctl show --property=MainPID lvs-agent"
	pid := shell(t, d, mainPID)

	t.Run("keys stay hidden", func(t *testing.T) { testKeysStayHidden(t, d) })
	t.Run("unusable files are reported", func(t *testing.T) { testUnusableFilesAreReported(t, d) })
	t.Run("audit ignores the log level", func(t *testing.T) { shell(t, d, "journalctl -u lvs-agent | grep audit=put") })
	t.Run("a million servers are rejected", func(t *testing.T) {
		got := shell(t, d, `awk 'BEGIN { printf "{\"servers\":{"
			for (i = 0; i < 1000000; i++) printf "\"10.%d.%d.%d:8080\":{},", i / 65536, i / 256 % 256, i % 256
			print "\"10.99.0.1:80\":{}}}" }' >/root/group
			curl -sS --unix-socket /var/lib/lvs-agent/api.sock -T /root/group http://agent/v1/virtual-servers/web/real-servers`)
		if !strings.Contains(got, `"status":413`) {
			t.Errorf("got %.300s", got)
		}
	})
	t.Run("a script runs out of memory", func(t *testing.T) {
		shell(t, d, `mkdir -p /etc/lvs-agent/scripts
			printf '#!/bin/sh\nexec dd if=/dev/zero of=/dev/null bs=200M count=1\n' >/etc/lvs-agent/scripts/grow
			chmod 755 /etc/lvs-agent/scripts /etc/lvs-agent/scripts/grow
			curl -sSf --unix-socket /var/lib/lvs-agent/api.sock -X PUT http://agent/v1/check-scripts/grow \
				-d '{"command":["/etc/lvs-agent/scripts/grow"],"interval":"5m"}'
			timeout 120 sh -c 'until journalctl -u lvs-agent | grep -q "OOM killer"; do sleep 1; done'
			systemctl is-active lvs-agent`)
	})
	if now := shell(t, d, mainPID); now != pid {
		t.Errorf("the agent was restarted: %s, then %s", pid, now)
	}
}

func testKeysStayHidden(t *testing.T, d *machine.Machine) {
	readable := func() string { // waits for two runs, because the first may have started earlier
		return shell(t, d, `for run in 1 2; do
			rm -f /run/readable; timeout 60 sh -c 'until [ -e /run/readable ]; do sleep 0.3; done'; done; cat /run/readable`)
	}
	const awayAndBack = "cd /etc/lvs-agent; mv ca-key.pem token /dev/shm/; mv /dev/shm/ca-key.pem /dev/shm/token ."
	shell(t, d, awayAndBack+"; lvs-agent renew")
	if got := readable(); got != "" {
		t.Fatalf("readable after renew: %q", got)
	}
	shell(t, d, awayAndBack)
	awaitMachine(t, d, "the path unit hides restored keys", func() bool { return readable() == "" })

	// A run that is still going on would take /run/once, and be stopped by the restart.
	shell(t, d, "systemctl start lvs-agent-hide-keys.service")

	// The path unit does not watch while its service runs, so this restores the keys at the very end of a run.
	shell(t, d, `mkdir /etc/systemd/system/lvs-agent-hide-keys.service.d
		printf '[Service]\nExecStartPost=-/bin/sh -ec "rm /run/once; `+awayAndBack+`; touch /run/restored"\n' \
			>/etc/systemd/system/lvs-agent-hide-keys.service.d/late.conf
		systemctl daemon-reload
		touch /run/once
		systemctl restart lvs-agent-hide-keys.service
		test -e /run/restored`)
	awaitMachine(t, d, "keys that came back during a run are hidden", func() bool { return readable() == "" })

	shell(t, d, "systemctl stop lvs-agent-hide-keys.path lvs-agent-hide-keys.service; systemctl stop 'lvs-agent-hide-keys-*'; "+awayAndBack)
	if got, status := readable(), shell(t, d, "lvs-agent status"); got == "" || !strings.Contains(status, "lvs-agent hide-keys") {
		t.Errorf("without the path unit, %q is readable and the status is\n%s", got, status)
	}
	shell(t, d, "lvs-agent renew; cd /etc/lvs-agent; grep -q PRIVATE ca-key.pem; grep -q PRIVATE client-key.pem")
	if got, status := readable(), shell(t, d, "lvs-agent status"); got != "" || strings.Contains(status, "hide-keys") {
		t.Errorf("after renew without the path unit, %q is readable and the status is\n%s", got, status)
	}
}

func testUnusableFilesAreReported(t *testing.T, d *machine.Machine) {
	for _, tt := range []struct{ file, damage, want string }{
		{"tokens", "chmod 644", "all tokens are rejected"},
		{"ca.pem", "truncate -s 0", "all client certificates are rejected"},
		{"agent.hcl", "echo '{' >>", "the previous configuration"},
		{"agent.hcl", "rm", "the previous configuration"},
		{"agent.hcl", `echo 'program "/missing" {}' >>`, `program "/missing"`},
	} {
		path := "/etc/lvs-agent/" + tt.file
		shell(t, d, "cp -p "+path+" /root/intact; "+tt.damage+" "+path)
		if _, err := d.Output(t.Context(), "systemctl", "reload", "lvs-agent"); err == nil {
			t.Errorf("%s %s: the reload succeeds", tt.damage, path)
		}
		for _, command := range []string{"lvs-agent status", "lvs-agent doctor"} {
			if got := shell(t, d, command+" 2>&1 || true"); !strings.Contains(got, tt.want) {
				t.Errorf("%s %s: %s does not report %q:\n%s", tt.damage, path, command, tt.want, got)
			}
		}
		if got := shell(t, d, "cp -p /root/intact "+path+"; systemctl reload lvs-agent; lvs-agent status"); strings.Contains(got, tt.want) {
			t.Errorf("the warning outlasts the fix:\n%s", got)
		}
	}
	got := shell(t, d, "runuser -u nobody -- lvs-agent reload $(systemctl show --property=MainPID --value lvs-agent) 2>&1 || true")
	if !strings.Contains(got, "permission denied") {
		t.Errorf("a reload by another user prints %q", got)
	}
}
