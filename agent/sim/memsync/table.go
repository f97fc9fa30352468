package memsync

import (
	"cmp"
	"iter"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Key identifies a connection. With client port 0, it identifies a persistence template.
type Key struct {
	Protocol        spec.Protocol
	Client, Virtual netip.AddrPort
}

func (k Key) isTemplate() bool { return k.Client.Port() == 0 }

// State is the state of a TCP or SCTP connection. UDP flows and templates are always Established.
type State uint8

// The states that matter to connection sync.
const (
	Established State = iota
	Handshake
	Closed
	Reset
)

// Conn is an entry of the connection table.
type Conn struct {
	Key
	Server netip.AddrPort
	Method spec.ForwardingMethod
	Mark   uint32
	State  State
	// Source is what source NAT has replaced the client with, or the zero value.
	Source netip.AddrPort
	// Persistence is the timeout of a template.
	Persistence time.Duration
}

func (c Conn) hasStates() bool { return c.Protocol != spec.UDP && !c.isTemplate() }

func (c Conn) timeout(t ipvs.Timeouts) time.Duration {
	switch {
	case c.isTemplate():
		return c.Persistence
	case c.Protocol == spec.UDP:
		return t.UDP
	case c.State == Handshake:
		return time.Minute
	case c.State == Closed:
		return t.TCPFin
	case c.State == Reset:
		return 10 * time.Second
	}
	return t.TCP
}

func (c Conn) stateName() string {
	switch {
	case c.isTemplate():
		return "NONE"
	case c.Protocol == spec.UDP:
		return "UDP"
	}
	return [...]string{Established: "ESTABLISHED", Handshake: "SYN_RECV", Closed: "FIN_WAIT", Reset: "CLOSE"}[c.State]
}

type entry struct {
	Conn
	local             bool
	expires, reported time.Time
	packets           int
}

// find returns an entry that has not expired, or nil. The caller holds mu.
func (h *Host) find(k Key) *entry {
	if e := h.table[k]; e != nil && !time.Now().Before(e.expires) {
		h.remove(k)
	}
	return h.table[k]
}

func (h *Host) remove(k Key) {
	delete(h.table, k)
	delete(h.translations, k)
}

// Forward records that the host has forwarded a packet of c, which is now in c.State. It adds or replaces the entry,
// and restarts its timeout. A new entry implies that its handshake has passed through this host.
func (h *Host) Forward(c Conn) {
	settings, refresh := h.kernel.Settings(), h.kernel.Refresh()
	timeout := c.timeout(settings.Timeouts)
	h.mu.Lock()
	e := h.find(c.Key)
	if e == nil || e.Server != c.Server || e.State == Closed && c.State != Closed {
		h.remove(c.Key)
		e = &entry{local: true}
		h.table[c.Key] = e
		h.notifyWatchers(c)
	}
	if e.State != c.State {
		e.reported = time.Time{}
	}
	e.Conn, e.expires = c, time.Now().Add(timeout)
	e.packets++
	if c.Source.IsValid() {
		h.translations[c.Key] = translation{c.Server, c.Source, e.expires}
	}
	var full *batch
	if settings.Master != nil && e.needsReport(refresh, timeout) {
		e.reported = time.Now()
		full = h.buffer(*settings.Master, encodeRecord(c, timeout))
	}
	h.mu.Unlock()
	h.sendBatch(full)
}

// Lookup returns an entry, whether the host has created or learned it.
func (h *Host) Lookup(k Key) (_ Conn, found bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.find(k)
	if e == nil {
		return Conn{}, false
	}
	c := e.Conn
	c.Source = h.sourceOf(k, c.Server)
	return c, true
}

// Remove expires an entry immediately. Other hosts are not notified.
func (h *Host) Remove(k Key) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.remove(k)
}

// Expire removes the entries that match, as the kernel does for a removed server with expire_nodest_conn.
func (h *Host) Expire(matches func(*Conn) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for k, e := range h.table {
		if matches(&e.Conn) {
			h.remove(k)
		}
	}
}

// All is conntable.All for this host. Each iteration reads the current table.
func (h *Host) All() iter.Seq[conntable.Entry] {
	return func(yield func(conntable.Entry) bool) { slices.Values(h.snapshot())(yield) }
}

func (h *Host) snapshot() (all []conntable.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for k := range h.table {
		if e := h.find(k); e != nil {
			all = append(all, conntable.Entry{
				Protocol: strings.ToUpper(string(k.Protocol)), State: e.stateName(), Client: k.Client, Virtual: k.Virtual,
				Server: e.Server, Local: e.local, Expires: time.Until(e.expires).Truncate(time.Second),
			})
		}
	}
	slices.SortFunc(all, func(a, b conntable.Entry) int {
		return cmp.Or(a.Client.Compare(b.Client), a.Virtual.Compare(b.Virtual), cmp.Compare(a.Protocol, b.Protocol))
	})
	return all
}
