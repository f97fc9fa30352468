package confirm

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// groupDirector has a separate state for each VRRP instance.
type groupDirector struct {
	*fakeDirector
	states map[string]spec.VRRPInstanceState
}

func (f *groupDirector) Instance(name string) spec.VRRPInstanceState { return f.states[name] }

func inGroup(group string, instance spec.Change) spec.Change {
	v := instance.Value.(spec.VRRPInstance)
	v.SyncGroup = group
	instance.Value = v
	return instance
}

func TestMemberThatStopsItsSyncGroupIsRolledBack(t *testing.T) {
	type state = spec.VRRPInstanceState
	var (
		active       = state{State: spec.InstanceActive}
		backupOfNone = state{State: spec.InstanceBackup}
		backupOfPeer = state{State: spec.InstanceBackup, ActiveRouter: "192.0.2.12"}
		fault        = state{State: spec.InstanceFault, Reason: "address rejected"}
		trackerFault = state{State: spec.InstanceFault, LocalService: spec.Answer{Verdict: spec.VerdictNo}}
	)
	member := inGroup("gateway", st.Instance("vi", 100))
	joining := inGroup("gateway", st.Instance("new", 101))

	for name, c := range map[string]struct {
		write spec.Change
		// before and after are the states of the old member.
		before, after, newMember state
		evidence                 string
	}{
		"the group stays active":           {write: joining, before: active, after: active},
		"a peer takes over":                {write: joining, before: active, after: backupOfPeer},
		"no router takes over":             {write: joining, before: active, after: backupOfNone, evidence: "no router took them over"},
		"a router has only the new member": {write: joining, before: active, after: backupOfNone, newMember: backupOfPeer, evidence: "Stop that router"},
		"a fault":                          {write: joining, before: active, after: fault, newMember: backupOfPeer, evidence: "address rejected"},
		"a tracker's fault":                {write: joining, before: active, after: trackerFault},
		"a backup director":                {write: joining, before: backupOfPeer, after: fault},
		"another group":                    {write: inGroup("other", joining), before: active, after: fault},
		"no new member":                    {write: member, before: active, after: fault},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := &groupDirector{newDirector(st.State(member)), map[string]state{"vi": c.before}}
			applied := func() { f.states = map[string]state{"vi": c.after, "new": c.newMember} }

			err := f.writeOf(t, c.write, applied)
			if isRolledBack(err) != (c.evidence != "") {
				t.Errorf("%s: %v, want the evidence %q", name, err, c.evidence)
			} else if err != nil && !strings.Contains(err.Error(), c.evidence) {
				t.Errorf("%s: %v lacks %q", name, err, c.evidence)
			}
		})
	}
}

// writeOf takes the write of one object through its phases.
func (f *groupDirector) writeOf(t *testing.T, c spec.Change, applied func()) error {
	t.Helper()
	changes := []spec.Change{c}
	w, err := New(f).Begin(t.Context(), c.Kind.Named(c.Key), "", changes)
	if err != nil {
		t.Fatal(err)
	}
	defer w.End()

	w.Storing(f.desired, changes)
	f.desired = st.With(f.desired, c)
	applied()

	return w.Confirm(t.Context(), func(context.Context, func(spec.Desired) []spec.Change) error { return nil })
}
