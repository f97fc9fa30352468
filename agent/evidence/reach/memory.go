package reach

import (
	"net/netip"
)

// KnownRouter has replied to an agent on this host. Without that record, a router that is down while all directors start
// would look like one that ignores probes.
type KnownRouter struct {
	Interface string     `json:"interface"`
	Address   netip.Addr `json:"address"`
}

// Ledger keeps the known routers across restarts.
type Ledger interface {
	Entries() ([]KnownRouter, error)
	Record(...KnownRouter) error
}

func (w *Watcher) loadKnownRouters() {
	entries, _ := w.Ledger.Entries() // without them, a silent router is merely unconfirmed

	w.knownRouters = map[KnownRouter]bool{}
	for _, known := range entries {
		w.knownRouters[known] = true
	}
}

// rememberRouters stores the routers that have replied for the first time, and marks those that an earlier agent has stored.
func (w *Watcher) rememberRouters() {
	for on, n := range w.networks {
		for address, r := range n.routers {
			switch known := (KnownRouter{on.iface, address}); {
			case w.knownRouters[known]:
				r.knownToOthers = true
			case r.replied:
				w.knownRouters[known] = true
				w.background.Go(func() { _ = w.Ledger.Record(known) }) // the store reports a failing disk
			}
		}
	}
}
