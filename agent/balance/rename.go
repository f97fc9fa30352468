package balance

import (
	"maps"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// applyRenames moves the state of renamed virtual servers in the scope to their new names, so that their servers keep their
// health and slow starts, and no event is published. The caller has begun the pass.
func (b *Balancer) applyRenames(s scope, desired spec.Desired) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for name := range within(s, desired.VirtualServers) {
		former := b.formerName(name)
		if former == "" {
			continue
		}

		key := b.observed.keys[former]
		b.observed.keys[name], b.observed.names[key] = key, name
		delete(b.observed.keys, former)
		b.observed.states.rename(former, name)

		b.observed.degraded = maps.Clone(b.observed.degraded) // readers share it
		moveKey(b.observed.degraded, former, name)

		moveKey(b.announced.services, former, name)
		moveKey(b.announced.servers, former, name)
		moveKey(b.announced.pauses, former, name)
		moveKey(b.announced.drains, former, name)
	}
}

// formerName returns the name that a renamed virtual server had in the last pass, or "". The caller holds mu.
func (b *Balancer) formerName(name string) string {
	if _, known := b.observed.keys[name]; known || b.desired == nil {
		return ""
	}

	former := b.desired.RenamedFrom(spec.KindVirtualServer, name)
	if _, known := b.observed.keys[former]; !known {
		return ""
	}
	return former
}

// rename moves the states of a virtual server to its new name.
func (s states) rename(former, name string) {
	moveKey(s.servers, former, name)
	moveKey(s.services, former, name)
	moveKey(s.drains, former, name)
	moveKey(s.slowStarts, former, name)
}

func moveKey[M ~map[string]V, V any](m M, from, to string) {
	if v, ok := m[from]; ok {
		delete(m, from)
		m[to] = v
	}
}
