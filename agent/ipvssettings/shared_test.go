package ipvssettings

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
)

func TestSharedSysctls_AreTurnedOffOnlyByFalseOrARollback(t *testing.T) {
	t.Parallel()
	for _, f := range shared {
		on, off := fmt.Sprintf(`{"sysctls":{%q:true}}`, f.name()), fmt.Sprintf(`{"sysctls":{%q:false}}`, f.name())
		release := func(b *bench) {
			if err := b.Release(b.t.Context()); err != nil {
				b.t.Fatal(err)
			}
		}

		for name, tt := range map[string]struct {
			story func(*bench)
			want  int
		}{
			"omitted":                 {func(b *bench) { b.put(on); b.put(`{}`) }, 1},
			"deleted after a restart": {func(b *bench) { b.put(on); b.restart("boot 1"); b.remove() }, 1},
			"released":                {func(b *bench) { b.put(on); release(b) }, 1},
			"false":                   {func(b *bench) { b.put(on); b.put(off) }, 0},
			"rolled back":             {func(b *bench) { b.put(on); b.PrepareUndo(); b.resync(); b.remove() }, 0},
			"set again after that":    {func(b *bench) { b.put(on); b.PrepareUndo(); b.remove(); b.put(on); b.remove() }, 1},
			"rolled back, but was on": {func(b *bench) { b.put(on); b.remove(); b.put(on); b.PrepareUndo(); b.remove() }, 1},
			"false is removed":        {func(b *bench) { b.setSysctl(f.key(), 1); b.put(off); b.remove() }, 1},
			"turned off by hand":      {func(b *bench) { b.put(on); b.remove(); b.setSysctl(f.key(), 0) }, 0},
		} {
			t.Run(f.name()+"/"+name, func(t *testing.T) {
				b := newBench(t, drift.Repair)
				tt.story(b)
				b.resync()

				b.wantSysctl(f.key(), tt.want, "in the end")
				if found := b.drift(); len(found) > 0 || len(b.events) > 0 {
					t.Errorf("drift is reported: %v, %v", found, b.events)
				}
			})
		}
	}
}

func (b *bench) setSysctl(key string, value int) {
	b.t.Helper()
	if err := b.machine.SetSysctl(key, value); err != nil {
		b.t.Fatal(err)
	}
}

func TestIPForward_PreservesAcceptRedirects(t *testing.T) {
	t.Parallel()
	for _, accepts := range []int{0, 1} {
		b := newBench(t, drift.Repair)
		b.setSysctl(acceptRedirects, accepts)

		for _, settings := range []string{`{"sysctls":{"ip_forward":true}}`, `{"sysctls":{"ip_forward":false}}`} {
			b.put(settings)
			b.wantSysctl(acceptRedirects, accepts, "after "+settings)
		}
	}
}

func TestImplicitConntrack_OutlastsSourceNAT(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	want := func(when string, implicit bool, value int) {
		t.Helper()
		b.wantSysctl(conntrack, value, when)
		if state, _ := b.Status(t.Context()); b.ImplicitConntrack() != implicit || state.ImplicitConntrack != implicit {
			t.Errorf("%s: conntrack is implicit: %t, want %t", when, !implicit, implicit)
		}
	}

	b.SourceNAT = func() bool { return true }
	b.remove()
	want("with source NAT", true, 1)

	b.restart("boot 1")
	b.remove()
	want("without it", true, 1)

	b.put(`{"sysctls":{"conntrack":false}}`)
	want("after false", false, 0)

	b.put(`{"sysctls":{"conntrack":true}}`)
	b.remove()
	want("after true was removed", false, 1)
}
