package confirm

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

var (
	remote  = netip.MustParseAddr("198.51.100.7")
	gateway = vipprobe.Hop{Link: 1, Neighbor: st.VIP(1)}
	web     = spec.KindVirtualServer.Named("web")
)

// fakeDirector has a witness, and one remote client behind a gateway.
type fakeDirector struct {
	desired spec.Desired
	// broken reports whether a state stops traffic.
	broken   func(spec.Desired) bool
	hop      vipprobe.Hop
	server   bool
	instance spec.VRRPInstanceState
	events   []spec.Event
}

func newDirector(d spec.Desired) *fakeDirector {
	return &fakeDirector{desired: d, hop: gateway, broken: func(now spec.Desired) bool { return !spec.Equal(withStagesRolledBack(now), withStagesRolledBack(d)) },
		instance: spec.VRRPInstanceState{State: spec.InstanceActive}}
}

func (f *fakeDirector) Desired() spec.Desired                         { return f.desired }
func (f *fakeDirector) NextHop(_, _ netip.Addr) (vipprobe.Hop, bool)  { return f.hop, true }
func (*fakeDirector) Responds(_ context.Context, h vipprobe.Hop) bool { return h.Neighbor == st.VIP(2) }
func (f *fakeDirector) Traffic() ([]Flow, []netip.AddrPort) {
	return []Flow{{To: remote, Server: f.server}}, nil
}
func (f *fakeDirector) Instance(string) spec.VRRPInstanceState            { return f.instance }
func (*fakeDirector) AwaitElection(context.Context, string)               {}
func (*fakeDirector) Settle()                                             {}
func (*fakeDirector) TryServers(context.Context, []spec.ServerKey) string { return "" }
func (f *fakeDirector) Publish(events ...spec.Event)                      { f.events = append(f.events, events...) }

func (*fakeDirector) Before(context.Context, witness.Scope, witness.Baseline) (witness.Baseline, string) {
	return witness.Baseline{{}: {}}, ""
}

func (f *fakeDirector) Lost(context.Context, witness.Baseline) string {
	if f.broken(f.desired) {
		return "no response"
	}
	return ""
}

// write makes a verified write. meanwhile runs between its transaction and its confirmation.
func (f *fakeDirector) write(t *testing.T, all *Writes, run string, meanwhile func(), changes ...spec.Change) error {
	t.Helper()
	w, err := all.Begin(t.Context(), web, run, changes)
	if err != nil {
		return err
	}
	defer w.End()
	w.Storing(f.desired, changes)
	f.desired = st.With(f.desired, changes...)
	if w.Stored(); meanwhile != nil {
		meanwhile()
	}
	return w.Confirm(t.Context(), func(_ context.Context, inverse func(spec.Desired) []spec.Change) error {
		f.desired = st.With(f.desired, inverse(f.desired)...)
		return nil
	})
}

func isRolledBack(err error) bool {
	regression, ok := errors.AsType[*spec.Regression](err)
	return ok && regression.RolledBack
}

func TestWhatIsRolledBackIfTrafficStops(t *testing.T) {
	fenced := st.Web(`"on_failure":"remove","drain_timeout":"0s"`)
	keys := func(ids ...string) string {
		return `"auth_hmac":{"active_key":1,"keys":{"` + strings.Join(ids, `":{},"`) + `":{}}}`
	}
	settings := spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: spec.IPVSSettings{}}
	for name, test := range map[string]struct {
		prepare, write []spec.Change
		rolledBack     bool
	}{
		"a threshold":             {write: []spec.Change{st.Server(1, `"upper_threshold":1`)}, rolledBack: true},
		"a new server":            {write: []spec.Change{st.Server(3)}, rolledBack: true},
		"a replacement":           {write: []spec.Change{st.Delete(1), st.Server(3)}, rolledBack: true},
		"a scheduler":             {write: []spec.Change{st.Web(`"scheduler":"sh"`)}, rolledBack: true},
		"accept_mode":             {write: []spec.Change{st.Instance("vi", 100, `"accept_mode":false`)}, rolledBack: true},
		"settings":                {write: []spec.Change{settings}, rolledBack: true},
		"a description":           {write: []spec.Change{st.Server(1, `"description":"rack 4"`)}},
		"a health check":          {write: []spec.Change{st.Web(`"health_check":{"tcp":{}}`)}},
		"a priority":              {write: []spec.Change{st.Instance("vi", 100, `"priority":7`)}},
		"a new instance":          {write: []spec.Change{st.Instance("other", 101)}},
		"weight 0":                {write: []spec.Change{st.Weight(1, 0)}},
		"a new idle server":       {write: []spec.Change{st.Weight(3, 0)}},
		"a removal":               {write: []spec.Change{st.Delete(1)}},
		"a demotion to backup":    {write: []spec.Change{st.Server(1, `"backup":true`)}},
		"a fenced replacement":    {prepare: []spec.Change{fenced}, write: []spec.Change{st.Delete(1), st.Server(3)}},
		"a fenced demotion":       {prepare: []spec.Change{fenced}, write: []spec.Change{st.Server(3), st.Weight(1, 0)}},
		"a new fenced server":     {prepare: []spec.Change{fenced}, write: []spec.Change{st.Server(3)}, rolledBack: true},
		"the end of a stage":      {[]spec.Change{st.Stage(st.State())}, []spec.Change{st.Web(`"health_check":{"tcp":{}}`), {Kind: spec.KindStage, Key: "web"}}, true},
		"the removal of a key":    {[]spec.Change{st.Instance("vi", 100, keys("1", "2"))}, []spec.Change{st.Instance("vi", 100, keys("1"), `"accept_mode":false`)}, false},
		"a new key and a mistake": {[]spec.Change{st.Instance("vi", 100, keys("1"))}, []spec.Change{st.Instance("vi", 100, keys("1", "2"), `"accept_mode":false`)}, true},
	} {
		t.Run(name, func(t *testing.T) {
			before := st.State(test.prepare...)
			f, want := newDirector(before), st.With(before, test.write...)
			if test.rolledBack {
				want = withStagesRolledBack(before)
			}
			err := f.write(t, New(f), "", nil, test.write...)
			if isRolledBack(err) != test.rolledBack || (err == nil) == test.rolledBack || (len(f.events) == 1) != test.rolledBack {
				t.Errorf("error %v with the events %v, want a rollback: %t", err, f.events, test.rolledBack)
			}
			if !spec.Equal(f.desired, want) || err != nil && strings.Contains(err.Error(), "continues") {
				t.Errorf("error %v and state %+v, want %+v", err, f.desired, want)
			}
		})
	}
}

func TestRollbackLeavesLaterRequests(t *testing.T) {
	limited := `"upper_threshold":1`
	for want, later := range map[string][]spec.Change{
		"2": {st.Weight(1, 0)},
		"1": {st.Delete(2)},
		"":  {st.Delete(1), st.Delete(2), {Kind: spec.KindVirtualServer, Key: "web"}},
	} {
		f := newDirector(st.State(st.Server(3, `"weight":0`)))
		err := f.write(t, New(f), "", func() { f.desired = st.With(f.desired, later...) }, st.Server(1, limited), st.Server(2, limited), st.Delete(3))
		_, restored := f.desired.RealServers["web"][st.Address(3)]
		if got := st.Weighted(f.desired); got != want || restored != (want != "") || !strings.Contains(err.Error(), "The failure continues") {
			t.Errorf("servers %q, want %q; server 3 is restored: %t; error %v", got, want, restored, err)
		}
	}
}

func TestHarmThatNoWitnessSees(t *testing.T) {
	for name, test := range map[string]struct {
		server bool
		change func(*fakeDirector)
		want   string
	}{
		"nothing":               {change: func(*fakeDirector) {}},
		"a working gateway":     {change: func(f *fakeDirector) { f.hop.Neighbor = st.VIP(2) }},
		"a dead gateway":        {change: func(f *fakeDirector) { f.hop.Neighbor = st.VIP(3) }, want: "through 192.0.2.3, which does not respond"},
		"a short prefix":        {change: func(f *fakeDirector) { f.hop.Neighbor = remote }, want: "check the prefix lengths"},
		"no route":              {change: func(f *fakeDirector) { f.hop = vipprobe.Hop{} }, want: "removes the route to 198.51.100.7"},
		"an access restriction": {change: func(f *fakeDirector) { f.hop = vipprobe.Hop{Rejected: true} }},
		"a rejected server":     {true, func(f *fakeDirector) { f.hop = vipprobe.Hop{Rejected: true} }, "removes the route"},
		"a fault":               {change: func(f *fakeDirector) { f.instance.State, f.instance.Reason = spec.InstanceFault, "why" }, want: "into fault: why"},
		"a tracker's fault": {change: func(f *fakeDirector) {
			f.instance.State, f.instance.LocalService.Verdict = spec.InstanceFault, spec.VerdictNo
		}},
	} {
		f := newDirector(st.State())
		f.broken, f.server = func(spec.Desired) bool { return false }, test.server
		err := f.write(t, New(f), "", func() { test.change(f) }, st.Instance("vi", 100, `"virtual_mac":true`))
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
	}
}

func TestSampleHasEveryNetwork(t *testing.T) {
	var flows []Flow
	for n := range byte(200) {
		flows = append(flows, Flow{To: st.VIP(n + 1)})
	}
	sample := hopsOf(newDirector(spec.Desired{}), append(flows, Flow{To: remote}, Flow{To: netip.IPv6Loopback()}))
	if _, has := sample[Flow{To: remote}]; !has || len(sample) != flowSample {
		t.Errorf("%d flows; the remote one is among them: %t", len(sample), has)
	}
}

func TestRollbackStopsOnlyTheRestOfItsApply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newDirector(st.State())
		all := New(f)
		_ = f.write(t, all, "first", nil, st.Server(3))
		f.broken = func(spec.Desired) bool { return false }
		if err := f.write(t, all, "first", nil, st.Server(4)); !isRolledBack(err) {
			t.Errorf("the same apply: %v", err)
		}
		if err := errors.Join(f.write(t, all, "first", nil, st.Delete(1)), f.write(t, all, "second", nil, st.Server(5))); err != nil || st.Weighted(f.desired) != "2 5" {
			t.Errorf("a removal and the next apply: %v; servers %s", err, st.Weighted(f.desired))
		}
		if _, found := all.Inverse(web, "first"); found {
			t.Error("an apply can undo the write of another one")
		}
		inverse, found := all.Inverse(web, "second")
		if !found || st.Weighted(st.With(f.desired, inverse(f.desired)...)) != "2" {
			t.Error("an apply cannot undo its own write")
		}
		time.Sleep(retention + time.Second)
		if _, found := all.Inverse(web, "second"); found || len(all.failed) > 0 {
			t.Error("records outlast their retention")
		}
	})
}

func TestRetryWaitsForTheUnconfirmedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, began := New(newDirector(st.State())), time.Now()
		w, _ := all.Begin(t.Context(), web, "", []spec.Change{st.Server(3)})
		time.AfterFunc(time.Second, w.End)
		all.Await(t.Context(), spec.KindVirtualServer.Named("other"))
		other := time.Since(began)
		if all.Await(t.Context(), web); other != 0 || time.Since(began) != time.Second {
			t.Errorf("another object waited %s, and the same one %s", other, time.Since(began))
		}
	})
}

func TestStageThatEndsAfterTheTransactionIsRestored(t *testing.T) {
	before := st.State(st.Stage(st.State()), st.Delete(1))
	r := newRecord("", before, []spec.Change{st.Server(3)})
	now := st.With(before, st.Server(3))
	now = st.With(now, staging.Finish(now, "web", time.Now())...)
	if r.addEndOfStage(before, now, "web"); len(now.Removing("web")) != 1 || !spec.Equal(st.With(now, r.inverse(now)...), withStagesRolledBack(before)) {
		t.Errorf("the inverse is %+v", r.inverse(now))
	}
}

func withStagesRolledBack(d spec.Desired) spec.Desired {
	for name, stage := range d.Stages {
		stage.RolledBack = true
		d = st.With(d, spec.Change{Kind: spec.KindStage, Key: name, Value: stage})
	}
	return d
}
