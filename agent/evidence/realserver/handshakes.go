package realserver

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// handshakes finds the real servers that complete handshakes with new clients. It also counts the connections that are synced from
// the active director. The zero value is ready to use.
type handshakes struct{ previous sample }

// next returns a test for the servers that have served a new client since the last call. It finds none after the first call.
func (h *handshakes) next(c Clients, services map[string]spec.VirtualServer) func(spec.ServerKey) bool {
	asLocal := func(yield func(conntable.Entry) bool) {
		for e := range c.Table() {
			if e.Local = true; !yield(e) {
				return
			}
		}
	}

	current := readSample(asLocal, c.DirectorAddresses(), len(h.previous.listed))
	observed, _ := current.since(h.previous, services, c.IsSloppy()) // without a comparison, nothing is observed
	h.previous = current

	return func(key spec.ServerKey) bool { return len(observed[key.VirtualServer].of(key.Address).served) > 0 }
}
