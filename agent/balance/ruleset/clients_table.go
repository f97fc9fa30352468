package ruleset

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

// clientTable keeps the client table of one address family.
//
// While the table is current, an update writes only its difference from the written policy. At the start and after a failure,
// it compares the whole table instead, and a successful comparison makes the table current. Reconciler.mu guards all fields.
type clientTable struct {
	family   family
	kernel   *kernel
	counters *drift.Counters

	// written is the last policy that the kernel is known to have had, and current means that it still should have it.
	written policy
	current bool
	// compared is set by the first comparison. leftovers means that it has kept objects of the previous process, whose
	// services IPVS may still have.
	compared, leftovers bool
	// unfiltered has the virtual servers whose filters could not be written.
	unfiltered []string
	failure    drift.Failure
}

// update writes the changes since the last policy.
func (t *clientTable) update(p policy) {
	hasTable := len(t.written.filters) > 0
	needsTable := len(p.filters) > 0
	if t.current && !hasTable && !needsTable {
		return
	}

	if t.current && hasTable && needsTable {
		if err := t.edit(t.written.changesTo(p, t.family)); err == nil {
			t.written = p
			return
		}
	}

	t.compare(p)
}

// repair restores the written policy, and returns the virtual servers whose filters another program had changed.
func (t *clientTable) repair() []string {
	hasTable := len(t.written.filters) > 0 || t.leftovers
	if !t.current || !hasTable {
		return nil
	}
	return t.compare(t.written)
}

// compare reads the whole table and corrects it. It returns the virtual servers whose filters differed.
func (t *clientTable) compare(p policy) (differed []string) {
	want := p.objects(t.family)
	is, exists, err := t.kernel.readClients(t.family, want)
	if err != nil && exists { // a concurrent change can interrupt the read
		is, err = objects{}, nil
	}

	t.leftovers = false
	switch {
	case err != nil && len(p.filters)+len(t.written.filters) == 0: // a host without nftables
		err = nil
	case err != nil:
		unwritten := p.affected(t.written.changesTo(p, t.family))
		t.unfiltered = slices.Compact(slices.Sorted(slices.Values(append(t.unfiltered, unwritten...))))
	case len(p.filters) == 0:
		t.leftovers = exists && !t.compared
		if exists && t.compared {
			err = t.replace(objects{})
		}
	default:
		d := differenceOf(is, want)
		// The first comparison removes nothing, because IPVS may still have the services of the previous process.
		if !t.compared {
			t.leftovers = !d.removed.isEmpty()
			d.removed = objects{}
		}

		differed = p.affected(d)
		if is.isEmpty() || t.edit(d) != nil {
			err = t.replace(want)
			t.unfiltered = differed
		}
	}

	t.compared = true
	t.current = err == nil
	if t.current {
		t.written, t.unfiltered = p, nil
	} else {
		t.counters.Failed()
	}
	t.failure.Set(err)
	return differed
}

func (t *clientTable) edit(d difference) error {
	if d.isEmpty() {
		return nil
	}
	return t.counted(t.kernel.editClients(t.family, d))
}

func (t *clientTable) replace(o objects) error {
	return t.counted(t.kernel.replaceClients(t.family, o))
}

func (t *clientTable) counted(err error) error {
	if err == nil {
		t.counters.Wrote(1)
	}
	return err
}
