package check

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checksOf returns what a checker does, by server.
func checksOf(c *Checker) map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[string]string{"": fmt.Sprintf("%d different checks", len(c.series))}
	for key, t := range c.servers.All() {
		all[key.String()] = "none"
		if t.want != nil {
			all[key.String()] = fmt.Sprint(t.want.canonical, t.want.rise, t.want.fall, t.want.activeAddress, t.series != nil)
		}
	}
	return all
}

// anyCheck returns a random health check, or none.
func anyCheck(r *rand.Rand) *spec.HealthCheck {
	if r.IntN(3) == 0 {
		return nil
	}
	v := spec.DefaultHealthCheck()
	v.TCP, v.Rise, v.Fall, v.OnlyWhenActive = &spec.TCPCheck{}, 1+r.IntN(2), 1+r.IntN(2), r.IntN(4) == 0
	return &v
}

// An incremental Set configures the same checks as a full one.
func TestSet_IncrementalMatchesFull(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 3))
		one, all := New(Standalone(AlwaysHealthy{})), New(Standalone(AlwaysHealthy{}))
		d := spec.Desired{}.Clone()
		one.Set(d)
		for step := range 100 {
			d = d.Clone()
			name := fmt.Sprintf("web%d", r.IntN(3))
			key := spec.ServerKey{VirtualServer: name, Address: netip.MustParseAddrPort(fmt.Sprintf("192.0.2.%d:80", 1+r.IntN(4)))}
			v, exists := d.VirtualServers[name]
			switch kind := r.IntN(8); {
			case !exists, kind == 0:
				v.HealthCheck = anyCheck(r)
				v.Address = netip.MustParseAddr(fmt.Sprintf("192.0.2.%d", 100+r.IntN(2)))
				d.VirtualServers[name] = v
			case kind == 1:
				delete(d.VirtualServers, name)
				delete(d.RealServers, name)
			case kind <= 3:
				d.RealServers.Delete(key)
			default:
				d.RealServers.Put(key, spec.RealServer{Weight: r.IntN(2), HealthCheck: anyCheck(r)})
			}
			one.Set(d, name)
			all.Set(d)
			if diff := cmp.Diff(checksOf(all), checksOf(one)); diff != "" {
				t.Fatalf("seed %d, step %d, %s (-all +changed):\n%s", seed, step, name, diff)
			}
		}
	}
}
