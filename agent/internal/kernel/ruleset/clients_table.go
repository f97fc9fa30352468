package ruleset

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
)

// clientTable keeps the client table of one address family.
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
	if t.current && len(p.filters)+len(t.written.filters) == 0 {
		return
	}
	if t.current && len(p.filters) > 0 && len(t.written.filters) > 0 && t.edit(t.written.changesTo(p, t.family)) == nil {
		t.written = p
		return
	}
	t.compare(p)
}

// repair restores the written policy, and returns the virtual servers whose filters another program had changed.
func (t *clientTable) repair() []string {
	if !t.current || len(t.written.filters) == 0 && !t.leftovers {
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
		t.unfiltered = slices.Compact(slices.Sorted(slices.Values(append(t.unfiltered, p.affected(t.written.changesTo(p, t.family))...))))
	case len(p.filters) == 0:
		if t.leftovers = exists && !t.compared; exists && t.compared {
			err = t.replace(objects{})
		}
	default:
		d := differenceOf(is, want)
		if !t.compared {
			t.leftovers, d.removed = !d.removed.isEmpty(), objects{}
		}
		if differed = p.affected(d); is.isEmpty() || t.edit(d) != nil {
			err, t.unfiltered = t.replace(want), differed
		}
	}
	if t.compared, t.current = true, err == nil; t.current {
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
