package vrrp

import "cmp"

// SetDeaf replaces the set of instances that receive nothing on one of their networks. It must include their whole sync groups.
// Such an instance resigns, but keeps its addresses in silence, because it cannot receive a successor's adverts. If its value
// is not "", a successor is known to be active, and the instance is in fault with that reason.
func (e *Engine) SetDeaf(instances map[string]string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.deaf = instances
	e.updateInstances()
}

// applyDeafness adds the effect of SetDeaf to an input. The caller holds mu.
func (e *Engine) applyDeafness(name string, in *instanceInput) {
	reason, deaf := e.deaf[name]
	if !deaf {
		return
	}

	in.params.Deaf = true
	in.params.Listening = false
	in.fault = cmp.Or(in.fault, reason)
}
