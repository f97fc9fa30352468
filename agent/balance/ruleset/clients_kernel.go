package ruleset

import (
	"maps"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// ClientTableName is the name of the table that filters clients, in the families ip and ip6.
const ClientTableName = "lvs-clients"

func clientTableOf(f family) nft.Table { return nft.Table{Name: ClientTableName, Family: f.table} }

// readClients returns the contents of a client table. They are empty if editing cannot turn it into the wanted one.
func (k *kernel) readClients(f family, want objects) (is objects, exists bool, err error) {
	presence, err := k.Find(clientTableOf(f))
	if presence == nft.Active {
		is.chains, err = k.ReadChains(clientTableOf(f), want.chains)
	}

	if is.chains != nil {
		err = k.Do(func(c *nftables.Conn) (err error) {
			is.sets, is.members, err = readSets(c, clientTableOf(f).Ref(), want.sets)
			return err
		})
	}
	return is, presence != nft.Absent, err
}

// readSets returns all sets, and the elements of the wanted ones that packets do not fill.
func readSets(c *nftables.Conn, table *nftables.Table, want map[string]nftables.Set) (map[string]nftables.Set, map[member]bool, error) {
	all, err := c.GetSets(table)
	o := newObjects()
	for _, is := range all {
		if !is.Anonymous {
			o.sets[is.Name] = *is
		}
		if w, wanted := want[is.Name]; !wanted || w.Dynamic {
			continue
		}

		elements, err := c.GetSetElements(&nftables.Set{Table: table, Name: is.Name})
		if err != nil {
			return nil, nil, err
		}
		for _, e := range elements {
			o.members[member{is.Name, string(e.Key), jumpTarget(e.Val)}] = true
		}
	}
	return o.sets, o.members, err
}

// jumpTarget returns the chain in an encoded verdict, or "".
func jumpTarget(verdict []byte) string {
	if len(verdict) == 0 {
		return ""
	}
	attributes, _ := netlink.UnmarshalAttributes(verdict) // an invalid verdict has no chain
	for _, a := range attributes {
		if a.Type == unix.NFTA_VERDICT_CHAIN {
			return unix.ByteSliceToString(a.Data)
		}
	}
	return ""
}

// replaceClients writes a whole table in one transaction, or deletes it if there are no objects.
func (k *kernel) replaceClients(f family, o objects) error {
	if o.isEmpty() {
		return k.Delete(clientTableOf(f))
	}
	return k.Replace(clientTableOf(f), o.queue)
}

// editClients writes in one transaction, and removes in a second one. Within a single transaction, a packet that has begun
// with the old rules could miss the elements that they need.
func (k *kernel) editClients(f family, d difference) error {
	return k.Do(func(c *nftables.Conn) error {
		table := clientTableOf(f).Ref()
		if err := d.written.queue(c, table); err != nil {
			return err
		}
		if err := c.Flush(); err != nil {
			return err
		}

		keys := map[member]bool{}
		for m := range d.removed.members {
			if _, withSet := d.removed.sets[m.set]; !withSet {
				keys[member{set: m.set, key: m.key}] = true
			}
		}
		if err := queueMembers(table, keys, c.SetDeleteElements); err != nil {
			return err
		}

		for name := range d.removed.chains {
			c.FlushChain(&nftables.Chain{Table: table, Name: name})
		}
		for name := range d.removed.sets {
			c.DelSet(&nftables.Set{Table: table, Name: name})
		}
		for name := range d.removed.chains {
			c.DelChain(&nftables.Chain{Table: table, Name: name})
		}
		return c.Flush()
	})
}

// probeClients reports whether the kernel accepts some objects.
func (k *kernel) probeClients(f family, o objects) error { return k.Probe(clientTableOf(f), o.queue) }

func (o objects) queue(c *nftables.Conn, table *nftables.Table) error {
	for i, name := range slices.Sorted(maps.Keys(o.sets)) {
		s := o.sets[name]
		s.Table = table
		s.Name = name
		s.ID = uint32(i + 1)
		if err := c.AddSet(&s, nil); err != nil {
			return err
		}
	}

	o.chains.Queue(c, table)
	return queueMembers(table, o.members, c.SetAddElements)
}

func queueMembers(table *nftables.Table, members map[member]bool, operation func(*nftables.Set, []nftables.SetElement) error) error {
	bySet := map[string][]nftables.SetElement{}
	for m := range members {
		e := nftables.SetElement{Key: []byte(m.key)}
		if m.target != "" {
			e.VerdictData = &expr.Verdict{Kind: expr.VerdictJump, Chain: m.target}
		}
		bySet[m.set] = append(bySet[m.set], e)
	}

	for name, elements := range bySet {
		if err := operation(&nftables.Set{Table: table, Name: name}, elements); err != nil {
			return err
		}
	}
	return nil
}

// dropped returns the packets that the counters of a chain have seen.
func (k *kernel) dropped(f family, chain string) (packets uint64, err error) {
	err = k.Do(func(c *nftables.Conn) error {
		rules, err := c.GetRules(clientTableOf(f).Ref(), &nftables.Chain{Name: chain})
		for _, r := range rules {
			for _, e := range r.Exprs {
				if counter, ok := e.(*expr.Counter); ok {
					packets += counter.Packets
				}
			}
		}
		return err
	})
	return packets, err
}
