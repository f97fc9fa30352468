package daemon

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestStopCompletesARoleChangeThatTimedOut(t *testing.T) {
	t.Parallel()
	table := ipvs.NewFake()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(p *host.Host) { p.Table = table })
	t.Cleanup(func() { _ = a.Close() })
	var service spec.VirtualServer
	err := spec.Decode([]byte(`{"address":"192.0.2.100","port":80,"forwarding_method":"dr","follow":"web"}`), &service)
	d := spec.Desired{}.Clone()
	d.VirtualServers["shop"] = service
	d.VRRPInstances["web"] = spec.VRRPInstance{VirtualAddresses: []netip.Prefix{netip.PrefixFrom(service.Address, 24)}}
	a.sys.Balancer.SetDesired(d)
	a.sys.Balancer.SetRoles(map[string]bool{"web": true})
	if err := errors.Join(err, a.sys.Balancer.Sync(t.Context())); err != nil || table.String() == "" {
		t.Fatalf("the service is not in the table: %v", err)
	}

	a.sys.Balancer.Trigger(a.sys.Balancer.SetRoles(map[string]bool{"web": false})...) // queued, but no pass runs
	if err := a.releaseKernel(t.Context()); err != nil || table.String() != "" {
		t.Errorf("after the stop: %v\n%s", err, table)
	}
}
