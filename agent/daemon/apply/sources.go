package apply

import (
	"maps"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file tells connection sync which connections have conntrack entries that the other directors need too.

// natSources finds the sources of the connections to nat servers.
type natSources struct {
	services map[string]spec.VirtualServer
	// tracksAll means that the connections without source NAT have entries too.
	tracksAll bool
	index     func() connsync.Sources
}

// setSources updates the sources. Their index is built when the next sync message needs it. The caller holds passing.
func (a *Applier) setSources(d spec.Desired, changed ...string) {
	before, tracksAll := a.sources.Load(), a.tracksConnections()
	if !a.sys.Rules.Translates() && !tracksAll {
		a.sources.Store(nil)
		return
	}

	a.sources.Store(&natSources{d.VirtualServers, tracksAll, sync.OnceValue(func() connsync.Sources {
		return connsync.SourcesOf(d, tracksAll)
	})})

	if len(changed) == 0 {
		changed = slices.Collect(maps.Keys(d.VirtualServers))
	}
	gainsSource := func(name string) bool { return hasNewSource(before.services[name], d.VirtualServers[name]) }
	if before == nil || tracksAll && !before.tracksAll || slices.ContainsFunc(changed, gainsSource) {
		a.sys.Learner.Refetch()
	}
}

func (a *Applier) tracksConnections() bool {
	return len(a.Running().VirtualServers) > 0 && a.sys.Settings.KeepsConntrack()
}

// followConntrack updates the sources if anybody has turned conntrack on or off.
func (a *Applier) followConntrack() {
	a.passing.Lock()
	defer a.passing.Unlock()

	sources := a.sources.Load()
	if trackedAll := sources != nil && sources.tracksAll; trackedAll != a.tracksConnections() {
		a.setSources(a.Running())
	}
}

// hasNewSource reports whether a virtual server applies source NAT with another address, or to other connections, than before.
func hasNewSource(was, is spec.VirtualServer) bool {
	if is.SourceNAT == nil {
		return false
	}

	return was.SourceAddress() != is.SourceAddress() ||
		was.Endpoint() != is.Endpoint() ||
		!slices.Equal(was.Ports(), is.Ports())
}

// Sources returns the running sources, or nil.
func (a *Applier) Sources() connsync.Sources {
	if sources := a.sources.Load(); sources != nil {
		return sources.index()
	}
	return nil
}
