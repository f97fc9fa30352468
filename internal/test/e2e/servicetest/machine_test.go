package servicetest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMachine(t *testing.T) {
	testmark.Full(t, "TestClientsAreServedThroughMaintenanceAndAPowerCut")
	t.Parallel()
	n := lab.Start(t)
	n.Host(t, "h", "192.0.2.1/24")
	m := machine.Start(t, n, "m1", "192.0.2.11/24")
	output := func(argv ...string) string {
		t.Helper()
		out, err := m.Output(t.Context(), argv...)
		if err != nil {
			t.Error(err)
		}
		return strings.TrimSpace(out)
	}

	if got := output("hostname"); got != "m1" {
		t.Errorf("hostname %q", got)
	}
	output("ipvsadm", "-A", "-t", "192.0.2.100:80", "-s", "mh")
	output("ping", "-c1", "-W5", "192.0.2.1")

	status, err := m.Run(t.Context(), machine.Command{Argv: []string{"sh", "-c", "exit 7"}})
	if err != nil || status != 7 {
		t.Errorf("exit status %d, %v", status, err)
	}
	if got, err := m.OutputAs(t.Context(), "nobody", "id", "-un"); err != nil || got != "nobody\n" {
		t.Errorf("as nobody: %q, %v", got, err)
	}

	const text = "blanks  and 'quotes'\n\x00\xff"
	if err := m.WriteFile(t.Context(), "/srv/new directory/file", strings.NewReader(text), 0o640); err != nil {
		t.Error(err)
	}
	if got, err := m.ReadFile(t.Context(), "/srv/new directory/file"); err != nil || string(got) != text {
		t.Errorf("read %q, %v", got, err)
	}

	if err := m.Cut("eth0"); err != nil {
		t.Error(err)
	}
	if _, err := m.Output(t.Context(), "ping", "-c1", "-W1", "192.0.2.1"); err == nil {
		t.Error("a machine that is cut off has answers")
	}

	boot := output("cat", "/proc/sys/kernel/random/boot_id")
	if err := m.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if output("cat", "/proc/sys/kernel/random/boot_id") == boot {
		t.Error("rebooted, and it is the same boot")
	}
	output("test", "-e", "/srv/new directory/file")
	if err := m.PowerCut(); err != nil {
		t.Error(err)
	}
	if _, err := m.Output(t.Context(), "true"); err == nil {
		t.Error("a machine without power runs commands")
	}
	if err := m.Restore("eth0"); err != nil {
		t.Error(err)
	}
	if err := machine.PowerOn(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	output("ping", "-c1", "-W5", "192.0.2.1")
	if has, err := m.Has(t.Context(), netip.MustParseAddr("192.0.2.11")); err != nil || !has {
		t.Errorf("has its address: %t, %v", has, err)
	}
	if log, err := m.Journal(t.Context(), "systemd-networkd"); err != nil || !strings.Contains(log, "eth0") {
		t.Errorf("journal of systemd-networkd: %s, %v", log, err)
	}
}
