package balance

import (
	"iter"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// scope is a set of virtual servers, whether they are desired or not: those of these names, or all.
type scope struct {
	all   bool
	names map[string]bool
}

func named(names ...string) scope {
	s := scope{names: make(map[string]bool, len(names))}
	for _, name := range names {
		s.names[name] = true
	}
	return s
}

// namedOrAll returns the scope of all virtual servers if there are no names.
func namedOrAll(names []string) scope {
	if len(names) == 0 {
		return scope{all: true}
	}
	return named(names...)
}

func (s scope) has(name string) bool { return s.all || s.names[name] }

// sorted returns the names of a scope that is not all, in order.
func (s scope) sorted() []string { return slices.Sorted(maps.Keys(s.names)) }

func (s *scope) add(other scope) {
	if s.all || other.all {
		*s = scope{all: true}
		return
	}
	if s.names == nil {
		s.names = make(map[string]bool, len(other.names))
	}
	maps.Copy(s.names, other.names)
}

// partOf returns the part of the desired state that covers the virtual servers in the scope.
func (s scope) partOf(d spec.Desired) spec.Desired {
	if s.all {
		return d
	}
	return d.Of(s.sorted()...)
}

// within iterates over the entries of a map whose keys are names in the scope, in no order. Entries may be deleted
// meanwhile.
func within[M ~map[string]V, V any](s scope, m M) iter.Seq2[string, V] {
	if s.all {
		return maps.All(m)
	}
	return func(yield func(string, V) bool) {
		for name := range s.names {
			if v, ok := m[name]; ok && !yield(name, v) {
				return
			}
		}
	}
}
