package servicetest

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	hookExamples = "../../../../examples/guides/hooks"
	notifyScript = "/etc/keepalived/notify.sh"
)

// A notify script that keepalived ran as root runs unchanged when agent.hcl grants it that. Without a grant, each error
// shows the lines to add.
func TestKeepalivedScriptRunsWithItsRights(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	network := lab.Start(t)
	directors := bootPair(t, network, nil).running
	for _, d := range directors {
		installFile(t, d, lab.Program("lvs-agent"), "/usr/bin/lvs-agent", 0o755)
		installPackaging(t, d, "../../../..")
		installFile(t, d, filepath.Join(hookExamples, "notify.sh"), notifyScript, 0o700)
		installFile(t, d, filepath.Join(hookExamples, "agent.hcl"), "/root/granted.hcl", 0o644)
		shell(t, d, `
			systemd-sysusers
			mkdir -p /etc/lvs-agent/scripts
			echo 'listen = "unix:///run/lvs-agent/agent.sock"' >/etc/lvs-agent/agent.hcl
			cp /etc/lvs-agent/agent.hcl /root/
			systemctl start lvs-agent`)
	}
	d1, d2 := directors[0], directors[1]

	// Without a grant the plan is rejected.
	want := notifyScript + ` is outside /etc/lvs-agent/scripts, the agent's scripts.directory: put the program itself ` +
		`there, or allow it to run where it is: program "` + notifyScript + `" { user = "NAME" } in agent.hcl, and systemctl ` +
		`reload lvs-agent`
	if got := putGateway(t, d1, 150); !strings.Contains(got, jsonText(t, want)) {
		t.Errorf("without a grant it says\n%s\nand not\n%s", got, want)
	}

	// d1 has the grant of the guide, and d2 one that allows only the path.
	shell(t, d1, `cat /root/agent.hcl /root/granted.hcl >/etc/lvs-agent/agent.hcl; lvs-agent validate; systemctl reload lvs-agent`)
	shell(t, d2, `chmod 755 `+notifyScript+`
		{ cat /root/agent.hcl; echo 'program "`+notifyScript+`" {}'; } >/etc/lvs-agent/agent.hcl; systemctl reload lvs-agent`)
	for i, d := range directors {
		if got := putGateway(t, d, 150-50*i); got != "" {
			t.Fatalf("%s: %s", d.Name(), got)
		}
	}
	const route, timeouts = "198.51.100.0/24 via 192.0.2.1 dev eth0", "Timeout (tcp tcpfin udp): 7200 120 300"
	changed := func(d *machine.Machine) bool {
		text := shell(t, d, "ip route; ipvsadm -L --timeout")
		if strings.Contains(text, route) != strings.Contains(text, timeouts) {
			return false // the script is still running
		}
		return strings.Contains(text, route)
	}
	awaitMachine(t, d1, "the script has changed routes and IPVS", func() bool { return changed(d1) })

	// After the handover the script has put d1 back, and failed on d2.
	shell(t, d1, "lvs-agent failover VI_1")
	awaitMachine(t, d1, "the script has put both back", func() bool { return !changed(d1) })
	want = `exit status 2: RTNETLINK answers: Operation not permitted (run as nobody, without capabilities; ` +
		`capabilities = ["net_admin"] in program "` + notifyScript + `" grants that: /etc/lvs-agent/agent.hcl:2)`
	awaitMachine(t, d2, "the reason is "+want, func() bool { return gatewayHook(t, d2).Reason == want })

	// Nothing but a reload is needed.
	shell(t, d2, `cat /root/agent.hcl /root/granted.hcl >/etc/lvs-agent/agent.hcl; systemctl reload lvs-agent`)
	shell(t, d1, "lvs-agent failover --undo VI_1")
	awaitMachine(t, d1, "the role is back", func() bool { return changed(d1) })
	shell(t, d1, "lvs-agent failover VI_1")
	awaitMachine(t, d2, "the script works there, too", func() bool { return changed(d2) })
	if got := gatewayHook(t, d1); got.Failures > 0 {
		t.Errorf("on d1 it failed: %s", got.Reason)
	}

	// The unit limits what can be granted. The error explains how to widen it.
	shell(t, d1, `sed -i 's/net_admin/sys_time/' /etc/lvs-agent/agent.hcl`)
	got := shell(t, d1, "lvs-agent validate 2>&1 || true")
	want = `/etc/lvs-agent/agent.hcl:2: program "` + notifyScript + `": the agent's service does not have sys_time itself: give it `
	_, advice, found := strings.Cut(got, want)
	lines, _, ends := strings.Cut(advice, " below [Service] in systemctl edit lvs-agent, and restart it")
	if !found || !ends {
		t.Fatalf("validate says\n%s\nand not\n%s", got, want)
	}
	shell(t, d1, `
		mkdir /etc/systemd/system/lvs-agent.service.d
		echo '[Service]
`+strings.ReplaceAll(lines, " and ", "\n")+`' >/etc/systemd/system/lvs-agent.service.d/override.conf
		systemctl daemon-reload
		systemctl restart lvs-agent
		lvs-agent validate`)
	awaitMachine(t, d1, "the script has it", func() bool {
		return strings.Contains(gatewayHook(t, d1).Reason, "(run as root, with sys_time; ")
	})
}

// putGateway sends a director the instance of examples/guides/hooks/keepalived.tf. It returns the response if the request is
// rejected.
func putGateway(t *testing.T, d *machine.Machine, priority int) string {
	t.Helper()
	return shell(t, d, fmt.Sprintf(`curl --silent --show-error --output /root/answer --write-out '%%{http_code}' \
		--unix-socket /run/lvs-agent/agent.sock --request PUT --data '{"virtual_router_id":52,"interface":"eth0",
		"priority":%d,"virtual_addresses":["192.0.2.101/24"],
		"notify":{"keepalived":{"command":["%s"],"style":"keepalived"}}}' \
		http://agent/v1/vrrp-instances/VI_1 | grep -q ^2 || cat /root/answer`, priority, notifyScript))
}

// jsonText returns text with JSON escaping, without the surrounding quotes.
func jsonText(t *testing.T, text string) string {
	t.Helper()
	quoted, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Trim(string(quoted), `"`)
}

// gatewayHook returns the hook's status.
func gatewayHook(t *testing.T, d *machine.Machine) spec.HookStatus {
	t.Helper()
	var status spec.Status
	if err := spec.DecodeAnswer(strings.NewReader(shell(t, d, "lvs-agent status --json")), &status); err != nil {
		t.Fatal(err)
	}
	return status.Hooks["vrrp_instance/VI_1/keepalived"]
}

// awaitMachine waits until a condition holds on a VM.
func awaitMachine(t *testing.T, d *machine.Machine, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			text, _ := d.Journal(t.Context(), "lvs-agent")
			t.Fatalf("%s: not within a minute: %s\n%s\n%s", d.Name(), what, shell(t, d, "lvs-agent status"), text)
		}
	}
}
