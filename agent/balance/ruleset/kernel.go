package ruleset

import (
	"cmp"

	"github.com/google/nftables"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// TableName is the name of the agent's table in the families ip and ip6.
const TableName = "lvs-services"

// kernel reads and writes the tables.
type kernel struct{ nft.Conn }

func tableOf(f family) nft.Table { return nft.Table{Name: TableName, Family: f.table} }

// found is what the kernel has.
type found struct {
	exists bool
	// intact means that the chains and rules are those of the layout. Only then are elements read.
	intact   bool
	elements map[element]bool
}

func (k *kernel) read(f family, l layout) (is found, err error) {
	presence, err := k.Find(tableOf(f))
	is.exists = presence != nft.Absent
	if presence == nft.Active {
		is.intact, err = k.HasChains(tableOf(f), l.chains(f))
	}
	if !is.intact {
		return is, err
	}

	is.elements = map[element]bool{}
	return is, k.Do(func(c *nftables.Conn) error {
		for _, list := range l.lists {
			all, err := c.GetSetElements(list.declare(f, tableOf(f).Ref()))
			if err != nil {
				return err
			}
			for _, e := range all {
				is.elements[element{list, string(e.Key), string(e.KeyEnd), string(e.Val)}] = true
			}
		}
		return nil
	})
}

// replace writes a whole table, or deletes it if there are no lists.
func (k *kernel) replace(f family, l layout, elements []element) error {
	if len(l.lists) == 0 {
		return k.Delete(tableOf(f))
	}

	return k.Replace(tableOf(f), func(c *nftables.Conn, table *nftables.Table) error {
		for _, list := range l.lists {
			if err := c.AddSet(list.declare(f, table), nil); err != nil {
				return err
			}
		}
		l.chains(f).Queue(c, table)
		return queue(f, elements, c.SetAddElements)
	})
}

// edit removes and adds elements in one transaction.
func (k *kernel) edit(f family, removed, added []element) error {
	return k.Do(func(c *nftables.Conn) error {
		for i := range removed {
			removed[i].value = ""
		}
		if err := cmp.Or(queue(f, removed, c.SetDeleteElements), queue(f, added, c.SetAddElements)); err != nil {
			return err
		}
		return c.Flush()
	})
}

func queue(f family, elements []element, operation func(*nftables.Set, []nftables.SetElement) error) error {
	byList := map[list][]nftables.SetElement{}
	for _, e := range elements {
		byList[e.list] = append(byList[e.list], nftables.SetElement{Key: []byte(e.key), KeyEnd: []byte(e.last), Val: []byte(e.value)})
	}

	for _, list := range allLists {
		if err := operation(list.declare(f, tableOf(f).Ref()), byList[list]); err != nil {
			return err
		}
	}
	return nil
}

// probe reports whether the kernel can have a list.
func (k *kernel) probe(f family, l list) error {
	return k.Probe(tableOf(f), func(c *nftables.Conn, table *nftables.Table) error { return c.AddSet(l.declare(f, table), nil) })
}
