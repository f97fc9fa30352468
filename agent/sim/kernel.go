package sim

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
)

// kernel is a host's IPVS, as the agent sees it. forward.go has its packet path.
type kernel struct {
	*ipvs.Fake
	director    *director
	settings    *ipvs.FakeSettings
	sysctls     *ipvssettings.FakeMachine
	connections *memsync.Host
	// turn is the position of the round-robin schedulers.
	turn int
}

func newKernel(d *director) *kernel {
	k := &kernel{Fake: ipvs.NewFake(), director: d, settings: ipvs.NewFakeSettings(), sysctls: ipvssettings.NewFakeMachine()}
	k.turn = int(d.world.hash() % 12)
	k.sysctls.Remove("eht0")
	k.connections = d.world.syncs.Boot(d.name, memsync.Kernel{
		Settings: k.daemons,
		Refresh:  func() time.Duration { return time.Duration(k.sysctl("net.ipv4.vs.sync_refresh_period")) * time.Second },
	})
	return k
}

func (k *kernel) daemons() ipvs.Settings {
	settings, _ := k.settings.Settings(context.Background()) // it fails only on request
	return settings
}

func (k *kernel) sysctl(key string) int {
	value, err := k.sysctls.Sysctl(key)
	if err != nil {
		panic(err)
	}
	return value
}

func (k *kernel) Apply(ctx context.Context, ops []ipvs.Op) (int, error) {
	for _, op := range ops {
		k.director.world.note(fmt.Sprint(k.director.name, ": ", op))
	}
	if len(ops) > 0 {
		defer k.director.world.changed()
	}

	defer k.expireOrphans(ops)
	return k.Fake.Apply(ctx, ops)
}

// expireOrphans follows Linux 5.9 and later, which does not wait for a packet to expire the connections of a removed server.
func (k *kernel) expireOrphans(ops []ipvs.Op) {
	if k.sysctl("net.ipv4.vs.expire_nodest_conn") == 0 {
		return
	}

	for _, op := range ops {
		switch op.Action {
		case ipvs.DeleteService:
			k.connections.Expire(func(c *memsync.Conn) bool { return serviceOf(c) == op.Service })
		case ipvs.DeleteDestination:
			k.connections.Expire(goesTo(op.Service, op.Server))
		}
	}
}

func (k *kernel) Read(ctx context.Context, expected ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	return k.withCounts(k.Fake.Read(ctx, expected...))
}

func (k *kernel) ReadServices(ctx context.Context, keys ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	return k.withCounts(k.Fake.ReadServices(ctx, keys...))
}

func (k *kernel) ReadTraffic(ctx context.Context, keys ...ipvs.ServiceKey) (ipvs.Stats, error) {
	_, stats, err := k.ReadServices(ctx, keys...)
	return stats, err
}

func (k *kernel) withCounts(table ipvs.Table, stats ipvs.Stats, err error) (ipvs.Table, ipvs.Stats, error) {
	for key, service := range stats {
		for server := range service.Destinations {
			service.Destinations[server] = ipvs.DestinationStats{Connections: k.count(key, server)}
		}
	}
	return table, stats, err
}

func (k *kernel) count(service ipvs.ServiceKey, server netip.AddrPort) ipvs.Connections {
	return k.connections.Count(goesTo(service, server))
}

func goesTo(service ipvs.ServiceKey, server netip.AddrPort) func(*memsync.Conn) bool {
	return func(c *memsync.Conn) bool {
		return c.Server.Addr() == server.Addr() && serviceOf(c) == service && (server.Port() == 0 || c.Server == server)
	}
}

func serviceOf(c *memsync.Conn) ipvs.ServiceKey {
	if c.Mark != 0 {
		return ipvs.MarkKey(c.Mark, ipvs.IPv4)
	}
	return ipvs.AddressKey(ipvs.TCP, c.Virtual)
}

// rows returns the table in the form of model.Director.Table.
func (k *kernel) rows() (rows []string) {
	methods := map[ipvs.Forwarding]string{ipvs.DirectRouting: "Route", ipvs.NAT: "Masq", ipvs.Tunnel: "Tunnel"}
	k.Edit(func(table ipvs.Table) {
		for key, service := range table {
			name := strings.ToUpper(key.Protocol.String()) + " " + key.Address.String()
			if key.FirewallMark != 0 {
				name = fmt.Sprintf("FWM %08X", key.FirewallMark)
			}
			rows = append(rows, name+" "+service.Scheduler)
			for address, d := range service.Destinations {
				rows = append(rows, fmt.Sprintf("%s -> %s %s %d", name, address, methods[d.Forwarding], d.Weight))
			}
		}
	})
	return rows
}
