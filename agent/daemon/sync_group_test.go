package daemon

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// secondNetwork is an instance on eth1.
func secondNetwork(options ...instanceOption) write {
	return newWrite("vrrp-instances/second", instanceOn("eth1", "198.51.100.1"), append(options, withOtherRouterID)...)
}

// startForeignRouter runs the virtual router of secondNetwork, with a higher priority, on a host that has no other.
func startForeignRouter(t *testing.T, a *servingAgent) {
	t.Helper()
	machine, err := link.NewMemory(&link.MemoryLedger{})
	if err != nil {
		t.Fatal(err)
	}
	machine.SetOwnAddress("eth1", netip.MustParsePrefix("198.51.100.9/24"))
	engine := vrrp.NewEngine(vrrp.Standalone(machine, a.sys.Host.Adverts))

	var v spec.VRRPInstance
	if err := spec.Decode([]byte(secondNetwork(priority(200)).body), &v); err != nil {
		t.Fatal(err)
	}
	if err := engine.Set(map[string]spec.VRRPInstance{"second": v}); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- engine.Run(ctx) }()
	t.Cleanup(func() { stop(); <-ended })
	a.await("the foreign router is active", func() bool { return engine.States()["second"] == spec.InstanceActive })
}

// The gateway has no tracker and no virtual server.
func TestGatewayKeepsItsVIPWhenANetworkIsAdded(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		prepare func(*testing.T, *servingAgent)
		options []instanceOption
		reason  string
	}{
		"ready": {prepare: func(*testing.T, *servingAgent) {}},
		"link down": {
			prepare: func(_ *testing.T, a *servingAgent) { a.links.SetFailure("eth1", "eth1 is down") },
			reason:  `"web" would lose its VIPs`,
		},
		"addresses cannot be added": {
			prepare: func(_ *testing.T, a *servingAgent) { a.links.SetFailure("eth1", "no buffer space") },
			options: []instanceOption{func(v *spec.VRRPInstance) { v.TrackPrimaryInterface = new(false) }},
			reason:  `rolled back: VRRP instance "web" lost its VIPs`,
		},
		"another router is active": {prepare: startForeignRouter, reason: "198.51.100.9 is active for"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := startAgent(t, store.InMemory())
				a.accepts(putInstance(inSyncGroup))
				a.await("the gateway is active", func() bool { return a.holds(initialVIP) })
				c.prepare(t, a)

				reason := a.send(secondNetwork(append(c.options, inSyncGroup)...))
				if !strings.Contains(reason, c.reason) || (reason == "") != (c.reason == "") {
					t.Errorf("the reason is %q, want %q", reason, c.reason)
				}

				time.Sleep(5 * time.Second)
				if _, stored := a.sys.Store.Desired().VRRPInstances["second"]; stored != (c.reason == "") || !a.holds(initialVIP) {
					t.Errorf("stored: %t, with the addresses\n%s", stored, a.links)
				}
			})
		})
	}
}
