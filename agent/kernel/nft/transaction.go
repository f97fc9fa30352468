package nft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// elementsPerMessage keeps a list of elements within the 64 KB of a netlink attribute.
const elementsPerMessage = 512

// message is a request about a table. The first attribute of every kind is the table's name, which encode adds.
type message struct {
	kind, flags uint16
	attributes  []*nl.RtAttr
}

func (t Table) encode(r *nlbatch.Request, m message) {
	r.Add(unix.NFNL_SUBSYS_NFTABLES<<8|m.kind, m.flags, func(b []byte) []byte {
		b = append(b, byte(t.Family), unix.NFNETLINK_V0, 0, 0)
		b = append(b, text(unix.NFTA_TABLE_NAME, t.Name).Serialize()...)
		for _, a := range m.attributes {
			b = append(b, a.Serialize()...)
		}
		return b
	})
}

// Exists is false if the kernel cannot be queried. The write that follows then reports why.
func (t Table) Exists(conn *nlbatch.Conn) bool { return t.has(conn, unix.NFT_MSG_GETTABLE) }

// HasElement is Exists for an element of a set.
func (t Table) HasElement(conn *nlbatch.Conn, set string, key []byte) bool {
	return t.has(conn, unix.NFT_MSG_GETSETELEM, elementList(set, [][]byte{key})...)
}

// HasChain is Exists for a chain.
func (t Table) HasChain(conn *nlbatch.Conn, chain string) bool {
	return t.has(conn, unix.NFT_MSG_GETCHAIN, text(unix.NFTA_CHAIN_NAME, chain))
}

func (t Table) has(conn *nlbatch.Conn, kind uint16, attributes ...*nl.RtAttr) bool {
	r := conn.NewRequest()
	t.encode(r, message{kind: kind, attributes: attributes})
	return conn.Exchange(context.Background(), r, firstReply) == nil
}

// Remove deletes the table if it exists.
func (t Table) Remove(conn *nlbatch.Conn) error {
	if !t.Exists(conn) {
		return nil
	}

	tx := Transaction{Table: t}
	tx.DeleteTable()
	return tx.Commit(conn)
}

func firstReply(r nlbatch.Reply) (last bool, _ error) { return true, r.Err() }

// Transaction changes one table atomically. Package nftables only encodes its expressions: that package has no fwd
// statement, and its batches accept no other encoding.
type Transaction struct {
	Table
	messages []message
	err      error
}

func (tx *Transaction) add(kind, flags uint16, attributes ...*nl.RtAttr) {
	tx.messages = append(tx.messages, message{kind, flags, attributes})
}

// Commit sends the transaction, which must not be empty.
func (tx *Transaction) Commit(conn *nlbatch.Conn) error {
	if tx.err != nil {
		return tx.err
	}

	// The kernel reports failures unasked and in order, so the first reply is the result.
	tx.messages[len(tx.messages)-1].flags |= unix.NLM_F_ACK

	subsystem := func(b []byte) []byte {
		return append(b, unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES)
	}
	r := conn.NewRequest()
	r.Add(unix.NFNL_MSG_BATCH_BEGIN, 0, subsystem)
	for _, m := range tx.messages {
		tx.encode(r, m)
	}
	r.Add(unix.NFNL_MSG_BATCH_END, 0, subsystem)

	if err := conn.Exchange(context.Background(), r, firstReply); err != nil {
		return fmt.Errorf("write the nftables table %s: %w", tx.Name, err)
	}
	return nil
}

// AddTable creates the table unless it exists.
func (tx *Transaction) AddTable() { tx.add(unix.NFT_MSG_NEWTABLE, unix.NLM_F_CREATE) }

// DeleteTable fails the transaction unless the table exists.
func (tx *Transaction) DeleteTable() { tx.add(unix.NFT_MSG_DELTABLE, 0) }

// EmptyChain creates a chain, or removes its rules.
func (tx *Transaction) EmptyChain(name string, hook ...*nl.RtAttr) {
	tx.add(unix.NFT_MSG_NEWCHAIN, unix.NLM_F_CREATE, append(hook, text(unix.NFTA_CHAIN_NAME, name))...)
	tx.add(unix.NFT_MSG_DELRULE, 0, text(unix.NFTA_RULE_CHAIN, name))
}

// HookAt returns the attribute that makes a chain a base chain.
func HookAt(hook, priority uint32, device ...*nl.RtAttr) *nl.RtAttr {
	return nested(unix.NFTA_CHAIN_HOOK, append(device, number(unix.NFTA_HOOK_HOOKNUM, hook), number(unix.NFTA_HOOK_PRIORITY, priority))...)
}

// Ingress is HookAt for the packets that arrive on a device.
func Ingress(device string, priority uint32) *nl.RtAttr {
	return HookAt(unix.NF_NETDEV_INGRESS, priority, text(unix.NFTA_HOOK_DEV, device))
}

// Forward returns a fwd statement to the device in register 1, and the next hop of a netfilter family in register 2.
func Forward(family uint32) *nl.RtAttr {
	const addressAttribute, familyAttribute = 2, 3 // NFTA_FWD_SREG_ADDR and NFTA_FWD_NFPROTO

	return nested(unix.NFTA_LIST_ELEM, text(unix.NFTA_EXPR_NAME, "fwd"),
		nested(unix.NFTA_EXPR_DATA, number(unix.NFTA_FWD_SREG_DEV, 1), number(addressAttribute, 2), number(familyAttribute, family)))
}

// AddRule appends a rule. Expressions that package nftables lacks come last.
func (tx *Transaction) AddRule(chain string, expressions []expr.Any, last ...*nl.RtAttr) {
	var encoded []*nl.RtAttr
	for _, e := range expressions {
		data, err := expr.Marshal(byte(tx.Family), e)
		tx.err = errors.Join(tx.err, err)
		encoded = append(encoded, nl.NewRtAttr(unix.NLA_F_NESTED|unix.NFTA_LIST_ELEM, data))
	}

	tx.add(unix.NFT_MSG_NEWRULE, unix.NLM_F_CREATE|unix.NLM_F_APPEND,
		text(unix.NFTA_RULE_CHAIN, chain), nested(unix.NFTA_RULE_EXPRESSIONS, append(encoded, last...)...))
}

// AddDynamicSet creates a set to which rules add.
func (tx *Transaction) AddDynamicSet(name string, key nftables.SetDatatype, size uint32) {
	tx.addSet(name, key, unix.NFT_SET_EVAL, nested(unix.NFTA_SET_DESC, number(unix.NFTA_SET_DESC_SIZE, size)))
}

// AddExpiringSet creates a set whose elements expire.
func (tx *Transaction) AddExpiringSet(name string, key nftables.SetDatatype, timeout time.Duration) {
	tx.addSet(name, key, unix.NFT_SET_TIMEOUT, nl.NewRtAttr(unix.NFTA_SET_TIMEOUT, nl.BEUint64Attr(uint64(timeout.Milliseconds()))))
}

func (tx *Transaction) addSet(name string, key nftables.SetDatatype, flags uint32, limit *nl.RtAttr) {
	tx.add(unix.NFT_MSG_NEWSET, unix.NLM_F_CREATE,
		text(unix.NFTA_SET_NAME, name), number(unix.NFTA_SET_ID, uint32(len(tx.messages))), number(unix.NFTA_SET_FLAGS, flags),
		number(unix.NFTA_SET_KEY_TYPE, key.GetNFTMagic()), number(unix.NFTA_SET_KEY_LEN, key.Bytes), limit)
}

// EmptySet removes all elements.
func (tx *Transaction) EmptySet(set string) {
	tx.add(unix.NFT_MSG_DELSETELEM, 0, text(unix.NFTA_SET_ELEM_LIST_SET, set))
}

// AddElements adds the elements that are missing.
func (tx *Transaction) AddElements(set string, keys [][]byte) {
	for chunk := range slices.Chunk(keys, elementsPerMessage) {
		tx.add(unix.NFT_MSG_NEWSETELEM, unix.NLM_F_CREATE, elementList(set, chunk)...)
	}
}

// RenewElements restarts the timeouts of elements. The transaction fails if one has expired.
func (tx *Transaction) RenewElements(set string, keys [][]byte) {
	tx.DeleteElements(set, keys)
	tx.AddElements(set, keys)
}

// DeleteElements fails the transaction if one is missing.
func (tx *Transaction) DeleteElements(set string, keys [][]byte) {
	for chunk := range slices.Chunk(keys, elementsPerMessage) {
		tx.add(unix.NFT_MSG_DELSETELEM, 0, elementList(set, chunk)...)
	}
}

func elementList(set string, keys [][]byte) []*nl.RtAttr {
	list := nested(unix.NFTA_SET_ELEM_LIST_ELEMENTS)
	for _, key := range keys {
		list.AddChild(nested(unix.NFTA_LIST_ELEM, nested(unix.NFTA_SET_ELEM_KEY, nl.NewRtAttr(unix.NFTA_DATA_VALUE, key))))
	}
	return []*nl.RtAttr{text(unix.NFTA_SET_ELEM_LIST_SET, set), list}
}

func text(kind int, s string) *nl.RtAttr { return nl.NewRtAttr(kind, nl.ZeroTerminated(s)) }

func number(kind int, n uint32) *nl.RtAttr { return nl.NewRtAttr(kind, nl.BEUint32Attr(n)) }

func nested(kind int, children ...*nl.RtAttr) *nl.RtAttr {
	a := nl.NewRtAttr(unix.NLA_F_NESTED|kind, nil)
	for _, child := range children {
		a.AddChild(child)
	}
	return a
}
