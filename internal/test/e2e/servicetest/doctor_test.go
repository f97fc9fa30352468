package servicetest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// followDoctor applies doctor's fix, which keeps systemd-networkd from removing the VIP.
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

	found := examine().Findings
	if len(found) != 1 || found[0].Name != "addresses_taken" {
		t.Fatalf("found %q, want what systemd-networkd does", found)
	}
	before := restored()
	if before == 0 {
		t.Error("systemd-networkd was restarted, and took no virtual address")
	}
	_, command, _ := strings.Cut(found[0].Remedy, "\n")
	shell(t, p.d1, command+"\nsystemctl restart systemd-networkd")
	if found := examine().Findings; len(found) > 0 {
		t.Errorf("after %s there is %q", command, found)
	}
	if after := restored(); after != before {
		t.Errorf("after %s an address had to be put back %d times", command, after-before)
	}
}
