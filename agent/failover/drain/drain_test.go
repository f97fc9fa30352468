package drain

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestADrainEndsWithItsLastConnection(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.move(c.b)
		c.a.want(spec.VIPDraining, 0, "")
		c.wantPath("ba")

		c.apply(func() { c.name = "renamed" })
		sleep(30 * time.Second)
		c.wantPath("ba")
		if got := c.a.Status(c.name); got.Successor != "b" || got.Connections != openConnections {
			c.Errorf("status: %+v", got)
		}

		c.with(func() { c.a.open = 0 })
		sleep(2 * time.Second)
		c.a.want(spec.VIPDrained, 0, "")
		c.wantPath("b")
		c.wantIdle()
	})
}

func TestADrainLeavesTheConnectionsOfVirtualServersAlone(t *testing.T) {
	for port, last := range map[uint16]uint16{443: 443, 0: 65535} {
		run(t, time.Minute, func(c *cluster) {
			service := spec.VirtualServer{Address: vip.Addr(), Protocol: spec.TCP, Port: int(port)}
			c.with(func() { c.running.VirtualServers = map[string]spec.VirtualServer{"web": service} })
			c.move(c.b)
			sleep(2 * time.Minute)

			want := []detour.Ports{{Address: vip.Addr(), First: port, Last: last}}
			if !slices.Equal(c.a.uncounted, want) || !slices.Equal(c.a.spared, want) {
				c.Errorf("the count omits %v and the reset %v, want %v", c.a.uncounted, c.a.spared, want)
			}
		})
	}
}

func TestATakeoverDoesNotWaitForAPartner(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.a.kill()
		began := time.Now()
		c.b.acquire(c.a.source)
		if waited := time.Since(began); waited > 0 {
			c.Errorf("the takeover waited %s", waited)
		}
		c.wantPath("ba")

		sleep(detour.Lease + time.Second)
		c.wantPath("b")
	})
}

func TestAVIPOfAnotherFamilyUsesTheFormerHoldersAddresses(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.apply(func() {
			c.web.ExcludedAddresses = []spec.ExcludedAddress{{Address: netip.MustParsePrefix("2001:db8::100/64")}}
		})
		c.b.acquire(c.a.source)
		c.with(func() {
			if len(c.b.to) == 0 || c.b.to[0].String() != "2001:db8::a" {
				c.Errorf("b forwards to %v", c.b.to)
			}
		})
	})
}

func TestAnImpossibleDrainResetsWithAReason(t *testing.T) {
	for reason, test := range map[string]struct {
		cause  func(*cluster)
		within time.Duration
	}{
		"0s":                   {func(c *cluster) { c.web.DrainTimeout = new(spec.Duration(0)) }, 0},
		"proxy fails":          {func(c *cluster) { c.a.failure = Failure{Reason: "proxy fails"} }, 0},
		"lacks":                {func(c *cluster) { c.a.keepErr = detour.ErrUnsupported }, 0},
		"no address":           {func(c *cluster) { c.b.forwardErr = detour.ErrNoNeighbor }, 0},
		"not a known director": {func(c *cluster) { c.b.hasNoInstances = true }, settleTime},
		"cannot be read":       {func(c *cluster) { c.b.unreadable = true }, comebackTime},
		"does not pass":        {func(c *cluster) { c.a.unreadable = true }, comebackTime},
	} {
		t.Run(reason, func(t *testing.T) {
			run(t, time.Minute, func(c *cluster) {
				c.apply(func() { test.cause(c) })
				c.move(c.b)
				sleep(test.within)
				c.a.want(spec.VIPDrainAborted, openConnections, reason)
				c.wantIdle()
			})
		})
	}
}

func TestAnInterruptedDrainResets(t *testing.T) {
	for name, test := range map[string]struct {
		interrupt func(*cluster)
		phase     spec.VIPDrainPhase
	}{
		"timeout": {func(*cluster) { sleep(time.Minute) }, spec.VIPDrainTimedOut},
		"failure": {func(c *cluster) { c.with(func() { c.a.failure.Reason = "proxy fails" }) }, spec.VIPDrainAborted},
		"stop":    {func(c *cluster) { c.a.Stop() }, spec.VIPDrainAborted},
		"delete":  {func(c *cluster) { c.a.SetInstances(nil) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, time.Minute, func(c *cluster) {
				c.move(c.b)
				sleep(5 * time.Second)
				test.interrupt(c)
				sleep(pollInterval)
				c.a.want(test.phase, openConnections, "")
				c.wantIdle()
			})
		})
	}
}

func TestOnlyDroppedPacketsAbortABusyDrain(t *testing.T) {
	send := func(c *cluster, arriving uint64) {
		for range 30 {
			c.with(func() { c.b.forwarded, c.a.received = c.b.forwarded+1, c.a.received+arriving })
			sleep(time.Second)
		}
	}

	run(t, time.Hour, func(c *cluster) {
		c.move(c.b)
		send(c, 0)
		c.a.want(spec.VIPDrainAborted, openConnections, "port security")
	})
	run(t, time.Hour, func(c *cluster) {
		c.move(c.b)
		sleep(time.Minute)
		send(c, 1)
		c.with(func() { c.b.unreadable = true })
		send(c, 1)
		c.a.want(spec.VIPDraining, 0, "")
	})
}

func TestFurtherMovesKeepAllConnections(t *testing.T) {
	run(t, time.Hour, func(c *cluster) {
		for _, path := range []string{"ba", "ab", "cab", "acb", "bac"} {
			c.move(c.all()[path[0]-'a'])
			sleep(time.Second)
			c.wantPath(path)
			sleep(20 * time.Second)
			c.wantPath(path)
		}

		c.a.want(spec.VIPDraining, 0, "")
		c.a.kill()
		sleep(20 * time.Second)
		c.wantPath("bc")
		c.b.want("", 0, "")
		c.c.want(spec.VIPDraining, 0, "")
	})
}

func TestTheNextAgentContinuesADrain(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.move(c.b)
		for _, d := range []*director{c.a, c.b} {
			sleep(10 * time.Second)
			d.kill()
			sleep(2 * time.Second)
			d.start()
		}
		c.b.acquire(netip.Addr{})

		sleep(35 * time.Second)
		c.wantPath("ba")
		sleep(2 * time.Second)
		c.a.want(spec.VIPDrainTimedOut, openConnections, "")
		c.wantIdle()
	})
}

func TestTheResetWaitsAfterASplitBrain(t *testing.T) {
	for _, returns := range []bool{true, false} {
		run(t, 0, func(c *cluster) {
			c.b.acquire(netip.Addr{})
			c.a.leave(c.b.source)
			sleep(5 * time.Second)
			if returns {
				c.move(c.a)
			}

			c.wantIdle()
			if returns {
				c.a.want("", 0, "")
			} else {
				c.a.want(spec.VIPDrainAborted, openConnections, "0s")
			}
		})
	}
}

func TestWithoutASuccessorOnlyADemotedDatabaseIsReset(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.with(func() { c.holder, c.a.failure = nil, Failure{Reason: "check fails"} })
		c.a.leave(netip.Addr{})
		sleep(30 * time.Second)
		c.a.want(spec.VIPDraining, 0, "")
		c.with(func() {
			if c.a.isLocal() {
				c.Error("a failed service still has the VIP")
			}
			c.a.failure.Demoted = true
		})

		sleep(pollInterval)
		c.a.want(spec.VIPDrainAborted, openConnections, "")
	})
}

func TestAStoppingHolderResetsOnlyForASuccessor(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.a.Stop()
		c.move(c.b)
		c.a.want(spec.VIPDrainAborted, openConnections, "stopping")

		c.b.Stop()
		c.b.leave(netip.Addr{})
		c.b.want("", 0, "")
		c.wantIdle()
	})
}

func TestANewRouterIDResetsNothing(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		c.apply(func() { c.web.VirtualRouterID++ })
		c.a.want("", 0, "")
	})
}

func TestASuccessorReportsThatItsRulesWereMissing(t *testing.T) {
	run(t, time.Minute, func(c *cluster) {
		wantWarnings := func(when string, after time.Duration, want int) {
			sleep(after)
			if got := c.b.Warnings(); len(got) != want {
				c.Errorf("%s: %v, want %d warnings", when, got, want)
			}
		}

		c.move(c.b)
		wantWarnings("at first", 5*time.Second, 0)

		c.with(func() { c.b.forwardsUntil = time.Time{} })
		wantWarnings("after a flush", 2*time.Second, 1)
		c.wantPath("ba")

		wantWarnings("later in the drain", interruptionNotice, 0)
		c.wantPath("ba")

		wantWarnings("after the drain", time.Minute, 0)
	})
}
