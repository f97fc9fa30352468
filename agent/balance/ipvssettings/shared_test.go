package ipvssettings

import (
	"context"
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

func TestSharedSysctls_AreTurnedOffOnlyByFalseOrARollback(t *testing.T) {
	t.Parallel()
	for _, f := range shared {
		on, off := fmt.Sprintf(`{"sysctls":{%q:true}}`, f.name()), fmt.Sprintf(`{"sysctls":{%q:false}}`, f.name())
		undo := func(b *bench) { defer b.Undoing()(); b.remove() }
		release := func(b *bench) {
			if err := b.Release(b.t.Context()); err != nil {
				b.t.Fatal(err)
			}
		}

		for name, tt := range map[string]struct {
			story func(*bench)
			want  int
		}{
			"omitted":                      {func(b *bench) { b.put(on); b.put(`{}`) }, 1},
			"deleted after a restart":      {func(b *bench) { b.put(on); b.restart("boot 1"); b.remove() }, 1},
			"released":                     {func(b *bench) { b.put(on); release(b) }, 1},
			"false":                        {func(b *bench) { b.put(on); b.put(off) }, 0},
			"rolled back":                  {func(b *bench) { b.put(on); b.resync(); undo(b) }, 0},
			"set again after that":         {func(b *bench) { b.put(on); undo(b); b.put(on); b.remove() }, 1},
			"rolled back, but was on":      {func(b *bench) { b.put(on); b.remove(); b.put(on); undo(b) }, 1},
			"false is rolled back":         {func(b *bench) { b.put(on); b.remove(); b.put(off); undo(b) }, 1},
			"another write is rolled back": {func(b *bench) { b.put(on); b.Undoing()(); b.remove() }, 1},
			"false is removed":             {func(b *bench) { b.setSysctl(f.key(), 1); b.put(off); b.remove() }, 1},
			"turned off by hand":           {func(b *bench) { b.put(on); b.remove(); b.setSysctl(f.key(), 0) }, 0},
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

func TestImplicitConntrack_OutlastsSourceNATForAnotherProgram(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	want := func(when string, implicit bool, value int) {
		t.Helper()
		b.wantSysctl(conntrack, value, when)
		if state, _ := b.Status(t.Context()); b.ImplicitConntrack() != implicit || state.ImplicitConntrack != implicit {
			t.Errorf("%s: conntrack is implicit: %t, want %t", when, !implicit, implicit)
		}
	}

	var isShared bool
	b.SharesIPVS = func(context.Context) bool { return isShared }
	translate := func(on bool) {
		b.SourceNAT = func() bool { return on }
		b.remove()
	}

	translate(true)
	want("with source NAT", true, 1)
	translate(false)
	want("without it", false, 0)

	isShared = true
	translate(true)
	done := b.Undoing()
	translate(false)
	done()
	want("after a rollback", false, 0)

	translate(true)
	translate(false)
	b.restart("boot 1")
	b.remove()
	want("beside another program", true, 1)

	b.put(`{"sysctls":{"conntrack":false}}`)
	want("after false", false, 0)

	b.put(`{"sysctls":{"conntrack":true}}`)
	b.remove()
	want("after true was removed", false, 1)
}
