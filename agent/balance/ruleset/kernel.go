package ruleset

import (
	"cmp"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/google/nftables"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// TableName is the name of the agent's table in the families ip and ip6.
const TableName = "lvs-services"

const (
	// socketBuffer has room for a table of 100,000 elements, which is one transaction.
	socketBuffer = 16 << 20
	// elementsPerMessage keeps a message below the 64 KB of a netlink attribute.
	elementsPerMessage = 400
)

// kernel reads and writes the tables. Only port is safe for concurrent use.
type kernel struct {
	// namespace is a descriptor of the network namespace, or 0 for that of the process.
	namespace int
	conn      *nftables.Conn
	// port identifies our own changes in notifications.
	port atomic.Uint32
}

// do connects if necessary. After an error it disconnects, because replies may be left in the socket.
func (k *kernel) do(exchange func(*nftables.Conn) error) (err error) {
	if k.conn == nil {
		k.conn, err = nftables.New(nftables.AsLasting(), nftables.WithNetNSFd(k.namespace), nftables.WithSockOptions(k.prepare))
		if err != nil {
			return err
		}
	}

	if err = exchange(k.conn); err != nil {
		k.close()
	}
	return errnoOf(err)
}

// errnoOf omits the library's internals from an error of the kernel.
func errnoOf(err error) error {
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return errno
	}
	return err
}

// prepare sets no deadline. The library reads only replies that are already queued, and would retry an expired read forever.
func (k *kernel) prepare(socket *netlink.Conn) error {
	_, _ = socket.SetWriteBuffer(socketBuffer), socket.SetReadBuffer(socketBuffer) // the defaults suit small tables

	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) {
		own, _ := unix.Getsockname(int(fd)) // without it, our own changes cause a needless comparison
		if address, ok := own.(*unix.SockaddrNetlink); ok {
			k.port.Store(address.Pid)
		}
	})
}

func (k *kernel) close() {
	if k.conn != nil {
		_ = k.conn.CloseLasting() // nothing is buffered
		k.conn = nil
	}
}

func tableOf(f family) *nftables.Table { return &nftables.Table{Name: TableName, Family: f.table} }

// isDormant treats any flag as the dormant flag, because the agent sets none.
func isDormant(t *nftables.Table) bool { return t.Flags != 0 }

// attachedLike reports whether a chain in the kernel has the hook and priority of c, and accepts by default.
func (c chain) attachedLike(actual *nftables.Chain) bool {
	if c.hook == nil || actual.Hooknum == nil {
		return c.hook == nil && actual.Hooknum == nil
	}
	return *actual.Hooknum == *c.hook && *actual.Priority == c.priority && *actual.Policy == nftables.ChainPolicyAccept
}

// found is what the kernel has.
type found struct {
	exists bool
	// intact means that the chains and rules are those of the layout. Only then are elements read.
	intact   bool
	elements map[element]bool
}

func (k *kernel) read(f family, l layout) (is found, err error) {
	err = k.do(func(c *nftables.Conn) error {
		tables, err := c.ListTablesOfFamily(f.table)
		i := slices.IndexFunc(tables, func(t *nftables.Table) bool { return t.Name == TableName })
		is.exists = i >= 0
		if !is.exists || isDormant(tables[i]) {
			return err
		}

		is.intact, err = hasChains(c, f, l.chains(f))
		if !is.intact {
			return err
		}

		is.elements = map[element]bool{}
		for _, list := range l.lists {
			all, err := c.GetSetElements(list.declare(f, tableOf(f)))
			if err != nil {
				return err
			}
			for _, e := range all {
				is.elements[element{list, string(e.Key), string(e.KeyEnd), string(e.Val)}] = true
			}
		}
		return nil
	})
	return is, err
}

func hasChains(c *nftables.Conn, f family, want []chain) (bool, error) {
	all, err := c.ListChainsOfTableFamily(f.table)
	all = slices.DeleteFunc(all, func(is *nftables.Chain) bool { return is.Table.Name != TableName })
	if err != nil || len(all) != len(want) {
		return false, err
	}

	for _, is := range all {
		i := slices.IndexFunc(want, func(w chain) bool { return w.name == is.Name })
		if i < 0 || !want[i].attachedLike(is) {
			return false, nil
		}

		rules, err := c.GetRules(tableOf(f), is)
		if err != nil || !slices.EqualFunc(rules, want[i].rules, sameComment) {
			return false, nil //nolint:nilerr // a rule that the library cannot decode is not ours
		}
	}
	return true, nil
}

func sameComment(actual *nftables.Rule, want rule) bool {
	comment, _ := userdata.GetString(actual.UserData, userdata.TypeComment)
	return comment == want.comment
}

// replace writes a whole table in one transaction, so that no packet sees half of it.
func (k *kernel) replace(f family, l layout, elements []element) error {
	return k.do(func(c *nftables.Conn) error {
		table := c.AddTable(tableOf(f)) // deleting a missing table would fail
		c.DelTable(table)
		if len(l.lists) == 0 {
			return c.Flush()
		}

		c.AddTable(table)
		for _, list := range l.lists {
			if err := c.AddSet(list.declare(f, table), nil); err != nil {
				return err
			}
		}

		for _, one := range l.chains(f) {
			added := c.AddChain(&nftables.Chain{Table: table, Name: one.name, Type: one.kind, Hooknum: one.hook, Priority: &one.priority})
			for _, r := range one.rules {
				c.AddRule(&nftables.Rule{
					Table:    table,
					Chain:    added,
					Exprs:    r.expressions,
					UserData: userdata.AppendString(nil, userdata.TypeComment, r.comment),
				})
			}
		}

		if err := queue(f, elements, c.SetAddElements); err != nil {
			return err
		}
		return c.Flush()
	})
}

// edit removes and adds elements in one transaction.
func (k *kernel) edit(f family, removed, added []element) error {
	return k.do(func(c *nftables.Conn) error {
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
		for some := range slices.Chunk(byList[list], elementsPerMessage) {
			if err := operation(list.declare(f, tableOf(f)), some); err != nil {
				return err
			}
		}
	}
	return nil
}

// probe reports whether the kernel can have a list. The table exists only within its transaction and has no rules.
func (k *kernel) probe(f family, l list) error {
	return k.do(func(c *nftables.Conn) error {
		if _, err := c.ListTablesOfFamily(f.table); err != nil { // a kernel without nftables fails here
			return err
		}

		table := c.AddTable(&nftables.Table{Name: TableName + "-probe", Family: f.table})
		if err := c.AddSet(l.declare(f, table), nil); err != nil {
			return err
		}
		c.DelTable(table)
		return c.Flush()
	})
}
