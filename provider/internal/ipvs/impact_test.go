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
	for options, want := range map[string]string{
		`"protocol":"tcp"`:                   "",
		`"protocol":"udp"`:                   "UDP clients",
		`"protocol":"udp","one_packet":true`: "",
		`"persistence":{}`:                   "Persistent clients stay until they pause for 5m",
		`"persistence":{},"on_failure":"remove","drain_timeout":"0s"`: "",
	} {
		group := func(weight int) spec.RealServerGroup {
			return spec.RealServerGroup{Servers: map[string]spec.RealServer{"10.0.0.1:80": {Weight: weight}}}
		}
		c := impact.Change[spec.RealServerGroup]{
			Known: func(...string) bool { return true }, Snapshots: map[string]*spec.Snapshot{"d1": spectest.Snapshot(spectest.State(spectest.Web(options)))},
			Before: map[string]impact.Present[spec.RealServerGroup]{"d1": {Key: "web", Spec: group(1)}},
			After:  map[string]spec.RealServerGroup{"d1": group(0)},
		}
		if got := stayingClients(c); got.HasError() || (len(got) == 0) != (want == "") || want != "" && !strings.HasPrefix(got[0].Detail(), want) {
			t.Errorf("%s: %v, want %q", options, got, want)
		}
		if c.After["d1"] = group(2); stayingClients(c) != nil {
			t.Errorf("%s: a higher weight is warned of", options)
		}
	}
}
