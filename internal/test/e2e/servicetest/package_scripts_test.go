package servicetest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// Each step continues with the host that the previous one leaves.
func TestPackageScripts(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	deb := packageWith(t, "1.0.0", "", "")
	m := machine.Start(t, lab.Start(t), "d1", "192.0.2.11/24")
	installFile(t, m, deb, "/root/lvs-agent.deb", 0o644)

	t.Run("upgrade", func(t *testing.T) { testUpgradeFromUnitWithoutLock(t, m) })
	t.Run("disabled unit", func(t *testing.T) {
		for _, verb := range []string{"disable", "enable"} {
			report := shell(t, m, "systemctl "+verb+" lvs-agent; lvs-agent doctor --json || [ $? = 1 ]")
			if strings.Contains(report, `"code":"unit_disabled"`) != (verb == "disable") {
				t.Errorf("after systemctl %s, doctor reports %s", verb, report)
			}
		}
	})
	t.Run("low memory limit", func(t *testing.T) {
		shell(t, m, "systemctl set-property --runtime lvs-agent MemoryMax=128M; lvs-agent upgrade")
		if !advisesLock(t, m) {
			t.Error("the binary is locked, which leaves too little for the heap")
		}
	})
	t.Run("purge while an agent uses the state", func(t *testing.T) {
		shell(t, m, `cp /usr/bin/lvs-agent /root/
			dpkg --remove lvs-agent
			systemd-run --unit=other --service-type=notify /root/lvs-agent run
			dpkg --purge lvs-agent
			ls /var/lib/lvs-agent/state.db /etc/lvs-agent/agent.hcl
			systemctl stop other`)
	})
	t.Run("purge after a reboot", func(t *testing.T) { testPurgeAfterReboot(t, m) })
}

func advisesLock(t *testing.T, m *machine.Machine) bool {
	t.Helper()
	return strings.Contains(shell(t, m, "lvs-agent doctor --json || [ $? = 1 ]"), `"code":"binary_unlocked"`)
}

func testUpgradeFromUnitWithoutLock(t *testing.T, m *machine.Machine) {
	shell(t, m, `dpkg --install /root/lvs-agent.deb
		sed -i '/^LimitMEMLOCK=/d; /^MemorySwapMax=/d' /usr/lib/systemd/system/lvs-agent.service
		systemctl daemon-reload
		lvs-agent init --address 192.0.2.11 --start`)
	if !advisesLock(t, m) {
		t.Error("doctor gives no advice, although the unit forbids the lock")
	}

	events := shell(t, m, `journalctl --sync; journalctl --lines=1 --cursor-file=/run/cursor >/dev/null
		dpkg --install /root/lvs-agent.deb >/dev/null
		journalctl --sync; journalctl --cursor-file=/run/cursor --output=cat | grep -oE '^Reloading|agent started'`)
	if !strings.HasPrefix(events, "agent started\nReloading\n") {
		t.Errorf("systemd must reload only after the new agent has started, but the journal has\n%s", events)
	}

	locked := shell(t, m, `systemctl restart lvs-agent
		grep -qx 0 /sys/fs/cgroup/system.slice/lvs-agent.service/memory.swap.max
		sleep 1
		awk '/^[0-9a-f]+-/ { file = $6 } /^VmFlags:.* lo / { print file }' \
			"/proc/$(systemctl show --property=MainPID --value lvs-agent)/smaps" | sort -u`)
	if locked != "/usr/bin/lvs-agent\n" {
		t.Errorf("after a restart, the locked mappings are %q, want only the binary", locked)
	}
	if advisesLock(t, m) {
		t.Error("doctor gives advice, although the binary is locked")
	}
}

// A service that is in the table after a reboot was added by another program, such as ipvsadm-restore.
func testPurgeAfterReboot(t *testing.T, m *machine.Machine) {
	shell(t, m, `dpkg --install /root/lvs-agent.deb
		chown -R lvs-agent: /var/lib/lvs-agent /run/lvs-agent
		systemctl start lvs-agent
		curl -sSf --unix-socket /var/lib/lvs-agent/api.sock -X PUT http://agent/v1/virtual-servers/web \
			-d '{"address":"192.0.2.100","port":80,"forwarding_method":"dr"}'
		dpkg --remove lvs-agent
		ls /var/lib/lvs-agent-removed`)
	must(t, m.Reboot(t.Context()), m.WaitBooted(t.Context()))

	shell(t, m, `ipvsadm -A -t 192.0.2.100:80
		dpkg --purge lvs-agent
		ipvsadm -Ln -t 192.0.2.100:80
		[ ! -e /var/lib/lvs-agent-removed ]`)
}
