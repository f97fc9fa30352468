package doctor

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/mobyipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestCompareTable_ReportsOnlyWhatTheAgentDoesNot(t *testing.T) {
	t.Parallel()
	server := netip.MustParseAddrPort("192.0.2.21:80")
	v := spec.VirtualServer{FirewallMark: 1, Family: spec.IPv4, Scheduler: "wlc", ForwardingMethod: spec.NAT}
	desired := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": v},
		RealServers:    spec.Servers[spec.RealServer]{"web": {server: {}}},
	}
	type table = map[spec.Identity]mobyipvs.Service
	with := func(method spec.ForwardingMethod, weight uint16) table {
		return table{v.Identity(): {Scheduler: "wlc", Destinations: map[netip.AddrPort]mobyipvs.Destination{server: {Method: method, Weight: weight}}}}
	}
	empty := table{v.Identity(): {Scheduler: "wlc"}}
	for name, test := range map[string]struct {
		table         table
		before, after int // the reported weight
		state         spec.VirtualServerState
		drift         spec.Drift
		want          string
	}{
		"equal":                 {table: with(spec.NAT, 5), before: 5, after: 5},
		"weight above 16 bits":  {table: with(spec.NAT, 4464), before: 70000, after: 70000},
		"slow start":            {table: with(spec.NAT, 6), before: 5, after: 7},
		"server out of service": {table: empty},
		"sorry server":          {table: with(spec.Tunnel, 1), before: 1, after: 1, state: spec.VirtualServerState{SorryServer: true}},
		"standby":               {state: spec.VirtualServerState{Standby: "backup"}},
		"degraded":              {state: spec.VirtualServerState{State: spec.ServiceDegraded}},
		"staged":                {state: spec.VirtualServerState{StagedUntil: time.Now()}},
		"reported drift":        {drift: spec.Drift{Kind: spec.KindVirtualServer, Name: "web"}},
		"repaired drift":        {drift: spec.Drift{Kind: spec.KindVirtualServer, Name: "web", Repaired: time.Now()}, want: "the service is missing"},
		"scheduler":             {table: table{v.Identity(): {Scheduler: "rr"}}, want: "the scheduler is rr, not wlc"},
		"missing server":        {table: empty, before: 5, after: 5, want: "192.0.2.21:80 is missing"},
		"weight":                {table: with(spec.NAT, 6), want: "has weight 6, not 0"},
		"method":                {table: with(spec.Tunnel, 5), before: 5, after: 5, want: "forwarding method nat"},
	} {
		status := func(weight int) *spec.Status {
			return &spec.Status{Drift: []spec.Drift{test.drift}, VirtualServers: map[string]spec.VirtualServerStatus{"web": {
				VirtualServerState: test.state,
				RealServers:        map[string]spec.RealServerStatus{server.String(): {RealServerState: spec.RealServerState{Healthy: true, Weight: weight}}},
			}}}
		}
		d := Director{Desired: desired, Status: *status(test.before)}
		earlier := d.Status.VirtualServers["web"]
		earlier.Path.Verdict, earlier.Discovery = spec.VerdictUnknown, &spec.DiscoveryState{} // which make no difference
		d.Status.VirtualServers["web"] = earlier
		found := d.compareTable(test.table, status(test.after))
		if (len(found) > 0) != (test.want != "") || len(found) > 0 && !strings.HasSuffix(found[0].Message, test.want) {
			t.Errorf("%s: found %v, want %q", name, found, test.want)
		}
	}
}
