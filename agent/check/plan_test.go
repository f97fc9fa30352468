package check

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// There may be 100,000 real servers. Each has its address, and shares the rest with the other servers of its service,
// however often Set is called.
func TestServersOfAVirtualServerShareTheirMethod(t *testing.T) {
	t.Parallel()
	d := spec.Desired{}.Clone()
	c := New(Config{Prober: AlwaysHealthy{}})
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
