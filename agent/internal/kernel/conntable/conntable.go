// Package conntable reads the kernel's IPVS connection table from /proc. Reading all of it takes quadratic time, so
// callers stop early.
package conntable

import (
	"bufio"
	"encoding/binary"
	"io"
	"iter"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"
)

// Entry is a connection or a persistence template.
type Entry struct {
	// Protocol and State are the kernel's names, such as TCP and ESTABLISHED.
	Protocol, State         string
	Client, Virtual, Server netip.AddrPort
	// Local is false for an entry that was learned from another director.
	Local   bool
	Expires time.Duration
}

// IsTemplate reports whether the entry is a persistence template, whose client address may be a network.
func (e Entry) IsTemplate() bool { return e.Client.Port() == 0 }

// All returns the entries of this network namespace. Without IPVS there are none.
func All() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		f, err := os.Open("/proc/net/ip_vs_conn_sync")
		if err != nil {
			return
		}
		defer func() { _ = f.Close() }()
		Parse(f)(yield)
	}
}

// Parse returns the entries of a table, and skips all other lines.
func Parse(table io.Reader) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for lines := bufio.NewScanner(table); lines.Scan(); {
			// Pro FromIP FPrt ToIP TPrt DestIP DPrt State Origin Expires
			f := strings.Fields(lines.Text())
			if len(f) < 10 {
				continue
			}

			seconds, err := strconv.ParseUint(f[9], 10, 32)
			e := Entry{
				Protocol: f[0],
				Client:   endpoint(f[1], f[2]),
				Virtual:  endpoint(f[3], f[4]),
				Server:   endpoint(f[5], f[6]),
				State:    f[7],
				Local:    f[8] == "LOCAL",
				Expires:  time.Duration(seconds) * time.Second,
			}

			wellFormed := err == nil && e.Client.IsValid() && e.Virtual.IsValid() && e.Server.IsValid()
			if wellFormed && !yield(e) {
				return
			}
		}
	}
}

// endpoint reads an address and a port as the kernel prints them. It returns the zero value for anything else.
func endpoint(address, port string) netip.AddrPort {
	a, err := netip.ParseAddr(address)
	if number, notHex := strconv.ParseUint(address, 16, 32); notHex == nil {
		a = netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(number))))
		err = nil
	}

	p, portErr := strconv.ParseUint(port, 16, 16)
	if err != nil || portErr != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(a, uint16(p))
}
