package readiness

import (
	"maps"
	"slices"
	"sync"
)

// news is what has changed since a loop last looked. The zero value is empty.
type news struct {
	mu       sync.Mutex
	services map[string]bool
	// isGeneral means that something other than those has.
	isGeneral bool
}

// add records some virtual servers or, without names, anything else.
func (n *news) add(services []string) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.isGeneral = n.isGeneral || len(services) == 0
	if n.services == nil {
		n.services = map[string]bool{}
	}
	for _, name := range services {
		n.services[name] = true
	}
}

func (n *news) take() (services []string, isGeneral bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	services, isGeneral = slices.Sorted(maps.Keys(n.services)), n.isGeneral
	n.services, n.isGeneral = nil, false
	return services, isGeneral
}
