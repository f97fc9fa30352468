package check

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// There may be 100,000 real servers. Each has its address, and shares the rest with the other servers of its service,
// however often Set is called.
func TestServersOfAVirtualServerShareTheirMethod(t *testing.T) {
	t.Parallel()
	d := spec.Desired{}.Clone()
	c := New(Standalone(AlwaysHealthy{}))
	for _, server := range []string{"192.0.2.1:80", "192.0.2.2:80", "192.0.2.3:80"} {
		v := spec.DefaultHealthCheck() // another one with the same values
		v.TCP = &spec.TCPCheck{}
		d = d.Clone()
		d.VirtualServers["web"] = spec.VirtualServer{HealthCheck: &v}
		d.RealServers.Put(key(server), spec.DefaultRealServer())
		c.Set(d, "web")
	}
	methods := map[*method]bool{}
	for _, target := range c.servers["web"] {
		methods[target.want.method] = true
		if target.series.serverCheck().Server != target.id.server {
			t.Errorf("%s is checked at %s", target.id.server, target.series.serverCheck().Server)
		}
	}
	if len(c.servers["web"]) != 3 || len(methods) != 1 {
		t.Errorf("%d servers have %d methods", len(c.servers["web"]), len(methods))
	}
}

func TestVIPProbeFollowsChangesOfTheService(t *testing.T) {
	t.Parallel()
	d := checked(cluster(one), func(v *spec.HealthCheck) { v.RequireVIP = new(true) })
	service, c := d.VirtualServers["web"], New(Standalone(AlwaysHealthy{}))
	service.Address, service.Port, service.Protocol = netip.MustParseAddr("192.0.2.100"), 80, spec.TCP
	for i, change := range []func(){
		func() { service.ForwardingMethod = spec.DirectRouting },
		func() { service.ForwardingMethod = spec.Tunnel },
		func() { service.Tunnel = &spec.TunnelOptions{Type: spec.GRE} },
		func() { service.Port = 81 },
		func() { service.Protocol = spec.UDP },
		func() { service.Protocol = spec.TCP },
		func() { service.Follow = "web" },
	} {
		change()
		d.VirtualServers["web"] = service
		c.Set(d, "web")
		target, _ := c.servers.Get(key(one))
		check := target.run.serverCheck()
		if want := service.VIPPath(spec.RealServer{}); check.VIP != want || want == (spec.VIPPath{}) {
			t.Errorf("after change %d, the check is %+v, want a probe of %+v", i, check, want)
		}
	}
}
