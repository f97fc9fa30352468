package ipvs

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

func TestImpactOfAStagedServiceIsRelativeToWhatServes(t *testing.T) {
	service := func(vip string, method spec.ForwardingMethod) spec.VirtualServer {
		return spec.VirtualServer{Address: netip.MustParseAddr(vip), Port: 80, Protocol: spec.TCP, ForwardingMethod: method}
	}
	running, stored := service("192.0.2.100", spec.DirectRouting), service("192.0.2.104", spec.Tunnel)
	present := spec.VirtualServerSnapshot{RealServers: map[string]spec.Object[spec.RealServer, spec.RealServerState]{"192.0.2.21:80": {}}}
	present.Status.StagedEndpoint, present.Status.StagedMethod = running.Endpoint(), running.ForwardingMethod
	for name, test := range map[string]struct {
		after spec.VirtualServer
		want  string
	}{
		"revert":            {running, ""},
		"revert of the VIP": {service("192.0.2.100", spec.Tunnel), "Virtual Server web May Be Interrupted"},
		"no change":         {stored, "Virtual Server web Breaks Its Open Connections"},
	} {
		var got []string
		for _, warning := range serviceWarnings(impact.Change[spec.VirtualServer]{
			Key: "web", Known: func(...string) bool { return true },
			Snapshots: map[string]*spec.Snapshot{"d1": {VirtualServers: map[string]spec.VirtualServerSnapshot{"web": present}}},
			Before:    map[string]impact.Present[spec.VirtualServer]{"d1": {Key: "web", Spec: stored}},
			After:     map[string]spec.VirtualServer{"d1": test.after},
		}) {
			got = append(got, warning.Summary())
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("%s: warnings %q, want %q", name, got, test.want)
		}
	}
}

func TestPlanReportsIfClientsStayOnAServerWithWeight0(t *testing.T) {
	for name, test := range map[string]struct {
		edit func(*spec.VirtualServer)
		want string
	}{
		"TCP": {edit: func(v *spec.VirtualServer) { v.Protocol = spec.TCP }},
		"UDP": {edit: func(v *spec.VirtualServer) { v.Protocol = spec.UDP }, want: "UDP clients"},
		"one packet": {edit: func(v *spec.VirtualServer) {
			v.Protocol = spec.UDP
			v.OnePacket = true
		}},
		"persistent": {
			edit: func(v *spec.VirtualServer) { v.Persistence = new(spec.DefaultPersistence()) },
			want: "persistent clients stay until they pause for 5m",
		},
		"persistent and fenced": {edit: func(v *spec.VirtualServer) {
			v.Persistence = new(spec.DefaultPersistence())
			v.OnFailure = spec.Remove
			v.DrainTimeout = 0
		}},
	} {
		service := spectest.Service()
		test.edit(&service)
		state := spectest.State(spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: service})
		withWeight := func(weight int) spec.RealServerGroup {
			return spec.RealServerGroup{Servers: map[string]spec.RealServer{"10.0.0.1:80": {Weight: weight}}}
		}
		c := impact.Change[spec.RealServerGroup]{
			Known:     func(...string) bool { return true },
			Snapshots: map[string]*spec.Snapshot{"d1": spectest.Snapshot(state)},
			Before:    map[string]impact.Present[spec.RealServerGroup]{"d1": {Key: "web", Spec: withWeight(1)}},
			After:     map[string]spec.RealServerGroup{"d1": withWeight(0)},
		}

		got := stayingClients(c)
		matches := len(got) == 0
		if test.want != "" {
			matches = len(got) > 0 && strings.Contains(got[0].Detail(), test.want)
		}
		if got.HasError() || !matches {
			t.Errorf("%s: %v, want %q", name, got, test.want)
		}

		c.After["d1"] = withWeight(2)
		if stayingClients(c) != nil {
			t.Errorf("%s: a higher weight is warned of", name)
		}
	}
}
