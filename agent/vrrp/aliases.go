package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
)

// This file exports the parts of the internal packages that belong to the API of package vrrp.

type (
	// Packet is a VRRP advertisement.
	Packet = packet.Packet
	// Authentication is the authentication type and data of version 2.
	Authentication = packet.Authentication
	// AuthenticationType is an authentication type of RFC 2338 §5.3.6.
	AuthenticationType = packet.AuthenticationType
	// Checksum specifies what a checksum covers.
	Checksum = packet.Checksum
	// DropReason is why a datagram was dropped. It is a metric label.
	DropReason = packet.DropReason
)

// Protocol constants.
const (
	Protocol               = packet.Protocol
	Version2               = packet.Version2
	Version3               = packet.Version3
	AuthenticationNone     = packet.AuthenticationNone
	AuthenticationPassword = packet.AuthenticationPassword
	ChecksumMessage        = packet.ChecksumMessage
	ChecksumPseudoHeader   = packet.ChecksumPseudoHeader
)

// Drop reasons, in the order of the checks.
const (
	DropIPHeader       = packet.DropIPHeader
	DropTTL            = packet.DropTTL
	DropDestination    = packet.DropDestination
	DropOwn            = packet.DropOwn
	DropPeer           = packet.DropPeer
	DropVersion        = packet.DropVersion
	DropLength         = packet.DropLength
	DropType           = packet.DropType
	DropChecksum       = packet.DropChecksum
	DropCount          = packet.DropCount
	DropInterval       = packet.DropInterval
	DropAddress        = packet.DropAddress
	DropUnknownVRID    = packet.DropUnknownVRID
	DropForeign        = packet.DropForeign
	DropAuthentication = packet.DropAuthentication
	DropOwner          = packet.DropOwner
	DropBacklog        = packet.DropBacklog
)

// Parse parses the VRRP message of a datagram. The caller must drop the advert unless the reason is empty.
func Parse(message []byte, version uint8, source, destination netip.Addr) (Packet, Checksum, DropReason) {
	return packet.Parse(message, version, source, destination)
}

type (
	// Machine is the state machine of one virtual router (RFC 9568 §6.4).
	Machine = election.Machine
	// MachineState is a serializable snapshot of a Machine.
	MachineState = election.MachineState
	// Parameters configure a Machine.
	Parameters = election.Parameters
)

type (
	// Event is an input of a Machine.
	Event = election.Event
	// Startup joins the election.
	Startup = election.Startup
	// Resume continues as the active router after a restart.
	Resume = election.Resume
	// Shutdown leaves the election and releases the VIPs immediately.
	Shutdown = election.Shutdown
	// GracefulShutdown leaves the election and keeps the VIPs until another router is active.
	GracefulShutdown = election.GracefulShutdown
	// Failover gives up the active role and stops preempting.
	Failover = election.Failover
	// EndFailover allows preemption again.
	EndFailover = election.EndFailover
	// GroupActivate activates a ready member of a sync group.
	GroupActivate = election.GroupActivate
	// GroupYield makes an active member of a sync group a backup.
	GroupYield = election.GroupYield
	// Fault leaves the election until the next Startup.
	Fault = election.Fault
	// Timer reports that the deadline may have passed.
	Timer = election.Timer
	// Configure changes the parameters.
	Configure = election.Configure
	// Advert is a valid advert from another router.
	Advert = election.Advert
)

type (
	// Action is an output of a Machine.
	Action = election.Action
	// SendAdvert sends an advert.
	SendAdvert = election.SendAdvert
	// Acquire adds and announces the VIPs.
	Acquire = election.Acquire
	// Announce announces the VIPs again.
	Announce = election.Announce
	// Release removes the VIPs.
	Release = election.Release
	// ReleaseAfterTakeover removes the VIPs once the new active router has announced them.
	ReleaseAfterTakeover = election.ReleaseAfterTakeover
)

// NewMachine returns a state machine in the initialize state.
func NewMachine(p Parameters) *Machine { return election.NewMachine(p) }

// RestoreMachine reverses Machine.Snapshot.
func RestoreMachine(s MachineState) *Machine { return election.RestoreMachine(s) }

// SkewTime returns Skew_Time of version 3.
func SkewTime(priority uint8, activeInterval time.Duration) time.Duration {
	return election.SkewTime(priority, activeInterval)
}

// ActiveDownInterval returns Active_Down_Interval of version 3.
func ActiveDownInterval(priority uint8, activeInterval time.Duration) time.Duration {
	return election.ActiveDownInterval(priority, activeInterval)
}

type (
	// Network opens sockets for adverts.
	Network = socket.Network
	// Conn sends and receives complete IP datagrams without blocking.
	Conn = socket.Conn
	// Announcements yields the addresses in other hosts' gratuitous ARP and unsolicited neighbor advertisements.
	Announcements = socket.Announcements
	// RawNetwork is the host's Network. It needs CAP_NET_RAW.
	RawNetwork = socket.RawNetwork
	// MemoryNetwork is a Network inside the process. It needs no privileges.
	MemoryNetwork = socket.MemoryNetwork
	// Observer captures the adverts that any program sends or receives on an interface.
	Observer = socket.Observer
	// ObservedAdvert is an advert that an Observer captured.
	ObservedAdvert = socket.ObservedAdvert
)

// Observe starts a passive capture on an interface. It needs CAP_NET_RAW and joins no multicast group.
func Observe(iface string) (*Observer, error) { return socket.Observe(iface) }

// NewMemoryNetwork returns an empty network.
func NewMemoryNetwork() *MemoryNetwork { return socket.NewMemoryNetwork() }

type (
	// Lateness is a histogram of how late adverts were sent.
	Lateness = realtime.Lateness
	// WakeupLatency measures how late the kernel wakes a real-time thread.
	WakeupLatency = realtime.WakeupLatency
)
