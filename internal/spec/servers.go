package spec

import (
	"iter"
	"maps"
	"net/netip"
	"slices"
)

// Servers has a value for each real server, by virtual server and then by address. So the values of one virtual server are
// found without scanning the others, and two states share the maps of virtual servers that do not differ. A virtual server
// without real servers has no entry.
type Servers[V any] map[string]map[netip.AddrPort]V

// Get returns a real server's value.
func (s Servers[V]) Get(key ServerKey) (v V, ok bool) {
	v, ok = s[key.VirtualServer][key.Address]
	return v, ok
}

// Put sets a real server's value. The receiver is not nil.
func (s Servers[V]) Put(key ServerKey, v V) {
	if s[key.VirtualServer] == nil {
		s[key.VirtualServer] = map[netip.AddrPort]V{}
	}
	s[key.VirtualServer][key.Address] = v
}

// Delete removes a real server's value, if it exists.
func (s Servers[V]) Delete(key ServerKey) {
	delete(s[key.VirtualServer], key.Address)
	if len(s[key.VirtualServer]) == 0 {
		delete(s, key.VirtualServer)
	}
}

// Count returns how many real servers there are.
func (s Servers[V]) Count() (n int) {
	for _, servers := range s {
		n += len(servers)
	}
	return n
}

// All iterates over the values in no particular order.
func (s Servers[V]) All() iter.Seq2[ServerKey, V] {
	return func(yield func(ServerKey, V) bool) {
		for name, servers := range s {
			for address, v := range servers {
				if !yield(ServerKey{VirtualServer: name, Address: address}, v) {
					return
				}
			}
		}
	}
}

// Clone returns a copy that may be written to.
func (s Servers[V]) Clone() Servers[V] {
	c := make(Servers[V], len(s))
	for name, servers := range s {
		c[name] = maps.Clone(servers)
	}
	return c
}

// keys returns the real servers in order.
func (s Servers[V]) keys() []ServerKey {
	keys := make([]ServerKey, 0, s.Count())
	for key := range s.All() {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, ServerKey.Compare)
	return keys
}
