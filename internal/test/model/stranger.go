package model

import (
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// servesStranger reports whether edit.Stranger gets a response from any of the endpoints.
func (r *runner) servesStranger(endpoints ...netip.AddrPort) bool {
	c, err := r.site.ConnectAsStranger(r.newPort(), endpoints...)
	if err == nil {
		c.Close()
	}
	return err == nil
}

// compareAccess returns an error unless the web service treats edit.Stranger as its allowed clients specify.
func (r *runner) compareAccess(c edit.Config) error {
	if s, exists := c.Targets()[edit.EditedService]; exists && c.RestrictsClients() && r.servesStranger(s.Endpoint) == c.RejectsStranger() {
		return fmt.Errorf("%s is served: %t, contrary to the allowed clients", edit.Stranger, c.RejectsStranger())
	}
	return nil
}

// tryAsStranger records a connection that the service should have dropped.
func (w *watch) tryAsStranger() {
	if at := w.now(); w.runner.servesStranger(w.closed...) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.leaks = append(w.leaks, at)
	}
}

// rejectedClientsGetNothing has no excuse for faults or announced interruptions.
func rejectedClientsGetNothing(o observation) error {
	if len(o.leaks) > 0 {
		return fmt.Errorf("%s was served %d times, first at %.1fs", edit.Stranger, len(o.leaks), o.leaks[0].Seconds())
	}
	return nil
}
