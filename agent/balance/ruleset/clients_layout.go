package ruleset

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file translates a policy into chains and sets. docs/decisions/allowed-clients.md explains them.

const (
	// RateTableSize is how many clients of one service have a rate limit at a time. Further clients are not limited.
	RateTableSize = 1 << 16
	// flowTimeout is the pause after which a UDP flow counts as new.
	flowTimeout = 30 * time.Second
)

// Names in the client table, and suffixes of the chains whose only rule counts and drops.
const (
	dispatchChain = "dispatch"
	markMap       = "marks"
	portMap       = "ports"
	proberSet     = "probers"
	deniedSuffix  = "-denied"
	limitedSuffix = "-limited"
)

// objects returns the whole table.
func (p policy) objects(f family) objects {
	o := p.shared(f)
	for _, one := range p.filters {
		one.addTo(o, f, one.service.Clients.Allow)
	}
	return o
}

// shared returns the objects that lead a packet to its filter, in the order in which IPVS looks for its service.
func (p policy) shared(f family) objects {
	const afterClassify, afterOutputNAT = 91, -99 // IPVS has 98 and -98
	o := newObjects()
	o.sets[proberSet] = nftables.Set{KeyType: f.addressType}
	o.sets[markMap] = nftables.Set{
		KeyType:      nftables.TypeMark,
		KeyByteOrder: binaryutil.NativeEndian,
		IsMap:        true,
		DataType:     nftables.TypeVerdict,
	}
	o.sets[portMap] = nftables.Set{KeyType: list{}.declare(f, nil).KeyType, IsMap: true, DataType: nftables.TypeVerdict}
	for _, address := range p.probers {
		o.members[member{set: proberSet, key: string(address.AsSlice())}] = true
	}

	o.chains["input"] = nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookInput, Priority: afterClassify}
	o.addRule("input", "remote clients", jump(dispatchChain))
	// The packets that IPVS forwards also pass this hook, but have no socket.
	o.chains["output"] = nft.Chain{Type: nftables.ChainTypeFilter, Hook: nftables.ChainHookOutput, Priority: afterOutputNAT}
	o.addRule("output", "local clients", metaIs(expr.MetaKeySKUID, expr.CmpOpNeq, math.MaxUint32), jump(dispatchChain))

	for _, protocol := range transports { // ICMP may have the mark too
		o.addRule(dispatchChain, string(protocol)+" by mark", isProtocol(protocol), f.jumpBy(list{byMark: true}, markMap))
	}
	o.addRule(dispatchChain, "by port", f.jumpBy(list{}, portMap))

	fallbacks := slices.DeleteFunc(slices.Collect(maps.Values(p.filters)), func(one *filter) bool { return one.fallback == nil })
	slices.SortFunc(fallbacks, func(a, b *filter) int { return cmp.Or(b.service.Port-a.service.Port, cmp.Compare(a.chain, b.chain)) })
	for _, one := range fallbacks {
		for _, r := range one.fallback {
			o.addRule(dispatchChain, fmt.Sprintf("%s to %s", r, one.chain), isProtocol(one.service.Protocol), f.goesTo(one.service.Address, r), jump(one.chain))
		}
	}
	return o
}

var transports = []spec.Protocol{spec.TCP, spec.UDP, spec.SCTP}

// addTo adds the chains and sets of a filter, and the elements for some of its networks.
func (one *filter) addTo(o objects, f family, networks []netip.Prefix) {
	v := &one.service
	if mark := v.Mark(); mark != 0 {
		o.members[member{markMap, markKey(mark), one.chain}] = true
	} else {
		port := spec.PortRange{First: uint16(v.Port), Last: uint16(v.Port)}
		o.members[member{portMap, portElement(direct, v, port, "").key, one.chain}] = true
	}

	setFor := func(length int) string { return one.chain + "-allow" + strconv.Itoa(length) }
	for _, network := range networks {
		if network.Bits() > 0 {
			o.members[member{set: setFor(network.Bits()), key: string(network.Addr().AsSlice())}] = true
		}
	}

	one.addProbeExemption(o, f)

	// Each prefix length has its own hash set, because interval sets reject overlaps.
	var used [129]bool
	for _, network := range v.Clients.Allow {
		used[network.Bits()] = true
	}

	allowed := one.chain + "-allowed"
	for length, isUsed := range used {
		switch {
		case !isUsed:
		case length == 0:
			o.addRule(one.chain, "all networks", jump(allowed))
		default:
			o.sets[setFor(length)] = nftables.Set{KeyType: f.addressType}
			o.addRule(one.chain, fmt.Sprintf("/%d networks", length),
				[]expr.Any{f.address(sourceAddress), masked(net.CIDRMask(length, 8*int(f.addressType.Bytes))), in(setFor(length))}, jump(allowed))
		}
	}

	o.addRule(one.chain, "other clients", jump(one.chain+deniedSuffix))
	o.addRule(one.chain+deniedSuffix, "not allowed", countAndDrop)
	if v.Clients.Rate != nil {
		one.addRateLimit(o, f, allowed)
	}
	o.addRule(allowed, "pass to IPVS", accept)
}

// addProbeExemption accepts TCP packets of a probe's size from other directors. Exempting probes only by their size would
// let any host scan the service.
func (one *filter) addProbeExemption(o objects, f family) {
	const syn, bare = 24, 20 // sizes of a probe's TCP segments
	ipHeader := f.sourceAt + 2*f.addressType.Bytes

	for _, segment := range []uint32{syn, bare} {
		hasSize := metaIs(expr.MetaKeyLEN, expr.CmpOpEq, ipHeader+segment)
		fromProber := []expr.Any{f.address(sourceAddress), in(proberSet)}
		o.addRule(one.chain, fmt.Sprintf("probe of %d bytes", segment), hasSize, isProtocol(spec.TCP), fromProber, accept)
	}
}

func (one *filter) addRateLimit(o objects, f family, chain string) {
	const tcpFlagsAt, syn, sctpChunkAt, sctpInit = 13, 0x02, 12, 1
	v := &one.service
	rate := one.service.Clients.Rate
	burst := cmp.Or(rate.Burst, rate.PerSecond)

	// An element keeps the limit that it was created with, so each limit has its own set. It expires once its bucket is full.
	limit := fmt.Sprintf("rate%d_%d", rate.PerSecond, burst)
	buckets, flows := one.chain+"-"+limit, one.chain+"-flows"
	o.sets[buckets] = dynamicSet(f.addressType, time.Duration(1+burst/rate.PerSecond)*time.Second)
	exceeds := append([]expr.Any{f.address(sourceAddress), refresh(buckets, &expr.Limit{
		Type:  expr.LimitTypePkts,
		Rate:  uint64(rate.PerSecond),
		Unit:  expr.LimitTimeSecond,
		Burst: uint32(burst),
		Over:  true,
	})}, jump(one.chain+limitedSuffix)...)
	o.addRule(one.chain+limitedSuffix, "over the rate", countAndDrop)

	for _, protocol := range transports {
		switch is := isProtocol(protocol); {
		case v.FirewallMark == 0 && protocol != v.Protocol:
		case protocol == spec.TCP:
			o.addRule(chain, limit+" for SYN", is, []expr.Any{transportField(unix.NFT_REG_1, tcpFlagsAt, 1), masked([]byte{syn}), equals(syn)}, exceeds)
		case protocol == spec.SCTP:
			o.addRule(chain, limit+" for INIT", is, []expr.Any{transportField(unix.NFT_REG_1, sctpChunkAt, 1), equals(sctpInit)}, exceeds)
		case v.OnePacket:
			o.addRule(chain, limit+" for datagrams", is, exceeds)
		default:
			o.sets[flows] = dynamicSet(nftables.MustConcatSetType(f.addressType, nftables.TypeInetService), flowTimeout)
			source := []expr.Any{f.address(sourceAddress), transportField(unix.NFT_REG32_00+f.addressType.Bytes/4, 0, 2)}
			unknown := []expr.Any{&expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: flows, Invert: true}}
			o.addRule(chain, limit+" for new flows", is, source, unknown, exceeds)
			o.addRule(chain, "remember the flow", is, source, []expr.Any{refresh(flows)})
		}
	}
}

func dynamicSet(key nftables.SetDatatype, timeout time.Duration) nftables.Set {
	return nftables.Set{KeyType: key, Dynamic: true, HasTimeout: true, Timeout: timeout, Size: RateTableSize}
}

var (
	accept       = []expr.Any{&expr.Verdict{Kind: expr.VerdictAccept}}
	countAndDrop = []expr.Any{&expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop}}
)

func jump(chain string) []expr.Any {
	return []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: chain}}
}

// jumpBy looks up the key of a list in a verdict map.
func (f family) jumpBy(key list, verdicts string) []expr.Any {
	all := f.lookUp(key)
	all[len(all)-1] = &expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: verdicts, IsDestRegSet: true, DestRegister: unix.NFT_REG_VERDICT}
	return all
}

func (f family) goesTo(address netip.Addr, ports spec.PortRange) []expr.Any {
	const destinationPortAt = 2
	return []expr.Any{f.address(destinationAddress), equals(address.AsSlice()...), transportField(unix.NFT_REG_1, destinationPortAt, 2),
		&expr.Cmp{Op: expr.CmpOpGte, Register: unix.NFT_REG_1, Data: binary.BigEndian.AppendUint16(nil, ports.First)},
		&expr.Cmp{Op: expr.CmpOpLte, Register: unix.NFT_REG_1, Data: binary.BigEndian.AppendUint16(nil, ports.Last)},
	}
}

func metaIs(key expr.MetaKey, op expr.CmpOp, value uint32) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: key, Register: unix.NFT_REG_1},
		&expr.Cmp{Op: op, Register: unix.NFT_REG_1, Data: binary.NativeEndian.AppendUint32(nil, value)},
	}
}

func transportField(register, offset, size uint32) expr.Any {
	return &expr.Payload{DestRegister: register, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: size}
}

// The following expressions operate on the first register.

func equals(value ...byte) expr.Any {
	return &expr.Cmp{Op: expr.CmpOpEq, Register: unix.NFT_REG_1, Data: value}
}

func masked(mask []byte) expr.Any {
	return &expr.Bitwise{
		SourceRegister: unix.NFT_REG_1,
		DestRegister:   unix.NFT_REG_1,
		Len:            uint32(len(mask)),
		Mask:           mask,
		Xor:            make([]byte, len(mask)),
	}
}

func in(set string) expr.Any { return &expr.Lookup{SourceRegister: unix.NFT_REG_1, SetName: set} }

func refresh(set string, state ...expr.Any) expr.Any {
	return &expr.Dynset{SrcRegKey: unix.NFT_REG_1, SetName: set, Operation: unix.NFT_DYNSET_OP_UPDATE, Exprs: state}
}
