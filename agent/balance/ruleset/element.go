package ruleset

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// role is what a list is for.
type role string

const (
	// direct has the services whose responses bypass the director.
	direct role = "direct"
	// marks maps services to firewall marks.
	marks role = "marks"
	// sources maps marks to source NAT addresses.
	sources role = "sources"
)

// list is a set or map. By default its key is an address, a protocol and one port, so that it is a hash table.
type list struct {
	role role
	// ranges is the protocol of a list whose keys are an address and a range of ports. With the protocol in such a key,
	// nft could not load its own listing.
	ranges spec.Protocol
	byMark bool
}

var (
	directMarks = list{role: direct, byMark: true}
	sourceMap   = list{role: sources, byMark: true}

	// allLists is in the order of the rules.
	allLists = []list{
		{role: direct}, {role: direct, ranges: spec.TCP}, {role: direct, ranges: spec.UDP}, {role: direct, ranges: spec.SCTP}, directMarks,
		{role: marks}, {role: marks, ranges: spec.TCP}, {role: marks, ranges: spec.UDP}, {role: marks, ranges: spec.SCTP}, sourceMap,
	}
)

func (l list) String() string {
	switch {
	case l.ranges != "":
		return string(l.role) + "_" + string(l.ranges) + "_ranges"
	case l == directMarks:
		return "direct_marks"
	}
	return string(l.role)
}

// isRequired reports whether a service fails without its elements of this list, also on a host with no firewall.
func (l list) isRequired() bool { return l.role != direct }

// declare returns the definition of a list in a table.
func (l list) declare(f family, table *nftables.Table) *nftables.Set {
	// A rule declares the list again to refer to it, so the ID is fixed.
	s := &nftables.Set{Table: table, Name: l.String(), ID: uint32(slices.Index(allLists, l) + 1)}
	switch {
	case l.byMark:
		s.KeyType, s.KeyByteOrder = nftables.TypeMark, binaryutil.NativeEndian
	case l.ranges != "":
		s.KeyType = nftables.MustConcatSetType(f.addressType, nftables.TypeInetService)
		s.Interval = true
		s.Concatenation = true
	default:
		s.KeyType = nftables.MustConcatSetType(f.addressType, nftables.TypeInetProto, nftables.TypeInetService)
	}

	switch l.role {
	case direct:
	case marks:
		s.IsMap, s.DataType = true, nftables.TypeMark
	case sources:
		s.IsMap, s.DataType = true, f.addressType
	}
	return s
}

// element is an entry of a list, in the kernel's encoding.
type element struct {
	list list
	// last is the end of a range that begins at key.
	key, last, value string
}

var protocolNumbers = map[spec.Protocol]byte{spec.TCP: unix.IPPROTO_TCP, spec.UDP: unix.IPPROTO_UDP, spec.SCTP: unix.IPPROTO_SCTP}

// portElement returns the element for some ports of a service. Each field of a key is padded to four bytes.
func portElement(r role, v *spec.VirtualServer, ports spec.PortRange, value string) element {
	address := string(v.Address.AsSlice())
	port := func(n uint16) string { return string(binary.BigEndian.AppendUint16(nil, n)) + "\x00\x00" }
	if ports.First == ports.Last {
		return element{list: list{role: r}, key: address + string([]byte{protocolNumbers[v.Protocol], 0, 0, 0}) + port(ports.First), value: value}
	}
	return element{list: list{role: r, ranges: v.Protocol}, key: address + port(ports.First), last: address + port(ports.Last), value: value}
}

func sourceElement(mark uint32, source netip.Addr) element {
	return element{list: sourceMap, key: markKey(mark), value: string(source.AsSlice())}
}

func markKey(mark uint32) string { return string(binary.NativeEndian.AppendUint32(nil, mark)) }

// markValue is big-endian, and the rule converts it. The map does not declare the byte order of its values, so nft
// would list, and save, a mark in host order with its bytes reversed.
func markValue(mark uint32) string { return string(binary.BigEndian.AppendUint32(nil, mark)) }
