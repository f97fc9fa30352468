package ipvssettings

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

func TestConntrackStaysOnForTheFirewallWhileANATServerExists(t *testing.T) {
	t.Parallel()

	for story, want := range map[string]int{
		"nat":                        0,
		"firewall":                   0,
		"nat firewall":               1,
		"firewall nat open":          1,
		"nat firewall open restart":  1,
		"nat firewall open reboot":   1,
		"nat firewall none":          0,
		"nat firewall none open nat": 0,
		"nat harmful firewall":       0,
		"nat refused firewall":       0,
	} {
		b := newBench(t, drift.Repair)
		b.Set(nil)

		var hasNAT, needs bool
		var obstacle string
		for step := range strings.FieldsSeq(story) {
			switch step {
			case "nat", "none":
				hasNAT = step == "nat"
			case "firewall", "open":
				needs = step == "firewall"
			case "harmful":
				obstacle = "another service would stop"
			case "refused":
				b.put(`{"sysctls":{"conntrack":false}}`)
			case "restart":
				b.restart("boot 1")
				b.Set(nil)
			case "reboot":
				b.setSysctl(sysctlConntrack.key(), 0)
				b.restart("boot 2")
				b.Set(nil)
			}

			b.Translates = func() (bool, []string) { return hasNAT, nil }
			b.FirewallNeeds = func() (bool, string) { return needs, obstacle }
			b.resync()
		}

		b.wantSysctl(sysctlConntrack.key(), want, story)
		if protects := b.ImplicitConntrack(); protects != (want == 1) {
			t.Errorf("%s: direct services are protected: %t", story, protects)
		}
	}
}
