package balance

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type fixedVerdict Verdict

func (v fixedVerdict) Server(spec.ServerKey) (Verdict, string) { return Verdict(v), "fixed" }

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if got, want := fmt.Sprint([]DriftPolicy{Repair, Report}, DefaultResyncInterval), "[repair report] 30s"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}
	if got, want := fmt.Sprint([]Verdict{Unknown, Up, Down, Suspect, Assumed}), "[unknown passing failing suspect assumed]"; got != want {
		t.Errorf("constants are %s, want %s", got, want)
	}

	b := New(Config{Kernel: ipvs.NewFake(), Health: Health(fixedVerdict(Up)), DriftPolicy: Report})
	b.Want(spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": {FirewallMark: 1, HealthCheck: &spec.HealthCheck{}}},
		RealServers:    spec.Servers[spec.RealServer]{"web": {netip.MustParseAddrPort("192.0.2.21:80"): {}}},
	})
	if got, ok := b.Seen("web"); !ok || got.RealServers["192.0.2.21:80"].Reason != "fixed" {
		t.Errorf("Seen returned %+v, %t, want the verdict of Config.Health", got, ok)
	}
}
