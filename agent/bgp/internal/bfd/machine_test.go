package bfd

import (
	"testing"
	"time"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
)

func newMachine(discriminator uint32) *machine {
	return &machine{interval: 300 * time.Millisecond, multiplier: 3, state: wire.StateDown, own: discriminator}
}

// exchange lets both ends send and respond a few times.
func exchange(a, b *machine) {
	for range 6 {
		if p := a.packet(false); b.receive(p) && p.Poll {
			a.receive(b.packet(true))
		}
		a, b = b, a
	}
}

func TestSessionComesUpAndSpeedsUp(t *testing.T) {
	director, router := newMachine(1), newMachine(2)
	if got := director.transmitInterval(); got != time.Second {
		t.Errorf("interval while down = %s, want 1s", got)
	}
	exchange(director, router)
	if director.state != wire.StateUp || director.polling || router.detectionTime() != 900*time.Millisecond {
		t.Errorf("director = %+v, router detects after %s", director, router.detectionTime())
	}
	director.expire()
	if router.receive(director.packet(false)); router.state != wire.StateDown {
		t.Errorf("router is %s after the director timed out", router.state)
	}
	if exchange(director, router); director.state != wire.StateUp || router.state != wire.StateUp {
		t.Errorf("no recovery: director %s, router %s", director.state, router.state)
	}
}

func TestOnlyAResumableSessionContinuesAnother(t *testing.T) {
	old, router := newMachine(1), newMachine(2)
	exchange(old, router)
	old.stretch(5 * time.Minute)
	if router.receive(old.packet(false)); router.detectionTime() < 5*time.Minute {
		t.Errorf("the router waits only %s", router.detectionTime())
	}
	if newMachine(3).receive(router.packet(false)) {
		t.Error("a new session accepted a packet for another one")
	}
	next := newMachine(3)
	next.resumable = true
	next.receive(router.packet(false))
	if !router.receive(next.packet(false)) || router.state != wire.StateUp || router.detectionTime() != 900*time.Millisecond {
		t.Errorf("after the handover the router is %s and detects after %s", router.state, router.detectionTime())
	}
}

func TestInvalidPacketsAreDiscarded(t *testing.T) {
	for name, damage := range map[string]func(*wire.BFDHeader){
		"version":             func(p *wire.BFDHeader) { p.Version = 0 },
		"multipoint":          func(p *wire.BFDHeader) { p.Multipoint = true },
		"authenticated":       func(p *wire.BFDHeader) { p.AuthPresent = true },
		"no multiplier":       func(p *wire.BFDHeader) { p.DetectTimeMultiplier = 0 },
		"no sender":           func(p *wire.BFDHeader) { p.MyDiscriminator = 0 },
		"another session":     func(p *wire.BFDHeader) { p.YourDiscriminator = 9 },
		"up without receiver": func(p *wire.BFDHeader) { p.State = wire.StateUp },
	} {
		p := newMachine(2).packet(false)
		if damage(&p); newMachine(1).receive(p) {
			t.Errorf("%s: accepted", name)
		}
	}
}
