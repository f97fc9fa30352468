package memsync

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
)

// translation is the conntrack entry of a connection with source NAT.
type translation struct {
	server, source netip.AddrPort
	expires        time.Time
}

func keyOf(e conntrack.Entry) Key {
	return Key{nameOf(protocolNumbers, e.Protocol, ""), e.Client, e.Virtual}
}

// sourceOf returns the translated source of a connection, or the zero value. The caller holds mu.
func (h *Host) sourceOf(k Key, server netip.AddrPort) netip.AddrPort {
	if t := h.translations[k]; t.server == server && time.Now().Before(t.expires) {
		return t.source
	}
	return netip.AddrPort{}
}

// Export implements connsync.Conntrack.
func (h *Host) Export(_ context.Context, entries []conntrack.Entry) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i, e := range entries {
		entries[i].Source = h.sourceOf(keyOf(e), e.Server)
	}
	return nil
}

// Import implements connsync.Conntrack.
func (h *Host) Import(_ context.Context, entries []conntrack.Entry) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range entries {
		h.translations[keyOf(e)] = translation{e.Server, e.Source, time.Now().Add(e.Timeout)}
	}
	return nil
}
