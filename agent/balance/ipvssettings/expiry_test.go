package ipvssettings

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
)

func TestWhoHasTurnedExpiryOn(t *testing.T) {
	t.Parallel()
	const on = `"recommended":true`

	for name, tt := range map[string]struct {
		story             func(*bench)
		byHost, mayChange bool
	}{
		"off":               {story: func(b *bench) { b.serve(`"recommended":false`) }, mayChange: true},
		"derived":           {story: func(b *bench) { b.serve(on) }, mayChange: true},
		"before a new pass": {story: func(b *bench) { b.serve(on); b.restart("boot 1") }},
		"configured":        {story: func(b *bench) { b.serve(on); b.put(`{"sysctls":{"expire_nodest_conn":true}}`) }},
		"configured off":    {story: func(b *bench) { b.serve(on); b.put(`{"sysctls":{"expire_nodest_conn":false}}`) }},
		"the host":          {story: func(b *bench) { b.setSysctl(recommended.ExpireNodestConn, 1); b.serve(on) }, byHost: true},
	} {
		b := newBench(t, drift.Repair)
		tt.story(b)

		if byHost, mayChange := b.HostExpiresConnections(), b.MayChangeExpiry(); byHost != tt.byHost || mayChange != tt.mayChange {
			t.Errorf("%s: the host has set it: %t; it may change: %t", name, byHost, mayChange)
		}
	}
}

func TestExpiryChangesOnlyForAMoment(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	calls := 0
	expects := func(value int) func() {
		return func() {
			calls++
			b.wantSysctl(recommended.ExpireNodestConn, value, "during the write")
		}
	}

	b.Expiring(expects(1))
	b.wantSysctl(recommended.ExpireNodestConn, 0, "after a removal")

	b.serve(`"recommended":true`)
	if err := b.Preserving(expects(0)); err != nil || calls != 2 {
		t.Errorf("%d calls, and the error %v", calls, err)
	}
	b.wantSysctl(recommended.ExpireNodestConn, 1, "after a reorder")

	b.Machine = readOnlyMachine{b.machine}
	if err := b.Preserving(expects(0)); err == nil || calls != 2 {
		t.Errorf("read-only: %d calls, and the error %v", calls, err)
	}
}

func TestExpiryIsMomentaryOnlyWhereItMayBeSet(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(*bench)
		want   bool
	}{
		"alone":                  {func(*bench) {}, true},
		"beside another program": {func(b *bench) { b.MayShareIPVS = func() bool { return true } }, false},
		"read-only":              {func(b *bench) { b.Machine = readOnlyMachine{b.machine} }, false},
	} {
		b := newBench(t, drift.Repair)
		tt.change(b)
		b.serve(`"recommended":true,"scheduler":"dh"`)

		if got := b.DerivedSysctls()[0]; got.Name != recommended.ExpireNodestConn || got.Momentary != tt.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
