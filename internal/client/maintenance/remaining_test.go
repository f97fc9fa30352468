package maintenance

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMinRemainingCountsListedAndDiscoveredServers(t *testing.T) {
	t.Parallel()
	const leaving = "192.0.2.21:80"
	states := map[string]spec.RealServerState{
		leaving:         {Healthy: true, Weight: 1},
		"192.0.2.22:80": {Healthy: true, Weight: 1},
		"192.0.2.23:80": {Healthy: false},
		"192.0.2.24:80": {Healthy: true, Backup: true},
		"192.0.2.26:80": {Healthy: true, Paused: "connection refused"},
		"192.0.2.25:80": {Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}},
	}

	for name, marker := range map[string]spec.Owned{
		"listed":     {},
		"discovered": {Discovery: new(spec.DefaultDiscovery())},
	} {
		desired := spec.Desired{Groups: map[string]spec.Owned{"web": marker}, RealServers: spec.Servers[spec.RealServer]{}}
		status := spec.RealServerGroupStatus{RealServers: map[string]spec.RealServerStatus{}}
		for address, state := range states {
			key := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}
			desired.RealServers.Put(key, spec.DefaultRealServer())
			status.RealServers[address] = spec.RealServerStatus{RealServerState: state}
		}

		group, _ := spec.RealServerGroupKind.Find(desired, "web")
		if got := othersInService(group, status, func(a netip.AddrPort) bool { return a.String() == leaving }); got != 1 {
			t.Errorf("%s: %d other servers are in service, want 1", name, got)
		}
	}
}
