package agent

import (
	"context"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// secondNetwork is an instance on eth1, with more fields.
func secondNetwork(more string) write {
	return write{"vrrp-instances/second", `{"virtual_router_id":52,"interface":"eth1","virtual_addresses":["198.51.100.1/24"]` + more + `}`}
}

// startForeignRouter runs the virtual router of secondNetwork, with a higher priority, on a host that has no other.
func startForeignRouter(t *testing.T, a *servingAgent) {
	t.Helper()
	machine, err := link.NewMemory(&link.MemoryLedger{})
	if err != nil {
		t.Fatal(err)
	}
	machine.SetOwnAddress("eth1", netip.MustParsePrefix("198.51.100.9/24"))
	engine := vrrp.NewEngine(vrrp.Config{Interfaces: machine, Addresses: machine, VirtualLinks: machine, PacketFilter: machine,
		Routes: machine, Network: a.sys.Host.Adverts, Log: slog.New(slog.DiscardHandler)})

	var v spec.VRRPInstance
	if err := spec.Decode([]byte(secondNetwork(`,"priority":200`).body), &v); err != nil {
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
	const inGroup = `,"sync_group":"gateway"`
	for name, c := range map[string]struct {
		prepare func(*testing.T, *servingAgent)
		more    string
		reason  string
	}{
		"ready": {prepare: func(*testing.T, *servingAgent) {}},
		"link down": {
			prepare: func(_ *testing.T, a *servingAgent) { a.links.SetFailure("eth1", "eth1 is down") },
			reason:  `"web" would lose its VIPs`,
		},
		"addresses cannot be added": {
			prepare: func(_ *testing.T, a *servingAgent) { a.links.SetFailure("eth1", "no buffer space") },
			more:    `,"track_primary_interface":false`,
			reason:  `rolled back: VRRP instance "web" lost its VIPs`,
		},
		"another router is active": {prepare: startForeignRouter, reason: "198.51.100.9 is active for"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := startAgent(t, store.InMemory())
				a.accepts(putInstance(100, "eth0", inGroup))
				a.await("the gateway is active", func() bool { return a.holds(100) })
				c.prepare(t, a)

				reason := a.send(secondNetwork(inGroup + c.more))
				if !strings.Contains(reason, c.reason) || (reason == "") != (c.reason == "") {
					t.Errorf("the reason is %q, want %q", reason, c.reason)
				}

				time.Sleep(5 * time.Second)
				if _, stored := a.sys.Store.Desired().VRRPInstances["second"]; stored != (c.reason == "") || !a.holds(100) {
					t.Errorf("stored: %t, with the addresses\n%s", stored, a.links)
				}
			})
		})
	}
}
