package ruleset

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

// table keeps the table of one address family.
//
// While the table is current and its layout stays the same, an update edits only the pending elements. In all other cases,
// resync compares the table and replaces it as a whole. Reconciler.mu guards all fields.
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
	// The lists of direct services matter only on a host that tracks connections.
	usesConntrack := translating || tracking
	lists := slices.DeleteFunc(slices.Clone(allLists), func(l list) bool {
		needed := l.isRequired() || usesConntrack
		return !needed || t.contents.sizes[l] == 0
	})
	return layout{lists: lists, translating: translating}
}

// isRequired reports whether services break without the table. Other failures are those of a host without nftables.
func (l layout) isRequired() bool {
	// With source NAT, IPVS keeps conntrack entries for all services, so direct services depend on their rules too.
	if l.translating {
		return len(l.lists) > 0
	}
	return slices.ContainsFunc(l.lists, list.isRequired)
}

// update writes the pending changes. Any write, or repair, also reverts drift that was left in place.
func (t *table) update(l layout, repair bool) {
	removed, added := t.takePending(l)
	if t.unsupported && !l.isRequired() {
		return
	}

	hasChanges := len(removed)+len(added) > 0
	mayRevert := repair || hasChanges
	revertsDrift := mayRevert && len(t.missing) > 0
	if t.hasLayout(l) && !revertsDrift {
		if !hasChanges {
			return
		}
		if err := t.kernel.edit(t.family, removed, added); err == nil {
			t.counters.Wrote(1)
			return
		}
	}

	t.current = false
	t.resync(l, nil)
}

// hasLayout reports whether the kernel should have a layout, unless another program has changed the table.
func (t *table) hasLayout(l layout) bool { return t.current && t.written.equal(l) }

// takePending clears the pending changes, and returns those that belong to the lists of a layout.
func (t *table) takePending(l layout) (removed, added []element) {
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
	return removed, added
}

// resync compares the whole table, and replaces it if it differs. If the difference is another program's, mayRepair
// decides.
func (t *table) resync(l layout, mayRepair func() bool) {
	unchanged := t.hasLayout(l)
	if unchanged && len(l.lists) == 0 {
		return
	}

	is, err := t.kernel.read(t.family, l)
	want := t.elementsOf(l)
	t.missing = map[element]bool{}
	for _, e := range want {
		if !is.elements[e] && e.list.isRequired() {
			t.missing[e] = true
		}
	}

	if err == nil && !is.matches(l, want) {
		if unchanged && !mayRepair() {
			return
		}
		if err = t.kernel.replace(t.family, l, want); err == nil {
			t.counters.Wrote(1)
		}
	}

	t.current = err == nil
	if t.current {
		t.written, t.missing = l, nil
	}

	t.unsupported = err != nil && !is.exists && !l.isRequired()
	if t.unsupported {
		t.written = layout{}
		t.current = true
		err = nil
	}

	t.failure.Set(err)
	if err != nil {
		t.counters.Failed()
	}
}

// elementsOf returns the desired elements that belong to the lists of a layout.
func (t *table) elementsOf(l layout) (all []element) {
	for e := range t.contents.users {
		if slices.Contains(l.lists, e.list) {
			all = append(all, e)
		}
	}
	return all
}

// matches reports whether the kernel has exactly this layout and these elements.
func (f found) matches(l layout, want []element) bool {
	if len(l.lists) == 0 {
		return !f.exists
	}

	isMissing := func(e element) bool { return !f.elements[e] }
	return f.intact && len(f.elements) == len(want) && !slices.ContainsFunc(want, isMissing)
}
