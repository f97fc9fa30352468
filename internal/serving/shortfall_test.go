package serving_test

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestShortfallListsWhatOnlyAnotherDirectorHas(t *testing.T) {
	t.Parallel()
	const backup = spec.InstanceBackup
	pool := func(servers ...spec.RealServerState) *spec.Snapshot { return director(backup, servers...) }
	renamed := pool(passing)
	renamed.VirtualServers = map[string]service{"shop": renamed.VirtualServers["web"]}
	leaving := spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainRemoval}}
	web := []string{"web"}
	for name, c := range map[string]struct {
		own, other *spec.Snapshot
		// stale is the director that has missed a change.
		stale    string
		services []string
		outdated string
	}{
		"both serve":                   {own: pool(passing), other: pool(passing)},
		"only it fails":                {own: pool(failing), other: pool(passing), services: web},
		"both fail":                    {own: pool(failing), other: pool(failing)},
		"its checks are paused":        {own: pool(paused), other: pool(passing)},
		"the other is unreachable":     {own: pool(failing)},
		"the other lacks the VIP":      {own: pool(failing), other: director("", passing)},
		"it missed a rename":           {own: pool(passing), other: renamed},
		"it lacks a server":            {own: pool(), other: pool(passing), services: web},
		"the other missed a removal":   {own: pool(), other: pool(passing), stale: "d2"},
		"a stale director serves":      {own: pool(failing), other: pool(passing), stale: "d2", services: web},
		"it is stale":                  {own: pool(passing), other: pool(drained), stale: "d1", outdated: "missed changes"},
		"it lacks drains":              {own: pool(passing, passing), other: pool(drained, drained), outdated: "web/10.0.0.1:80"},
		"both have the drain":          {own: pool(drained), other: pool(drained)},
		"it lacks the drained server":  {own: pool(passing), other: pool(passing, drained)},
		"the other removes a server":   {own: pool(passing), other: pool(leaving)},
		"a stale director has a drain": {own: pool(passing), other: pool(drained), stale: "d2"},
		"its proxy is dead":            {own: proxy(backup, "no tracker_fails"), other: proxy(backup, ""), services: []string{serving.OwnService}},
		"both proxies are dead":        {own: proxy(backup, "no tracker_fails"), other: proxy(backup, "no tracker_fails")},
		"its hook fails":               {own: proxy(backup, "no hook_fails"), other: proxy(backup, "")},
	} {
		cluster := serving.Cluster{"d1": c.own, "d2": c.other}
		if stale := cluster[c.stale]; stale != nil {
			keeper := map[string]*spec.Snapshot{"d1": c.other, "d2": c.own}[c.stale]
			keeper.MissedChanges = []spec.MissedChange{
				{Director: c.stale, Kind: spec.KindVirtualServer, Key: "web", ETag: stale.ETagOf(spec.KindVirtualServer, "web")},
			}
		}
		got := cluster.Shortfalls()("d1", []netip.Addr{vip})
		if !slices.Equal(slices.Sorted(maps.Keys(got.Services)), c.services) ||
			(got.Outdated == "") != (c.outdated == "") || !strings.Contains(got.Outdated, c.outdated) {
			t.Errorf("%s: %+v, want %q and %q", name, got, c.services, c.outdated)
		}
	}
}

func TestTroubledProvenAndUnchecked(t *testing.T) {
	t.Parallel()
	const active = spec.InstanceActive
	for name, c := range map[string]struct {
		director                    *spec.Snapshot
		troubled, proven, unchecked bool
	}{
		"healthy":          {director: director(active, passing), proven: true},
		"failing":          {director: director(active, failing), troubled: true},
		"below quorum":     {director: with(director(active, passing), noQuorum), troubled: true, proven: true},
		"empty":            {director: director(active)},
		"drained":          {director: director(active, drained)},
		"starting":         {director: director(active, unchecked), unchecked: true},
		"firewalled proxy": {director: proxy(active, "no "+spec.ReasonNotForwarded), troubled: true},
	} {
		index, vips := serving.IndexOf(c.director), []netip.Addr{vip}
		got := [3]bool{index.IsTroubled(vips), serving.Proven(c.director, "web"), serving.Unchecked(c.director, index.ServicesOn(vips))}
		if want := [3]bool{c.troubled, c.proven, c.unchecked}; got != want {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
