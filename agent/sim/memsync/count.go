package memsync

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// Count returns the counters of the entries that match, as the kernel keeps them for a real server.
func (h *Host) Count(matches func(*Conn) bool) (n ipvs.Connections) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for key, e := range h.table {
		switch {
		case !now.Before(e.expires):
			h.remove(key)
		case !matches(&e.Conn):
		case key.Client.Port() == 0:
			n.Persistent++
		case e.State == Established:
			n.Active++
		default:
			n.Inactive++
		}
	}
	return n
}
