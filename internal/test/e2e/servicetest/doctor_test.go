package servicetest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// followDoctor runs after a restart of systemd-networkd, which needs no fix. It adds the drop-in that doctor used to advise,
// and deletes it as doctor advises now.
func (p *pair) followDoctor(t *testing.T) {
	t.Helper()
	examine := func() (r doctor.Report) {
		t.Helper()
		if err := spec.DecodeAnswer(strings.NewReader(shell(t, p.d1, "lvs-agent doctor --json || [ $? = 1 ]")), &r); err != nil {
			t.Fatal(err)
		}
		return r
	}
	restored := func() uint64 {
		t.Helper()
		var s spec.Status
		if err := spec.DecodeAnswer(strings.NewReader(shell(t, p.d1, "lvs-agent status --json")), &s); err != nil {
			t.Fatal(err)
		}
		return s.VRRPInstances["web"].AddressesRestored
	}

	if restored() == 0 {
		t.Error("systemd-networkd was restarted, and took no virtual address")
	}
	if found := examine().Findings; len(found) > 0 {
		t.Errorf("found %q, although the agent restores its addresses", found)
	}

	shell(t, p.d1, `
		mkdir -p /etc/systemd/network/old.network.d
		printf '[Network]\nKeepConfiguration=static\n' >/etc/systemd/network/old.network.d/lvs-agent.conf`)
	found := examine().Findings
	if len(found) != 1 || found[0].Name != "networkd_keeps_routes" {
		t.Fatalf("found %q, want the drop-in", found)
	}

	_, command, _ := strings.Cut(found[0].Remedy, "\n")
	shell(t, p.d1, command)
	if found := examine().Findings; len(found) > 0 {
		t.Errorf("after %s there is %q", command, found)
	}
}
