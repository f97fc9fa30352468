package vrrp

import (
	"net/netip"
	"time"

	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	second = time.Second
	ms     = time.Millisecond
)

// own has the address 192.0.2.127: compared as signed bytes, 192.0.2.128 would be lower.
func own(priority uint8) election.Parameters {
	return election.Parameters{
		Version:  packet.Version3,
		Primary:  addr("192.0.2.127"),
		Priority: priority,
		Interval: second,
		Preempt:  true,
	}
}

var equalAddrs = cmpopts.EquateComparable(netip.Addr{})

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

func samplePacket() packet.Packet {
	return packet.Packet{Version: 3, VirtualRouterID: 51, Priority: 150, Interval: time.Second,
		Addresses: []netip.Addr{addr("192.0.2.100"), addr("192.0.2.7")}}
}

func samplePacket2() packet.Packet {
	p := samplePacket()
	p.Version = packet.Version2
	return p
}

func samplePacket6() packet.Packet {
	p := samplePacket()
	p.Addresses = []netip.Addr{addr("fe80::51"), addr("2001:db8::100")}
	return p
}

// datagramFrom returns a multicast advert with its IP header.
func datagramFrom(source netip.Addr, p packet.Packet) []byte {
	return packet.AppendDatagram(nil, source, packet.MulticastGroup(spec.FamilyOf(source)), 255, p, packet.ChecksumMessage)
}

// kernelScheduler runs the tests of single parts on the real clock, eventfd and ppoll.
var kernelScheduler realtime.Kernel

// testConfig is for tests that do not reach the host.
func testConfig() Config { return Standalone(nil, NewMemoryNetwork()) }

// newTestRouter returns a router for a test that has its own event loop, so it calls no engine.
func newTestRouter(name string, v spec.VRRPInstance) *virtualRouter {
	r := NewEngine(testConfig()).newRouter(name, &instance{spec: v})
	r.onAddressFailure = func(*virtualRouter, error) {}
	r.droppedRival.watch = func() {}
	return r
}
