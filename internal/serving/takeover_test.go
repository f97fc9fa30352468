package serving_test

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

type changes = []spec.Change

func TestTakeoverLosesOrRescuesAService(t *testing.T) {
	const fenced = `"on_failure":"remove","drain_timeout":"0s"`
	const hook1, hook2 = `"notify":{"a":{"command":["/x","1"]}}`, `"notify":{"a":{"command":["/x","2"]}}`
	for name, c := range map[string]struct {
		holder, candidate changes
		holderFails       bool
		want              string
	}{
		"equal":                     {nil, nil, false, ""},
		"candidate cannot serve":    {nil, changes{st.Drain(1), st.Weight(2, 0)}, false, "lost"},
		"holder cannot serve":       {changes{st.Delete(1)}, nil, true, "rescued"},
		"neither can serve":         {nil, changes{st.Delete(1), st.Delete(2)}, true, ""},
		"taken out on purpose":      {changes{st.Drain(1), st.Weight(2, 0)}, nil, false, ""},
		"same fenced servers":       {changes{st.Web(fenced)}, changes{st.Web(fenced)}, true, "rescued"},
		"fenced server was removed": {changes{st.Delete(1)}, changes{st.Server(1, fenced)}, true, "lost"},
		"fenced server was drained": {changes{st.Web(fenced), st.Drain(1)}, changes{st.Web(fenced)}, false, "lost"},
		"fenced server was demoted": {changes{st.Web(fenced), st.Server(1, `"backup":true`)}, changes{st.Web(fenced)}, false, "lost"},
		"fenced, with own hooks":    {changes{st.Web(fenced + "," + hook1)}, changes{st.Web(fenced + "," + hook2)}, true, "rescued"},
		"own hooks hide no fence":   {changes{st.Web(fenced + "," + hook1)}, changes{st.Web(hook2)}, false, "lost"},
		"service became fenced":     {changes{st.Web(fenced)}, nil, false, "lost"},
		"fenced servers are unused": {changes{st.Web(fenced)}, changes{st.Web(fenced), st.Server(90), st.Weight(3, 0), st.Server(4), st.Drain(4)}, false, ""},
	} {
		holder, candidate, vips := st.Snapshot(st.State(c.holder...), "vi"), st.Snapshot(st.State(c.candidate...)), []netip.Addr{vip}
		if c.holderFails {
			with(holder, func(s *service) { s.Status.NoRoute = "no route" })
		}
		services := serving.ServicesOn(holder, vips)
		got := st.Flags(map[string]bool{"lost": serving.Lost(holder, candidate, services) != "", "rescued": serving.Rescued(holder, candidate, services) != ""})
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestGapIsWhatOnlyTheHolderHas(t *testing.T) {
	settings := spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: spec.IPVSSettings{}}
	for name, c := range map[string]struct {
		holder, own changes
		want        string
	}{
		"equal":                   {changes{settings, st.Drain(1)}, changes{settings, st.Drain(1)}, ""},
		"settings":                {changes{settings}, nil, "gap"},
		"drain and server":        {changes{st.Drain(1), st.Server(3)}, nil, "gap"},
		"server for one director": {changes{st.Server(3), st.Owned(spec.KindRealServer, st.Key(3), spec.Ownership{Directors: "d1"})}, nil, "gap intended"},
	} {
		own := st.Snapshot(st.State(c.own...))
		own.Partners = spec.Partners{"d1": "https://d1"}
		gap := serving.Cluster{"d1": st.Snapshot(st.State(c.holder...), "vi"), "d2": own, "d3": st.Snapshot(st.State(st.Server(9)))}.NewJudge().Gap("d2", vip)
		if got := st.Flags(map[string]bool{"gap": gap.What != "", "intended": gap.Intended}); got != c.want {
			t.Errorf("%s: %+v, want %q", name, gap, c.want)
		}
	}
}

func TestWorstHolderAndBestStandbyDecide(t *testing.T) {
	const active, backup, advertised = spec.InstanceActive, spec.InstanceBackup, spec.AnycastAdvertised
	blocked := director(backup, passing)
	blocked.WarningDetails = spec.Warnings{{Code: spec.WarningSyncBlocked}}
	impaired, starting := with(director(advertised, passing), noQuorum), director(advertised, unchecked)
	for name, c := range map[string]struct {
		d1, d2, d3        *spec.Snapshot
		served, redundant string
	}{
		"one holder is impaired":            {director(advertised, passing), impaired, director(advertised, passing), "yes below_quorum", "yes ok"},
		"one holder is starting":            {impaired, starting, impaired, "unknown checks_pending", "unknown checks_pending"},
		"one holder fails":                  {starting, director(advertised, failing), starting, "no checks_fail", "no checks_fail"},
		"second standby is ready":           {director(active, passing), blocked, director(backup, passing), "yes ok", "yes ok"},
		"second standby is unknown":         {director(active, passing), blocked, nil, "yes ok", "unknown unreachable"},
		"no standby is ready":               {director(active, passing), blocked, director(backup, failing), "yes ok", "no sync_blocked"},
		"standby of an unmanaged VIP fails": {director("", passing), with(director("", failing), func(s *service) { s.Status.AddressMissing = true }), &spec.Snapshot{}, "yes ok", "no checks_fail"},
	} {
		cluster := serving.Cluster{"d1": c.d1, "d2": c.d2, "d3": c.d3}
		expect(t, name+": Served", cluster.Served("web"), c.served)
		expect(t, name+": Redundant", cluster.Redundant("web"), c.redundant)
	}
}

func TestRoleOfADirector(t *testing.T) {
	excluded := st.Instance("vi", 101, `"excluded_addresses":[{"address":"192.0.2.100/24"}]`)
	for name, c := range map[string]struct {
		s    *spec.Snapshot
		want string
	}{
		"starting backup":          {director(spec.InstanceBackup, unchecked), "manages starting"},
		"excluded address":         {st.Snapshot(st.State(excluded), "vi"), "carries manages"},
		"VIP is moving to anycast": {st.Snapshot(st.State(st.Anycast("a", 100)), "vi"), "carries manages"},
		"last resort":              {director(spec.AnycastLastResort, passing), "carries manages"},
		"withdrawn":                {director(spec.AnycastWithdrawn, passing), "manages"},
		"another VIP":              {st.Snapshot(st.State(st.Instance("vi", 101)), "vi"), ""},
		"follows another VIP":      {st.Snapshot(st.State(st.Instance("vi", 101), st.Web(`"follow":"vi"`)), "vi"), "carries"},
	} {
		got := st.Flags(map[string]bool{"carries": serving.Carries(c.s, "web"), "manages": serving.Manages(c.s, vip), "starting": serving.Starting(c.s)})
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestPoolIsUnsettledUntilTheChecksAgree(t *testing.T) {
	type state = spec.RealServerState
	assumed, passed := state{Healthy: true, Weight: 1, Reason: spec.NotCheckedYet}, state{Healthy: true, Weight: 1}
	weighed := state{Healthy: true, Weight: 1, Reason: "the script reports weight 1"}
	const plain, script, dynamic = `"tcp":{}`, `"script":{"name":"s"}`, `"script":{"name":"s","dynamic_weight":true}`
	for name, c := range map[string]struct {
		holder, candidate state
		check             string
		want              bool
	}{
		"fails on the holder":         {failing, assumed, plain, true},
		"has begun to fail there":     {weighed, assumed, plain, true},
		"the same with a script":      {weighed, assumed, script, true},
		"reason is only a weight":     {weighed, assumed, dynamic, false},
		"dynamic weight and down":     {failing, assumed, dynamic, true},
		"passes on the holder":        {passed, assumed, plain, false},
		"passes on the candidate":     {failing, passed, plain, false},
		"out of service":              {failing, state{Weight: 1, Reason: spec.NotCheckedYet}, plain, true},
		"fails on both":               {failing, failing, plain, false},
		"fails only on the candidate": {passed, failing, plain, true},
		"no weight":                   {failing, state{Healthy: true, Reason: spec.NotCheckedYet}, plain, false},
		"checked only while active":   {failing, state{Healthy: true, Weight: 1, CheckPhase: spec.CheckPaused, Reason: spec.NotCheckedHere}, plain, false},
	} {
		holder := with(director(spec.InstanceActive, c.holder), func(s *service) { s.Spec = st.Service(`"health_check":{` + c.check + `}`) })
		if got := serving.Unsettled(holder, director(spec.InstanceBackup, c.candidate), []string{"web"}); (got != "") != c.want {
			t.Errorf("%s: %q, want %t", name, got, c.want)
		}
	}
}

func TestOnlyMissedFencingWithholdsAServer(t *testing.T) {
	const fenced = `"on_failure":"remove","drain_timeout":"0s"`
	for name, c := range map[string]struct {
		service string
		change  spec.Change
		kind    spec.Kind
		key     string
		want    []string
	}{
		"deleted":          {fenced, st.Delete(1), spec.KindRealServer, st.Key(1), []string{st.Key(1)}},
		"weight 0":         {fenced, st.Weight(1, 0), spec.KindRealServer, st.Key(1), []string{st.Key(1)}},
		"demoted":          {fenced, st.Server(1, `"backup":true`), spec.KindRealServer, st.Key(1), []string{st.Key(1)}},
		"left its group":   {fenced, st.Delete(1), spec.KindRealServerGroup, "web", []string{st.Key(1)}},
		"another weight":   {fenced, st.Weight(1, 5), spec.KindRealServer, st.Key(1), nil},
		"not fenced":       {`"port":80`, st.Delete(1), spec.KindRealServer, st.Key(1), nil},
		"without a record": {fenced, st.Delete(1), spec.KindCheckScript, "other", nil},
	} {
		before := st.State(st.Web(c.service))
		if c.kind == spec.KindRealServerGroup {
			before = st.With(before, st.Grouped())
		}
		own, keeper := st.Snapshot(before), st.Snapshot(st.With(before, c.change))
		keeper.MissedChanges = []spec.MissedChange{{Director: "d1", Kind: c.kind, Key: c.key, ETag: own.ETagOf(c.kind, c.key)}}
		if got := (serving.Cluster{"d1": own, "d2": keeper}).Fenced("d1"); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
