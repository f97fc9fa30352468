package unanswered

import (
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Handshakes finds the real servers that complete handshakes with new clients. Unlike a Watch, it also counts the connections that
// are synced from the active director. The zero value is ready to use.
type Handshakes struct{ previous sample }

// Next returns a test for the servers that have served a new client since the last call. It finds none after the first call.
func (h *Handshakes) Next(
	table iter.Seq[conntable.Entry], directors map[netip.Addr]bool, services map[string]spec.VirtualServer, isSloppy bool,
) func(spec.ServerKey) bool {
	asLocal := func(yield func(conntable.Entry) bool) {
		for e := range table {
			if e.Local = true; !yield(e) {
				return
			}
		}
	}

	current := readSample(asLocal, directors, len(h.previous.listed))
	observed, _ := current.since(h.previous, services, isSloppy) // without a comparison, nothing is observed
	h.previous = current

	return func(key spec.ServerKey) bool { return len(observed[key.VirtualServer].of(key.Address).served) > 0 }
}
