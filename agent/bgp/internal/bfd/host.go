package bfd

import (
	"net"
	"net/netip"
	"time"

	"github.com/prometheus/procfs"
)

// hostFactsLifetime bounds the lookups that received packets can cause.
const hostFactsLifetime = time.Second

// hostFacts let a session distinguish its packets from those of a routing daemon on this host.
type hostFacts struct {
	// source is the session's local address without a zone, or the zero value if there is no route to the router.
	source netip.Addr
	// hasDaemon means that another program has bound the BFD port.
	hasDaemon bool
	read      time.Time
}

func readHostFacts(c Config) hostFacts {
	f := hostFacts{source: c.Source.WithZone(""), hasDaemon: isBound(Port(c.Hops)), read: time.Now()}
	if f.source.IsValid() {
		return f
	}

	// Connecting selects the source address, and sends nothing.
	router := net.UDPAddrFromAddrPort(netip.AddrPortFrom(c.Router, Port(c.Hops)))
	if conn, err := net.DialUDP("udp", nil, router); err == nil {
		f.source = addressOf(conn.LocalAddr().(*net.UDPAddr).IP)
		_ = conn.Close()
	}
	return f
}

// isBound reports whether a UDP socket has the port. Testing that with bind could make a starting daemon fail.
func isBound(port uint16) bool {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}

	v4, _ := proc.NetUDP() // a disabled address family has no table
	v6, _ := proc.NetUDP6()
	for _, socket := range append(v4, v6...) {
		if socket.LocalPort == uint64(port) {
			return true
		}
	}
	return false
}
