package vrrp

import (
	"context"
	"fmt"
	"time"
)

// linkUp is an interface that had no carrier while the engine ran. A switch that has just got the cable may forward
// nothing for half a minute (spanning tree). A router that hears nobody meanwhile would become active beside another one.
type linkUp struct {
	until time.Time       // when nothing is waited for any longer; zero while there is no carrier
	ended <-chan struct{} // closed then, or when another station was heard
	stop  context.CancelFunc
}

// giveUp ends listening, if it has begun.
func (l *linkUp) giveUp() {
	if l.stop != nil {
		l.stop()
	}
}

// linkUpHold returns why an interface that has a carrier may not be used yet, or nil. An index of 0 says that it has
// none. The caller holds mu.
func (e *Engine) linkUpHold(iface string, index int) error {
	l := e.links[iface]
	if index == 0 {
		if l != nil {
			l.giveUp()
		}
		e.links[iface] = &linkUp{}
		return nil
	}
	if l == nil || e.LinkUpHold == 0 || e.Interfaces.HardwareAddress(iface) == "" { // nobody else is on lo
		return nil
	}
	if e.listened(l, iface, index) {
		delete(e.links, iface)
		return nil
	}
	return fmt.Errorf("interface %s has just come up and receives no traffic from other hosts: the switch may not be forwarding yet, "+
		"so it waits until %s at the latest", iface, l.until.UTC().Format(time.RFC3339))
}

const unheardReason = "waiting for traffic from another host, because the switch may not be forwarding yet"

// isUnheard reports whether a starting instance has to distrust silence. After a boot, the carrier comes up before the
// agent can see it do so. The caller holds mu.
func (e *Engine) isUnheard(inst *instance) bool {
	v := inst.spec
	if !inst.restored {
		return false
	}
	hasRivals := !v.Preempt || e.HasPartners != nil && e.HasPartners()
	index, err := e.Interfaces.Carrier(v.Interface)
	if inst.restored = hasRivals && err == nil && e.LinkUpHold > 0 && e.Interfaces.HardwareAddress(v.Interface) != ""; inst.restored {
		if e.listening[v.Interface] == nil {
			e.listening[v.Interface] = &linkUp{}
		}
		inst.restored = !e.listened(e.listening[v.Interface], v.Interface, index)
	}
	return inst.restored
}

// listened reports whether another station has been heard, or LinkUpHold has passed since the first call.
func (e *Engine) listened(l *linkUp, iface string, index int) bool {
	if l.until.IsZero() {
		l.until = time.Now().Add(e.LinkUpHold)
		ctx, stop := context.WithDeadline(context.Background(), l.until)
		l.ended, l.stop = ctx.Done(), stop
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
