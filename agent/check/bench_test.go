package check

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// many returns services with ten servers each, in order.
func many(services int) spec.Desired {
	d := spec.Desired{}.Clone()
	for i := range services {
		check := spec.DefaultHealthCheck()
		check.TCP, check.Interval = &spec.TCPCheck{}, spec.Duration(time.Minute)
		name := fmt.Sprintf("service%d", i)
		d.VirtualServers[name] = spec.VirtualServer{HealthCheck: &check}
		for s := range 10 {
			d.RealServers.Put(
				spec.ServerKey{
					VirtualServer: name,
					Address:       netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 51, 100, byte(s + 1)}), uint16(i+1)),
				},
				spec.DefaultRealServer(),
			)
		}
	}
	return d
}

func BenchmarkSetOfAll(b *testing.B) {
	d := many(1000)
	c := New(Standalone(AlwaysHealthy{}))
	for b.Loop() {
		c.Set(d)
	}
}

// The time for one service must not depend on the number of others.
func BenchmarkSetOfOne(b *testing.B) {
	d := many(1000)
	c := New(Standalone(AlwaysHealthy{}))
	c.Set(d)
	for b.Loop() {
		c.Set(d, "service500")
	}
}
