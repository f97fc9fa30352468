package detour

import (
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// field is a part of a packet.
type field struct {
	base           expr.PayloadBase
	offset, length uint32
}

func inNetworkHeader(offset, length uint32) field {
	return field{expr.PayloadBaseNetworkHeader, offset, length}
}

func inTransportHeader(offset, length uint32) field {
	return field{expr.PayloadBaseTransportHeader, offset, length}
}

func (f field) load(register uint32) expr.Any {
	return &expr.Payload{DestRegister: register, Base: f.base, Offset: f.offset, Len: f.length}
}

func (f field) is(value ...byte) []expr.Any {
	return []expr.Any{f.load(1), &expr.Cmp{Register: 1, Data: value}}
}

func (f field) isAtMost(value byte) []expr.Any {
	return []expr.Any{f.load(1), &expr.Cmp{Op: expr.CmpOpLte, Register: 1, Data: []byte{value}}}
}

func (f field) in(set string) []expr.Any {
	return []expr.Any{f.load(1), &expr.Lookup{SourceRegister: 1, SetName: set}}
}

func (f field) between(first, last uint16) []expr.Any {
	return []expr.Any{f.load(1), &expr.Range{Register: 1, FromData: nl.BEUint16Attr(first), ToData: nl.BEUint16Attr(last)}}
}

func (f field) hasBit(bit byte) []expr.Any {
	return []expr.Any{
		f.load(1),
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{bit}, Xor: []byte{0}},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{0}},
	}
}

func (f field) becomes(value []byte) []expr.Any {
	return []expr.Any{
		&expr.Immediate{Register: 1, Data: value},
		&expr.Payload{OperationType: expr.PayloadWrite, SourceRegister: 1, Base: f.base, Offset: f.offset, Len: f.length},
	}
}

func metaIs(key expr.MetaKey, value ...byte) []expr.Any {
	return []expr.Any{&expr.Meta{Key: key, Register: 1}, &expr.Cmp{Register: 1, Data: value}}
}

// isForThisHost rules out the frames that a switch floods, such as those to a virtual MAC that it has not learned.
func isForThisHost() []expr.Any { return metaIs(expr.MetaKeyPKTTYPE, unix.PACKET_HOST) }

// addTo adds the loaded key to a set. The rule ends there if the set is full.
func addTo(set string) []expr.Any {
	return []expr.Any{&expr.Dynset{SrcRegKey: 1, SetName: set, Operation: unix.NFT_DYNSET_OP_ADD}}
}

func drop() []expr.Any { return []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}} }

func goTo(chain string) []expr.Any {
	return []expr.Any{&expr.Verdict{Kind: expr.VerdictGoto, Chain: chain}}
}
