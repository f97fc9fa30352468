package detour

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// preparation is a table that has noted the SYNs of a plan since a time, but passes nothing on yet.
type preparation struct {
	plan
	since time.Time
}

// Prepare implements Network.
func (k *Kernel) Prepare(name string, f Forwarding) {
	// Forward repeats what fails here, and reports why.
	_ = k.withInterfaces(func(host interfaces) error {
		for _, family := range families {
			t := family.table(name)
			_, forwards := k.forwarding[t]
			p, err := newPlan(family, f, host)
			if forwards || err != nil || len(p.hops) == 0 {
				continue
			}

			if k.noteSYNs(t, p, k.isLeased(t, p)) == nil {
				k.prepared[t] = preparation{p, time.Now()}
			}
		}
		return nil
	})
}

// ensureNoting returns a time since which a table has noted all SYNs.
func (k *Kernel) ensureNoting(t nft.Table, p plan, intact bool) (time.Time, error) {
	prepared := k.prepared[t]
	delete(k.prepared, t)
	if intact && p.equal(prepared.plan) {
		return prepared.since, nil
	}

	err := k.noteSYNs(t, p, intact)
	return time.Now(), err
}

func (k *Kernel) isLeased(t nft.Table, p plan) bool {
	return slices.ContainsFunc(p.leases(), func(key []byte) bool { return t.HasElement(k.netfilter, leaseSets[0], key) })
}
