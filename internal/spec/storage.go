package spec

import (
	"maps"
	"slices"
)

// storage accesses the field of Desired that holds one kind. Keys and values are those of Change.
type storage interface {
	get(d *Desired, key string) (value any, ok bool)
	apply(v *version, c Change) error
	// clone replaces the field with a writable copy.
	clone(d *Desired)
	decode(data []byte) (value any, err error)
}

// objectStorage is the storage of API objects, which can also be listed.
type objectStorage interface {
	storage
	keys(d *Desired) []string
	count(d *Desired) int
}

// byName stores a kind in a map.
type byName[V any] func(*Desired) *map[string]V

func (field byName[V]) get(d *Desired, key string) (any, bool) {
	v, ok := (*field(d))[key]
	return v, ok
}

func (field byName[V]) apply(v *version, c Change) (err error) {
	objects := field(&v.Desired)
	*objects, err = put(v, *objects, c)
	return err
}

func (field byName[V]) keys(d *Desired) []string  { return slices.Collect(maps.Keys(*field(d))) }
func (field byName[V]) count(d *Desired) int      { return len(*field(d)) }
func (field byName[V]) clone(d *Desired)          { *field(d) = cloneMap(*field(d)) }
func (byName[V]) decode(data []byte) (any, error) { return decodeAs[V](data) }

// byServer stores a kind whose key is a ServerKey.
type byServer[V any] func(*Desired) *Servers[V]

func (field byServer[V]) get(d *Desired, key string) (any, bool) {
	return field(d).Get(serverKeyOrZero(key))
}

func (field byServer[V]) apply(v *version, c Change) (err error) {
	servers := field(&v.Desired)
	*servers, err = putServer(v, *servers, c)
	return err
}

func (field byServer[V]) keys(d *Desired) (keys []string) {
	for key := range field(d).All() {
		keys = append(keys, key.String())
	}
	return keys
}

func (field byServer[V]) count(d *Desired) int      { return field(d).Count() }
func (field byServer[V]) clone(d *Desired)          { *field(d) = field(d).Clone() }
func (byServer[V]) decode(data []byte) (any, error) { return decodeAs[V](data) }

// byScope stores records in a map of maps. split divides a key into the outer and the inner one.
type byScope[M ~map[string]map[string]V, V any] struct {
	field func(*Desired) *M
	split func(key string) (scope, rest string)
}

func (s byScope[M, V]) get(d *Desired, key string) (any, bool) {
	scope, rest := s.split(key)
	v, ok := (*s.field(d))[scope][rest]
	return v, ok
}

func (s byScope[M, V]) apply(v *version, c Change) (err error) {
	records := s.field(&v.Desired)
	*records, err = putNested(v, *records, c, s.split)
	return err
}

func (s byScope[M, V]) clone(d *Desired)              { *s.field(d) = cloneNested(*s.field(d)) }
func (byScope[M, V]) decode(data []byte) (any, error) { return decodeAs[V](data) }

// singleton stores a kind that has at most one object.
type singleton[V any] struct {
	field func(*Desired) **V
	key   string
}

func (s singleton[V]) get(d *Desired, _ string) (any, bool) { return dereference(*s.field(d)) }

func (s singleton[V]) apply(v *version, c Change) error {
	if c.Value == nil {
		*s.field(&v.Desired) = nil
		return nil
	}
	value, err := valueOf[V](c)
	*s.field(&v.Desired) = &value
	return err
}

func (s singleton[V]) keys(d *Desired) []string {
	if *s.field(d) == nil {
		return nil
	}
	return []string{s.key}
}

func (s singleton[V]) count(d *Desired) int          { return len(s.keys(d)) }
func (singleton[V]) clone(*Desired)                  {} // the object is replaced, never modified
func (singleton[V]) decode(data []byte) (any, error) { return decodeAs[V](data) }

func decodeAs[V any](data []byte) (v V, err error) {
	err = Decode(data, &v)
	return v, err
}

func dereference[V any](p *V) (v V, ok bool) {
	if p == nil {
		return v, false
	}
	return *p, true
}

func cloneMap[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

func cloneNested[M ~map[string]map[string]V, V any](m M) M {
	clone := make(M, len(m))
	for key, inner := range m {
		clone[key] = maps.Clone(inner)
	}
	return clone
}
