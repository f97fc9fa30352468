package serving

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyARecordThatAnApplyCanSettleMakesADirectorStale(t *testing.T) {
	t.Parallel()
	const shared, added, removed = "192.0.2.21:80", "192.0.2.22:80", "192.0.2.23:80"
	with := func(name string, partners spec.Partners, addresses ...string) *spec.Snapshot {
		servers := map[string]spec.Object[spec.RealServer, spec.RealServerState]{}
		for _, address := range addresses {
			servers[address] = spec.NewObject(spec.RealServer{Weight: 1}, spec.RealServerState{})
		}
		return &spec.Snapshot{Name: name, Partners: partners, VirtualServers: map[string]spec.VirtualServerSnapshot{"web": {RealServers: servers}}}
	}
	for name, c := range map[string]struct {
		host, director, server string
		stale                  bool
	}{
		"a missed create":                         {"d2", "d2", added, true},
		"under another host name":                 {"lb-b", "d2", added, true},
		"a retired director":                      {"lb-b", "old", added, false},
		"a director that only the keeper knows":   {"d2", "d3", added, false},
		"an object that no director has":          {"d2", "d2", removed, false},
		"an object that is the same on both ends": {"d2", "d2", shared, false},
	} {
		keeper := with("d1", spec.Partners{"d2": "b", "d3": "c"}, shared, added)
		keeper.MissedChanges = []spec.MissedChange{{Director: c.director, Kind: spec.KindRealServer, Key: "web/" + c.server, Owners: []string{"o"}}}
		cluster := Cluster{"d1": keeper, "d2": with(c.host, spec.Partners{"d1": "a"}, shared)}
		if got := cluster.Missed("d2"); (got != nil) != c.stale {
			t.Errorf("%s: d2 has missed %v", name, got)
		}
	}
}
