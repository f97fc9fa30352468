package sim

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// clientFilter is the agent's nftables table for allowed clients. It ignores rates, which the client stays below.
type clientFilter struct {
	restricted []spec.VirtualServer
	witnesses  []netip.Addr
}

func (h *host) SetClientFilters(restricted []spec.VirtualServer, witnesses []netip.Addr) {
	h.filter.Store(&clientFilter{restricted, witnesses})
}

func (f *clientFilter) drops(c *connection) bool {
	client, to := c.key.Client.Addr(), c.key.Virtual
	if f == nil || c.via != nil && slices.Contains(f.witnesses, client) {
		return false
	}
	return slices.ContainsFunc(f.restricted, func(v spec.VirtualServer) bool {
		return !v.Clients.Allows(client) &&
			(v.Mark() == webMark && markedVIPs.Contains(to.Addr()) || v.Protocol == spec.TCP && netip.AddrPortFrom(v.Address, uint16(v.Port)) == to)
	})
}
