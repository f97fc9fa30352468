// Package conntable reads the kernel's IPVS connection table from /proc. Reading all of it takes quadratic time, so
// callers stop early.
package conntable

import (
	"encoding/binary"
	"iter"
	"net/netip"
	"os"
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

// mark returns the firewall mark of a template, or 0. The kernel stores it in the first four bytes of the virtual address
// (ip_vs_sched_persist).
func (e Entry) mark() uint32 {
	if e.Protocol != "IP" || !e.IsTemplate() {
		return 0
	}
	return binary.BigEndian.Uint32(e.Virtual.Addr().AsSlice())
}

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
