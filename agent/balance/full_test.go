package balance

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (c *fakeChecks) isFull(key spec.ServerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.full, key.Address.String())
}

// fill makes exactly these servers full.
func (d *director) fill(servers ...string) {
	d.checks.mu.Lock()
	d.checks.full = servers
	d.checks.mu.Unlock()
	d.Trigger()
}

func TestFullServerGetsNoNewConnectionsWhileAnotherHasRoom(t *testing.T) {
	const service, serverA, serverB = "-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w ", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w "
	onDirector(t, drift.Report, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(with(byScript(web(weights{a: 3, b: 1})), func(v *spec.VirtualServer) { v.OnFailure, v.Quorum.Weight = spec.Remove, 3 }))

		d.fill(a)
		d.wants(service, serverA+"0", serverB+"1") // not removed, so its sessions stay
		if services, _, drift := d.Status(t.Context()); services["web"].State != spec.ServiceUp || len(drift) != 0 {
			t.Errorf("a peak has cost the quorum: %+v, drift %v", services["web"], drift)
		}

		d.fill(a, b)
		d.wants(service, serverA+"3", serverB+"1")

		d.checks.set(b, spec.Unhealthy)
		d.fill(a)
		d.wants(service, serverA+"3")
	})
}
