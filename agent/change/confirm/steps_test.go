package confirm

import (
	"context"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// tracer records what a confirmation waits for.
type tracer struct {
	*fakeDirector
	baseline   witness.Baseline
	unverified string
	steps      []string
}

func (f *tracer) Settle()                               { f.steps = append(f.steps, "settle") }
func (f *tracer) AwaitElection(context.Context, string) { f.steps = append(f.steps, "election") }

func (f *tracer) TryServers(_ context.Context, added []spec.ServerKey) string {
	for _, key := range added {
		f.steps = append(f.steps, key.String())
	}
	return ""
}

func (f *tracer) Before(context.Context, witness.Scope, witness.Baseline) (witness.Baseline, string) {
	return f.baseline, f.unverified
}

func TestConfirmationWaitsOnlyWhereTheTrafficIs(t *testing.T) {
	witnessed, instance := witness.Baseline{{}: {}}, st.Instance("vi", 100, `"virtual_mac":true`)
	joining := spec.ServerKey{VirtualServer: "web", Address: st.Address(3)}.String()
	for name, test := range map[string]struct {
		tracer tracer
		state  spec.InstanceState
		write  spec.Change
		want   string
	}{
		"an active instance":         {tracer{baseline: witnessed}, spec.InstanceActive, instance, "settle election settle"},
		"a backup instance":          {tracer{baseline: witnessed}, spec.InstanceBackup, instance, "settle"},
		"an instance, no witness":    {tracer{}, spec.InstanceActive, instance, "settle"},
		"a new server":               {tracer{baseline: witnessed}, spec.InstanceActive, st.Server(3), joining},
		"a new server, no witness":   {tracer{unverified: "UDP"}, spec.InstanceActive, st.Server(3), joining},
		"a new server on the backup": {tracer{}, spec.InstanceBackup, st.Server(3), ""},
		"an established server":      {tracer{baseline: witnessed}, spec.InstanceActive, st.Weight(1, 5), ""},
	} {
		f := &test.tracer
		f.fakeDirector = newDirector(st.State())
		f.broken, f.instance.State = func(spec.Desired) bool { return false }, test.state
		if err := f.write(t, New(f), "", nil, test.write); err != nil || strings.Join(f.steps, " ") != test.want {
			t.Errorf("%s: %q and %v, want %q", name, f.steps, err, test.want)
		}
	}
}

func TestFaultCountsOnlyIfTheInstanceTookPart(t *testing.T) {
	for before, want := range map[spec.InstanceState]bool{spec.InstanceBackup: true, spec.InstanceFault: false} {
		f := newDirector(st.State())
		f.broken, f.instance.State = func(spec.Desired) bool { return false }, before
		err := f.write(t, New(f), "", func() { f.instance.State = spec.InstanceFault }, st.Instance("vi", 100, `"virtual_mac":true`))
		if isRolledBack(err) != want {
			t.Errorf("from %s: %v, want a rollback: %t", before, err, want)
		}
	}
}

func TestEventOfARealServerNamesItsService(t *testing.T) {
	f, change := newDirector(st.State()), st.Server(3)
	w, _ := New(f).Begin(t.Context(), spec.KindRealServer.Named(change.Key), "", []spec.Change{change})
	w.Storing(f.desired, []spec.Change{change})
	f.desired = st.With(f.desired, change)
	err := w.Confirm(t.Context(), func(context.Context, func(spec.Desired) []spec.Change) error { return nil })
	if !isRolledBack(err) || len(f.events) != 1 || f.events[0].Name != "web" || f.events[0].Server != st.Address(3).String() {
		t.Errorf("%v with the events %+v", err, f.events)
	}
}

func TestRenameIsRestoredWithItsServers(t *testing.T) {
	before := st.State()
	changes := []spec.Change{st.Delete(1), st.Delete(2), {Kind: spec.KindVirtualServer, Key: "web"}, {Kind: spec.KindVirtualServer, Key: "shop", Value: st.Service()}}
	now := st.With(before, changes...)
	if got := st.With(now, newRecord("", before, changes).inverse(now)...); !spec.Equal(got, before) {
		t.Errorf("the state is %+v, want %+v", got, before)
	}
}
