package serving_test

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	vip       = netip.MustParseAddr("192.0.2.100")
	passing   = spec.RealServerState{Healthy: true, Weight: 1}
	idle      = spec.RealServerState{Healthy: true}
	failing   = spec.RealServerState{Reason: "status 404"}
	unchecked = spec.RealServerState{Reason: spec.NotCheckedYet}
	paused    = spec.RealServerState{CheckPhase: spec.CheckPaused, Reason: spec.NotCheckedHere + "; taken out of the table"}
	drained   = spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}}
)

type service = spec.VirtualServerSnapshot

// director returns a snapshot with the service "web". role is a VRRP state, an anycast state, or empty.
func director[Role spec.InstanceState | spec.AnycastState | string](role Role, servers ...spec.RealServerState) *spec.Snapshot {
	web := service{RealServers: map[string]spec.Object[spec.RealServer, spec.RealServerState]{}}
	web.Spec, web.Status.State = spec.VirtualServer{Address: vip, Port: 80, Quorum: spec.DefaultQuorum()}, spec.ServiceDown
	for i, state := range servers {
		web.RealServers[fmt.Sprintf("10.0.0.%d:80", i+1)] = spec.NewObject(spec.DefaultRealServer(), state)
		if state.Healthy && state.Weight > 0 {
			web.Status.State = spec.ServiceUp
			web.Status.LiveWeight++
		}
	}
	s := &spec.Snapshot{VirtualServers: map[string]service{"web": web}}
	switch state := any(role).(type) {
	case spec.InstanceState:
		s.VRRPInstances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"vi": {
			Spec: spec.VRRPInstance{VirtualAddresses: []netip.Prefix{netip.PrefixFrom(vip, 24)}}, Status: spec.VRRPInstanceState{State: state},
		}}
	case spec.AnycastState:
		s.AnycastAddresses = map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState]{"any": {
			Spec: spec.AnycastAddress{Addresses: []netip.Addr{vip}}, Status: spec.AnycastAddressState{State: state},
		}}
	}
	return s
}

func with(s *spec.Snapshot, edits ...func(*service)) *spec.Snapshot {
	web := s.VirtualServers["web"]
	for _, edit := range edits {
		edit(&web)
	}
	s.VirtualServers["web"] = web
	return s
}

// withInstance edits the state of the instance "vi".
func withInstance(s *spec.Snapshot, edit func(*spec.VRRPInstanceState)) *spec.Snapshot {
	v := s.VRRPInstances["vi"]
	edit(&v.Status)
	s.VRRPInstances["vi"] = v
	return s
}

// hearing makes the director receive the adverts of another router.
func hearing(s *spec.Snapshot) *spec.Snapshot {
	v := s.VRRPInstances["vi"]
	v.Status.ActiveRouter = "192.0.2.9"
	s.VRRPInstances["vi"] = v
	return s
}

func renumbered(s *service) { s.Spec.Address, s.Status.AddressMissing = vip.Next(), true }
func marked(s *service)     { s.Spec.Address, s.Spec.FirewallMark = netip.Addr{}, 1 }
func following(s *service)  { s.Spec.Follow = "vi" }
func noQuorum(s *service)   { s.Status.State = spec.ServiceDown }
func standby(s *service) {
	s.Status = spec.VirtualServerState{State: spec.ServiceUp, LiveWeight: 1, Standby: "not active"}
}

func expect(t *testing.T, question string, got spec.Answer, want string) {
	t.Helper()
	if code := string(got.Verdict) + " " + string(got.Reason); code != want {
		t.Errorf("%s = %s (%s), want %s", question, code, got, want)
	}
}

func TestCanServe(t *testing.T) {
	for i, c := range []struct {
		s    *spec.Snapshot
		want string
	}{
		{director("", passing, failing, unchecked), "yes ok"},
		{director(""), "no no_servers"},
		{director("", idle, drained), "no no_weight"},
		{director("", failing, drained), "no checks_fail"},
		{director("", failing, unchecked), "unknown checks_pending"},
		{director("", spec.RealServerState{Reason: spec.NotCheckedYet, Drain: drained.Drain}), "no no_weight"},
		{with(director("", failing), standby, func(s *service) { s.Status.LiveWeight = 0 }), "no checks_fail"},
		{director("", paused), "unknown checks_paused"},
		{with(director("", passing, failing), noQuorum), "yes below_quorum"},
		{with(director("", idle), standby), "yes ok"},
		{with(director("", idle), standby, noQuorum, func(s *service) { s.Spec.SorryServer = &spec.SorryServer{} }), "no sorry_server"},
		{with(director("", failing), func(s *service) { s.Status.SorryServer = true }), "no sorry_server"},
		{with(director("", passing, failing), func(s *service) { s.Status.FailingOpen = true }), "no fail_open"},
		{with(director("", passing, failing), func(s *service) { s.Status.BackupsActive = true }), "no backup_servers"},
		{with(director("", idle), func(s *service) { s.Status.State = spec.ServiceDegraded }), "no not_programmed"},
		{with(director("", passing), func(s *service) { s.Status.NoRoute = "there is no route" }), "no no_route"},
	} {
		expect(t, fmt.Sprint(i, ": CanServe"), serving.CanServe(c.s, "web"), c.want)
		web := c.s.VirtualServers["web"]
		status := spec.VirtualServerStatus{VirtualServerState: web.Status, RealServers: map[string]spec.RealServerStatus{}}
		for address, server := range web.RealServers {
			status.RealServers[address] = spec.RealServerStatus{RealServerState: server.Status}
		}
		expect(t, fmt.Sprint(i, ": Service"), serving.Service(web.Spec, status), c.want)
	}
}

func TestHealthyServerOutsideTheTable(t *testing.T) {
	s := with(director("", idle), func(s *service) { s.Status.LiveWeight = 1 })
	expect(t, "before the next pass", serving.CanServe(s, "web"), "unknown checks_pending")
	s.Drift = []spec.Drift{{Kind: spec.KindVirtualServer, Name: "web"}}
	expect(t, "with drift", serving.CanServe(s, "web"), "no not_programmed")
}

func TestCluster(t *testing.T) {
	const active, backup, fault = spec.InstanceActive, spec.InstanceBackup, spec.InstanceFault
	const advertised, lastResort = spec.AnycastAdvertised, spec.AnycastLastResort
	empty := director(active)
	clear(empty.VirtualServers)
	for name, c := range map[string]struct {
		d1, d2            *spec.Snapshot
		served, redundant string
	}{
		"pair":                   {director(backup, passing), director(active, passing), "yes ok", "yes ok"},
		"backup cannot serve":    {director(active, passing), director(backup, failing), "yes ok", "no checks_fail"},
		"backup is starting":     {director(active, passing), director(backup, passing, unchecked), "yes ok", "unknown checks_pending"},
		"backup in fault":        {director(active, passing), director(fault, passing), "yes ok", "no ineligible"},
		"backup lacks the VIP":   {director(active, passing), director("", passing), "yes ok", "no not_configured"},
		"backup unreachable":     {director(active, passing), nil, "yes ok", "unknown unreachable"},
		"one director":           {director(active, passing), &spec.Snapshot{}, "yes ok", "no no_standby"},
		"only when active":       {director(active, passing), director(backup, paused), "yes ok", "yes ok"},
		"holder cannot serve":    {director(active, failing), director(backup, passing), "no checks_fail", ""},
		"holder lacks it":        {empty, director(backup, passing), "no not_configured", ""},
		"holder on standby":      {with(director(active, idle), standby), nil, "no not_programmed", ""},
		"holder unreachable":     {nil, director(backup, passing), "unknown unreachable", ""},
		"foreign holder":         {director(fault, passing), director(backup, passing), "unknown holder_unknown", ""},
		"all in fault":           {director(fault, passing), director(fault, passing), "no no_holder", ""},
		"fault by tracking":      {director(fault, failing), director(fault, failing), "no checks_fail", ""},
		"nowhere":                {empty, empty, "no not_configured", ""},
		"anycast":                {director(advertised, passing), director(advertised, passing), "yes ok", "yes ok"},
		"anycast black hole":     {director(advertised, passing), director(advertised, failing), "no checks_fail", ""},
		"unused last resort":     {director(lastResort, failing), director(advertised, passing), "yes ok", "no checks_fail"},
		"only a last resort":     {director(lastResort, passing), director(spec.AnycastNoPeer, passing), "yes ok", "no ineligible"},
		"unmanaged":              {director("", passing), director("", passing), "yes ok", "yes ok"},
		"unmanaged, one fails":   {director("", passing), director("", failing), "unknown holder_unknown", ""},
		"unmanaged, both fail":   {director("", failing), director("", failing), "no checks_fail", ""},
		"mark":                   {with(director(active, passing), marked), with(director(backup, failing), marked), "yes ok", "no checks_fail"},
		"mark without a holder":  {with(director(fault, passing), marked), with(director(fault, passing), marked), "unknown holder_unknown", ""},
		"mark, held elsewhere":   {hearing(with(director(backup, passing), marked)), with(director(fault, passing), marked), "yes ok", "no ineligible"},
		"mark without VRRP":      {with(director("", passing), marked), with(director("", passing), marked), "yes ok", ""},
		"neither VIP is held":    {with(director("", passing), renumbered), director(backup, passing), "no no_holder", ""},
		"mark, two active":       {with(director(active, passing), marked), with(director(active, failing), marked), "unknown holder_unknown", ""},
		"mark that follows":      {with(director(active, passing), marked, following), with(director(backup, idle), marked, following, standby), "yes ok", "yes ok"},
		"mark follows no holder": {with(director(fault, idle), marked, following, standby), &spec.Snapshot{}, "no no_holder", ""},
	} {
		cluster := serving.Cluster{"d1": c.d1, "d2": c.d2}
		expect(t, name+": Served", cluster.Served("web"), c.served)
		if c.redundant == "" {
			c.redundant = c.served
		}
		expect(t, name+": Redundant", cluster.Redundant("web"), c.redundant)
	}
}

func TestReadyNeedsOnlyWhatTheHolderServes(t *testing.T) {
	c := serving.Cluster{"d1": director(spec.InstanceActive, failing), "d2": director(spec.InstanceBackup, failing, failing)}
	expect(t, "down on both", c.Ready("d2", vip), "yes ok")

	c["d1"] = director(spec.InstanceActive, passing)
	const want = "director d2: virtual server web: 2 of 2 real servers fail their health checks, such as 10.0.0.1:80: status 404"
	if got := c.Ready("d2", vip); got.Verdict != spec.VerdictNo || got.String() != want {
		t.Errorf("Ready = %s: %s, want no: %s", got.Verdict, got, want)
	}

	clear(c["d2"].VirtualServers)
	expect(t, "without the service", c.Ready("d2", vip), "no not_configured")
}
