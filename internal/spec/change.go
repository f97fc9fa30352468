package spec

import (
	"errors"
	"fmt"
	"maps"
)

// Change is one object put or deleted. Key is the object's name, for a real server its
// ServerKey.String(), for the IPVS settings IPVSSettingsKey. Value is the object's spec,
// or nil for a deletion.
type Change struct {
	Kind  Kind
	Key   string
	Value any
}

var errUnknownKind = errors.New("no such kind")

// DecodeChange returns the change that puts an object, given its stored JSON.
func DecodeChange(kind Kind, key string, data []byte) (Change, error) {
	s := kind.storage()
	if s == nil {
		return Change{}, errUnknownKind
	}
	value, err := s.decode(data)
	return Change{Kind: kind, Key: key, Value: value}, err
}

// Restoring returns the change that gives an object or record the value that it has in this state, or deletes it.
func (d Desired) Restoring(kind Kind, key string) Change {
	c := Change{Kind: kind, Key: key}
	if value, exists := kind.storage().get(&d, key); exists {
		c.Value = value
	}
	return c
}

// With returns the desired state after the changes. It does not change the receiver, and shares with it all maps that
// stay the same. So a changed real server costs a copy of its virtual server's map, and not of all.
func (d Desired) With(changes ...Change) (Desired, error) {
	v := version{Desired: d, own: map[part]bool{}}
	for _, c := range changes {
		if err := v.change(c); err != nil {
			return Desired{}, fmt.Errorf("change %s %q: %w", c.Kind, c.Key, err)
		}
	}
	return v.Desired, nil
}

// Set makes a change in place. Unlike With, it copies nothing, so the state must not be shared.
func (d *Desired) Set(c Change) error {
	v := version{Desired: *d}
	err := v.change(c)
	*d = v.Desired
	return err
}

// version is a copy-on-write view of a desired state. It copies each map on the first write, so it never writes to a map
// that it shares with the original. One goroutine uses it, for one call of With or Set.
type version struct {
	Desired
	// own has the maps that are copied already. It is nil if none has to be.
	own map[part]bool
}

// part names a map: that of a kind, or the one of a virtual server within it.
type part struct {
	kind          Kind
	virtualServer string
}

func (v *version) change(c Change) error {
	s := c.Kind.storage()
	if s == nil {
		return errUnknownKind
	}
	return s.apply(v, c)
}

// writable returns a map that may be written to: a copy, unless the version has copied it before.
func writable[M ~map[K]V, K comparable, V any](v *version, m M, of part) M {
	copied := v.own == nil || v.own[of]
	if !copied {
		v.own[of] = true
	}

	switch {
	case m == nil:
		return M{}
	case copied:
		return m
	}
	return maps.Clone(m)
}

func put[V any](v *version, objects map[string]V, c Change) (map[string]V, error) {
	objects = writable(v, objects, part{kind: c.Kind})
	if c.Value == nil {
		delete(objects, c.Key)
		return objects, nil
	}

	value, err := valueOf[V](c)
	if err == nil {
		objects[c.Key] = value
	}
	return objects, err
}

func putServer[V any](v *version, servers Servers[V], c Change) (Servers[V], error) {
	key, err := ParseServerKey(c.Key)
	if err != nil {
		return servers, err
	}

	servers = writable(v, servers, part{kind: c.Kind})
	servers[key.VirtualServer] = writable(v, servers[key.VirtualServer], part{c.Kind, key.VirtualServer})
	if c.Value == nil {
		servers.Delete(key)
		if servers[key.VirtualServer] == nil {
			delete(v.own, part{c.Kind, key.VirtualServer})
		}
		return servers, nil
	}

	value, err := valueOf[V](c)
	if err == nil {
		servers.Put(key, value)
	}
	return servers, err
}

func putNested[M ~map[string]map[string]V, V any](v *version, all M, c Change, split func(string) (string, string)) (M, error) {
	scope, rest := split(c.Key)
	all = writable(v, all, part{kind: c.Kind})
	all[scope] = writable(v, all[scope], part{c.Kind, scope})

	if c.Value == nil {
		delete(all[scope], rest)
		if len(all[scope]) == 0 {
			delete(all, scope)
			delete(v.own, part{c.Kind, scope})
		}
		return all, nil
	}

	value, err := valueOf[V](c)
	if err == nil {
		all[scope][rest] = value
	}
	return all, err
}

// valueOf returns the value of a change that puts an object.
func valueOf[V any](c Change) (V, error) {
	value, ok := c.Value.(V)
	if !ok {
		return value, fmt.Errorf("the value is a %T", c.Value)
	}
	return value, nil
}
