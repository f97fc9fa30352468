package link

import (
	"maps"
	"slices"
	"sync"
)

// interfaceIndexes records the index that an interface had when addresses were added to it. A renamed interface keeps its
// addresses, and another one may get its name.
type interfaceIndexes struct {
	mu     sync.Mutex
	byName map[string]int // index by name
}

// set stores the index of a name. If another interface had the name before, leave removes the addresses from that one
// first.
func (n *interfaceIndexes) set(name string, index int, leave func(index int) error) error {
	n.mu.Lock()
	old, known := n.byName[name]
	n.mu.Unlock()

	if known && old != index {
		if err := leave(old); err != nil {
			return err
		}
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	n.byName[name] = index
	return nil
}

// candidates returns the indexes of all interfaces that may have addresses that were added under this name: the one
// that had the name then, and the one that has it now. now is 0 if there is none.
func (n *interfaceIndexes) candidates(name string, now int) []int {
	n.mu.Lock()
	defer n.mu.Unlock()

	both := map[int]bool{now: true, n.byName[name]: true}
	delete(both, 0)
	return slices.Sorted(maps.Keys(both))
}

// forget removes an interface that no longer exists.
func (n *interfaceIndexes) forget(name string, index int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.byName[name] == index {
		delete(n.byName, name)
	}
}
