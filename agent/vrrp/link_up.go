package vrrp

import (
	"context"
	"fmt"
	"time"
)

// linkUp is an interface that had no carrier while the engine ran. A switch port that has just come up may forward nothing
// for half a minute (spanning tree). A router that receives no adverts during that time would cause a split brain.
//
// The wait has three phases: without a carrier (the zero value), listening, and ended. The engine's mu guards it.
type linkUp struct {
	until time.Time       // the deadline of the wait; zero while there is no carrier
	ended <-chan struct{} // closed at the deadline, or on a frame from another station
	stop  context.CancelFunc
}

// giveUp stops listening, if it has started.
func (l *linkUp) giveUp() {
	if l.stop != nil {
		l.stop()
	}
}

// linkUpHold returns why an interface that has a carrier may not be used yet, or nil. An index of 0 means no carrier. The
// caller holds mu.
func (e *Engine) linkUpHold(iface string, index int) error {
	l := e.links[iface]
	if index == 0 {
		if l != nil {
			l.giveUp()
		}
		e.links[iface] = &linkUp{}
		return nil
	}

	// An interface without a MAC, such as lo, has no other stations to wait for.
	if l == nil || e.LinkUpHold == 0 || e.Interfaces.HardwareAddress(iface) == "" {
		return nil
	}

	if e.listened(l, iface, index) {
		delete(e.links, iface)
		return nil
	}
	return fmt.Errorf("interface %s has just come up and receives no traffic from other hosts: the switch may not be forwarding yet, "+
		"so it waits until %s at the latest", iface, l.until.UTC().Format(time.RFC3339))
}

// forgetUnusedLinks discards the waits of interfaces without instances. Nothing observes when those come up, so the next
// instance would wait for a switch port that has long been forwarding, and put its sync group into fault. The caller holds mu.
func (e *Engine) forgetUnusedLinks() {
	if len(e.links) == 0 {
		return
	}

	used := map[string]bool{}
	for _, inst := range e.instances {
		used[inst.spec.Interface] = true
	}

	for iface, l := range e.links {
		if !used[iface] {
			l.giveUp()
			delete(e.links, iface)
		}
	}
}

const awaitsForwardingReason = "waiting for traffic from another host, because the switch may not be forwarding yet"

// awaitsForwarding reports whether a starting instance must not treat missing adverts as a failure of the active router. After a
// boot, the carrier comes up before the agent can see it do so. The caller holds mu.
func (e *Engine) awaitsForwarding(inst *instance) bool {
	v := inst.spec
	if !inst.restored {
		return false
	}

	hasRivals := !v.Preempt || e.HasPartners()
	index, err := e.Interfaces.Carrier(v.Interface)
	shouldListen := hasRivals && e.LinkUpHold > 0 && err == nil
	if !shouldListen || e.Interfaces.HardwareAddress(v.Interface) == "" {
		inst.restored = false
		return false
	}

	if e.listening[v.Interface] == nil {
		e.listening[v.Interface] = &linkUp{}
	}
	inst.restored = !e.listened(e.listening[v.Interface], v.Interface, index)
	return inst.restored
}

// listened reports whether a frame from another station has arrived, or LinkUpHold has passed since the first call.
func (e *Engine) listened(l *linkUp, iface string, index int) bool {
	if l.until.IsZero() {
		l.until = time.Now().Add(e.LinkUpHold)
		ctx, stop := context.WithDeadline(context.Background(), l.until)
		l.ended = ctx.Done()
		l.stop = stop

		go func() {
			if err := e.Network.AwaitStation(ctx, iface, index); err != nil {
				e.Log.Warn("cannot detect whether the switch is forwarding yet", "interface", iface, "error", err)
			}
			stop()
			e.Trigger()
		}()
	}

	select {
	case <-l.ended:
		return true
	default:
		return false
	}
}
