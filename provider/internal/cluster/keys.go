package cluster

import (
	"cmp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ObjectID identifies an object on a director.
type ObjectID struct {
	Kind spec.Kind
	Key  string
}

// JoinKey returns the key of a real server, or only the name if rest is empty.
func JoinKey(service, rest string) string {
	if rest == "" {
		return service
	}
	return service + "/" + rest
}

// NameIn returns the name in a key: that of the virtual server for web/192.0.2.21:80.
func NameIn(key string) string {
	name, _, _ := strings.Cut(key, "/")
	return name
}

// KeyOf returns the key under which the director has an object at present.
func (d *Director) KeyOf(id ObjectID) string {
	d.mu.Lock()
	defer d.mu.Unlock()

	key := d.names[id]
	if id.Kind == spec.KindRealServer || id.Kind == spec.KindRealServerGroup {
		// Its virtual server may have been renamed since.
		if name, renamed := d.names[ObjectID{spec.KindVirtualServer, NameIn(id.Key)}]; renamed && name == "" {
			return id.Key
		}
	}
	return cmp.Or(key, id.Key)
}

// SetKey records that the director still has an object under another key.
func (d *Director) SetKey(id ObjectID, key string) {
	d.mu.Lock()
	defer d.mu.Unlock()

	// After the rename, the old key can only come from a stale snapshot.
	if was, known := d.names[id]; known && was == "" {
		return
	}
	if key != id.Key {
		d.names[id] = key
	}
}

// Renamed records that the director has renamed an object.
func (d *Director) Renamed(id ObjectID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.names[id] = ""
}
