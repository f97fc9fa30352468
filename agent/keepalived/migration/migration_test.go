package migration

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func guardOf(managed spec.Desired, err error) *Guard {
	return guardSeeing(sighting{managed: managed}, err)
}

func guardSeeing(seen sighting, err error) *Guard {
	return &Guard{read: func() (sighting, error) { return seen, err }}
}

func TestGuardRejectsOnlyWhatWouldBeShared(t *testing.T) {
	state := st.State()
	preview := func(spec.Desired) (spec.Desired, error) { return state, nil }

	for name, test := range map[string]struct {
		managed, before spec.Desired
		rejects         bool
	}{
		"the same objects": {managed: state, rejects: true},
		"a repair":         {managed: state, before: state},
		"another VIP":      {managed: st.With(spec.Desired{}, st.Instance("other", 101))},
		"no keepalived":    {},
	} {
		for _, object := range []spec.Subject{spec.KindVRRPInstance.Named("vi"), spec.KindVirtualServer.Named("web")} {
			if _, err := guardOf(test.managed, nil).Admit(object, test.before, preview); (err != nil) != test.rejects {
				t.Errorf("%s, %s: %v", name, object, err)
			}
		}
	}
}

func TestFailedReadIsReportedAndBlocksNothing(t *testing.T) {
	for cause, want := range map[error]int{fs.ErrPermission: 1, fs.ErrNotExist: 1, ErrNotRunning: 0} {
		g := guardOf(spec.Desired{}, cause)
		unchecked, err := g.Admit(spec.KindVRRPInstance.Named("vi"), spec.Desired{}, nil)
		if err != nil || len(unchecked) != want || len(g.Unchecked()) != want {
			t.Errorf("%v: a write gets %v and %v, and a plan %v", cause, err, unchecked, g.Unchecked())
		}
		if logged := g.Survey(st.State()); len(logged) != want || g.Warnings() != nil {
			t.Errorf("%v: the log has %v, and the status %v", cause, logged, g.Warnings())
		}
	}
}

func TestReturningKeepalivedIsReportedUntilItExits(t *testing.T) {
	state := st.State()
	for name, test := range map[string]struct {
		managed, own       spec.Desired
		inContainer, warns bool
	}{
		"the same VIP":     {managed: spec.Desired{VRRPInstances: state.VRRPInstances}, own: state, warns: true},
		"the same service": {managed: spec.Desired{VirtualServers: state.VirtualServers}, own: state, warns: true},
		"another VIP":      {managed: st.With(spec.Desired{}, st.Instance("other", 101)), own: state},
		"before the apply": {managed: state},
		"in a container":   {managed: state, own: state, inContainer: true},
	} {
		runs := true
		g := guardSeeing(sighting{managed: test.managed, inContainer: test.inContainer, runs: func() bool { return runs }}, nil)
		g.Survey(test.own)
		if got := g.Warnings(); (got != nil) != test.warns {
			t.Errorf("%s: %v", name, got)
		}

		runs = false
		if got := g.Warnings(); got != nil {
			t.Errorf("%s, after its exit: %v", name, got)
		}
	}
}

func TestReturningKeepalivedWithAPrivateFileIsReported(t *testing.T) {
	for name, test := range map[string]struct {
		cause              error
		own                spec.Desired
		inContainer, warns bool
	}{
		"after the apply":  {cause: fs.ErrPermission, own: st.State(), warns: true},
		"before the apply": {cause: fs.ErrPermission},
		"in a container":   {cause: fs.ErrPermission, own: st.State(), inContainer: true},
		"without a file":   {cause: fs.ErrNotExist, own: st.State()},
	} {
		g := guardSeeing(sighting{inContainer: test.inContainer, runs: func() bool { return true }}, test.cause)
		g.Survey(test.own)
		if got := g.Warnings(); (got != nil) != test.warns {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestPlanNeedsThePasswordOfKeepalived(t *testing.T) {
	with := func(password string) spec.Desired {
		return st.With(spec.Desired{}, st.Instance("vi", 100, `"version":2,"auth_pass":"`+password+`"`))
	}
	for name, test := range map[string]struct {
		before, after spec.Desired
		rejects       bool
	}{
		"the same":    {after: with("s3cret")},
		"another":     {after: with("s3cret2"), rejects: true},
		"none":        {after: with(""), rejects: true},
		"a rotation":  {before: with("s3cret"), after: with("s3cret2")},
		"another VIP": {after: st.With(spec.Desired{}, st.Instance("vi", 101, `"version":2`))},
	} {
		preview := func(spec.Desired) (spec.Desired, error) { return test.after, nil }
		err := guardOf(with("s3cret"), nil).CheckPassword("vi", test.before, preview)
		if (err != nil) != test.rejects || err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestGuardNeverAdvisesDeletingALiveVIP(t *testing.T) {
	v := st.State().VRRPInstances["vi"]
	own := spec.FieldErrors{{Pointer: "/virtual_addresses/0", Detail: "ip address del"}}

	if got := guardOf(st.State(), nil).Excuse(v, spec.FieldErrors{{Pointer: "/virtual_addresses"}}); len(got) != 1 {
		t.Error("an error about the whole list is excused")
	}
	if got := guardOf(st.State(), nil).Excuse(v, own); got != nil {
		t.Errorf("with keepalived: %v", got)
	}
	for _, cause := range []error{fs.ErrPermission, fs.ErrNotExist} {
		if got := guardOf(spec.Desired{}, cause).Excuse(v, own); len(got) != 1 || strings.Contains(got[0].Detail, "ip address del") {
			t.Errorf("%v: %v", cause, got)
		}
	}
	if got := guardOf(spec.Desired{}, ErrNotRunning).Excuse(v, own); len(got) != 1 || got[0].Detail != own[0].Detail {
		t.Errorf("without keepalived: %v", got)
	}
}

func TestSuccessorMustBeAbleToServe(t *testing.T) {
	bare := st.With(spec.Desired{}, st.Instance("vi", 100))
	tracked := st.With(spec.Desired{}, st.Instance("vi", 100, `"track_scripts":{"primary":{"weight":-60}}`))
	held := bare.VRRPInstances["vi"].VIPs()

	if err := CheckSuccessor(st.Snapshot(bare), bare, held); err != nil {
		t.Errorf("a ready backup: %v", err)
	}
	for want, successor := range map[string]*spec.Snapshot{
		"no VRRP instance":     st.Snapshot(spec.Desired{}),
		"not a ready backup":   st.Snapshot(bare, "vi"),
		"check script primary": st.Snapshot(tracked),
		"cannot serve":         st.Snapshot(bare),
	} {
		if err := CheckSuccessor(successor, st.State(), held); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
