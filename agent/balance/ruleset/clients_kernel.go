package ruleset

import (
	"maps"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// ClientTableName is the name of the table that filters clients, in the families ip and ip6.
const ClientTableName = "lvs-clients"

func clientTableOf(f family) *nftables.Table {
	return &nftables.Table{Name: ClientTableName, Family: f.table}
}

// readClients returns the contents of a client table. They are empty if editing cannot turn it into the wanted one.
func (k *kernel) readClients(f family, want objects) (is objects, exists bool, err error) {
	err = k.do(func(c *nftables.Conn) error {
		tables, err := c.ListTablesOfFamily(f.table)
		i := slices.IndexFunc(tables, func(t *nftables.Table) bool { return t.Name == ClientTableName })
		exists = i >= 0
		if !exists || isDormant(tables[i]) {
			return err
		}

		is.chains, err = readChains(c, tables[i], want.chains)
		if is.chains == nil {
			return err
		}
		is.sets, is.members, err = readSets(c, tables[i], want.sets)
		return err
	})
	return is, exists, err
}

// readChains returns the chains with the comments of their rules, or nil if a hook or policy is not the wanted one.
func readChains(c *nftables.Conn, table *nftables.Table, want map[string]chain) (map[string]chain, error) {
	all, err := c.ListChainsOfTableFamily(table.Family)
	if err != nil {
		return nil, err
	}

	o := newObjects()
	for _, is := range all {
		if is.Table.Name != table.Name {
			continue
		}
		if !want[is.Name].attachedLike(is) {
			return nil, nil
		}

		o.chains[is.Name] = chain{}
		rules, _ := c.GetRules(table, is) // a chain that the library cannot decode is rewritten
		for _, r := range rules {
			comment, _ := userdata.GetString(r.UserData, userdata.TypeComment)
			o.addRule(is.Name, comment)
		}
	}
	return o.chains, nil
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
	return k.do(func(c *nftables.Conn) error {
		table := c.AddTable(clientTableOf(f)) // deleting a missing table would fail
		c.DelTable(table)
		if !o.isEmpty() {
			if err := queueObjects(c, c.AddTable(table), o); err != nil {
				return err
			}
		}
		return c.Flush()
	})
}

// editClients writes in one transaction, and removes in a second one. Within a single transaction, a packet that has begun
// with the old rules could miss the elements that they need.
func (k *kernel) editClients(f family, d difference) error {
	return k.do(func(c *nftables.Conn) error {
		table := clientTableOf(f)
		if err := queueObjects(c, table, d.written); err != nil {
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

// probeClients reports whether the kernel accepts some objects. Their table exists only within its transaction.
func (k *kernel) probeClients(f family, o objects) error {
	return k.do(func(c *nftables.Conn) error {
		if _, err := c.ListTablesOfFamily(f.table); err != nil { // a kernel without nftables fails here
			return err
		}

		table := c.AddTable(&nftables.Table{Name: ClientTableName + "-probe", Family: f.table})
		if err := queueObjects(c, table, o); err != nil {
			return err
		}
		c.DelTable(table)
		return c.Flush()
	})
}

func queueObjects(c *nftables.Conn, table *nftables.Table, o objects) error {
	for i, name := range slices.Sorted(maps.Keys(o.sets)) {
		s := o.sets[name]
		s.Table = table
		s.Name = name
		s.ID = uint32(i + 1)
		if err := c.AddSet(&s, nil); err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(o.chains)) {
		one := o.chains[name]
		c.FlushChain(c.AddChain(&nftables.Chain{Table: table, Name: name, Type: one.kind, Hooknum: one.hook, Priority: &one.priority}))
	}
	for name, one := range o.chains {
		for _, r := range one.rules {
			c.AddRule(&nftables.Rule{
				Table:    table,
				Chain:    &nftables.Chain{Name: name},
				Exprs:    r.expressions,
				UserData: userdata.AppendString(nil, userdata.TypeComment, r.comment),
			})
		}
	}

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
		for some := range slices.Chunk(elements, elementsPerMessage) {
			if err := operation(&nftables.Set{Table: table, Name: name}, some); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropped returns the packets that the counters of a chain have seen.
func (k *kernel) dropped(f family, chain string) (packets uint64, err error) {
	err = k.do(func(c *nftables.Conn) error {
		rules, err := c.GetRules(clientTableOf(f), &nftables.Chain{Name: chain})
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
