package vrrp

// NeedsPolling lets the engine's tests see what would take them a minute to observe.
func (e *Engine) NeedsPolling() bool { return e.needsPolling() }
