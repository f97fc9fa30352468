package ipvs

import "net/netip"

// Stats holds the kernel's statistics, by service.
type Stats map[ServiceKey]ServiceStats

// ServiceStats holds the statistics of a service and of each of its destinations. The service's own traffic includes that
// of deleted destinations.
type ServiceStats struct {
	Traffic      Traffic
	Destinations map[netip.AddrPort]DestinationStats
}

// DestinationStats holds the statistics of a destination.
type DestinationStats struct {
	Connections Connections
	Traffic     Traffic
}

// Connections holds the current connection counts of a destination. All UDP connections count as inactive. Persistent is
// the number of persistence templates.
type Connections struct{ Active, Inactive, Persistent uint32 }

// Traffic holds the totals since the object was created or its counters were zeroed, and the kernel's estimate of the
// current rates.
type Traffic struct{ Total, PerSecond Counts }

// Counts holds connection, packet and byte counts. Replies that bypass the director, as with direct routing and tunneling,
// are not counted.
type Counts struct {
	Connections                      uint64
	IncomingPackets, OutgoingPackets uint64
	IncomingBytes, OutgoingBytes     uint64
}

func (t *Traffic) add(other Traffic) {
	t.Total.add(other.Total)
	t.PerSecond.add(other.PerSecond)
}

func (c *Counts) add(other Counts) {
	c.Connections += other.Connections
	c.IncomingPackets += other.IncomingPackets
	c.OutgoingPackets += other.OutgoingPackets
	c.IncomingBytes += other.IncomingBytes
	c.OutgoingBytes += other.OutgoingBytes
}
