package ruleset

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
)

// table keeps the table of one address family.
type table struct {
	family   family
	contents *contents
	kernel   *kernel
	counters *drift.Counters

	// written is the layout that the kernel has, if current is set.
	written layout
	current bool
	// unsupported means that a table with only optional rules could not be written. The next resync tries again.
	unsupported bool
	// missing has the required elements that the kernel lacks.
	missing map[element]bool
	failure drift.Failure
}

func (t *table) layoutFor(translating, tracking bool) layout {
	return layout{translating: translating, lists: slices.DeleteFunc(slices.Clone(allLists), func(l list) bool {
		return t.contents.sizes[l] == 0 || !l.isRequired() && !translating && !tracking
	})}
}

// isRequired reports whether services break without the table. Other failures are those of a host without nftables.
func (l layout) isRequired() bool {
	return slices.ContainsFunc(l.lists, list.isRequired) || l.translating && len(l.lists) > 0
}

// update writes the pending changes. Any write, or repair, also reverts drift that was left in place.
func (t *table) update(l layout, repair bool) {
	var removed, added []element
	for e, adds := range t.contents.pending {
		switch {
		case !slices.Contains(l.lists, e.list):
		case adds:
			added = append(added, e)
		default:
			removed = append(removed, e)
		}
	}
	t.contents.pending = map[element]bool{}
	switch {
	case t.unsupported && !l.isRequired():
	case !t.current || !t.written.equal(l) || len(t.missing) > 0 && (repair || len(removed)+len(added) > 0):
		t.current = false
		t.resync(l, nil)
	case len(removed)+len(added) == 0:
	case t.kernel.edit(t.family, removed, added) == nil:
		t.counters.Wrote(1)
	default:
		t.current = false
		t.resync(l, nil)
	}
}

// resync compares the whole table, and replaces it if it differs. If the difference is another program's, mayRepair
// decides.
func (t *table) resync(l layout, mayRepair func() bool) {
	unchanged := t.current && t.written.equal(l)
	if unchanged && len(l.lists) == 0 {
		return
	}
	is, err := t.kernel.read(t.family, l)
	var want []element
	equal := err == nil && is.intact == (len(l.lists) > 0) && is.exists == is.intact
	t.missing = map[element]bool{}
	for e := range t.contents.users {
		if !slices.Contains(l.lists, e.list) {
			continue
		}
		want, equal = append(want, e), equal && is.elements[e]
		if !is.elements[e] && e.list.isRequired() {
			t.missing[e] = true
		}
	}
	if equal = equal && len(want) == len(is.elements); err == nil && !equal {
		if unchanged && !mayRepair() {
			return
		}
		if err = t.kernel.replace(t.family, l, want); err == nil {
			t.counters.Wrote(1)
		}
	}
	if t.current = err == nil; t.current {
		t.written, t.missing = l, nil
	}
	if t.unsupported = err != nil && !is.exists && !l.isRequired(); t.unsupported {
		t.written, t.current, err = layout{}, true, nil
	}
	if t.failure.Set(err); err != nil {
		t.counters.Failed()
	}
}
