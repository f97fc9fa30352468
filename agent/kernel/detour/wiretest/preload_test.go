package wiretest

import (
	"path/filepath"
	"slices"
	"testing"
)

// This test is not parallel, so it precedes all other drains. The list of modules matters on a kernel that has just booted.
func TestADrainLoadsNoModuleAfterPreload(t *testing.T) {
	s := newSite(t, false)
	modules := func() []string {
		netfilter, _ := filepath.Glob("/sys/module/nf*") // the patterns are valid
		sockets, _ := filepath.Glob("/sys/module/*_diag")
		return append(netfilter, sockets...)
	}
	s.open(s.client, 80, "a")

	s.Log("at first:", modules())
	s.must(s.b.Do(s.b.kernel.Preload))
	preloaded := modules()
	s.Log("preloaded:", preloaded)
	s.b.wantClean()

	s.move(s.a, s.b)
	s.b.resetStranded(0, 0)
	s.a.reset(1)
	if got := modules(); !slices.Equal(got, preloaded) {
		s.Errorf("the drain has loaded further modules: %v", got)
	}
}
