package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// The timers of both configurations, which are the agent's defaults.
const (
	advertInterval = time.Second
	checkInterval  = 2 * time.Second
	// fall is the number of failed checks that remove a backend.
	fall = 3
)

// step changes or inspects a site.
type step func(context.Context, *site) error

// row is one failure. Before it, d1 has the VIP and both backends serve.
type row struct {
	name, scenario string
	// phase waits for the same point of a timer's period in every trial, so that chance does not decide the winner.
	phase step
	fault step
	// watch is how long the clients continue after the fault.
	watch time.Duration
	// verify returns an error unless the fault has taken effect. It is nil if fault itself proves that.
	verify step
	// repair prepares the site for the next row, after the clients have stopped. It may be nil.
	repair step
	loss   loss
	// clients are steadyClients if they are the zero value.
	clients clients
	// inAllSetups means that the row is not only in mainPart.
	inAllSetups bool
}

// loss is what a failure may cost the clients, which decides how it is measured.
type loss int

const (
	// oneBackend is the share of a failed backend. It is measured as a time, because a hash does not divide a few hundred
	// requests evenly. No director can save the backend's connections, so they are not counted.
	oneBackend loss = iota
	// noRequest is measured like oneBackend, and also counts the requests that no retransmission has saved.
	noRequest
	// fewRequests is a number of requests.
	fewRequests
	// someTraffic is a number of requests and connections.
	someTraffic
	// noConnection is measured like someTraffic, but the agent guarantees that no connection breaks.
	noConnection
	// onlyTime is like noConnection, and the agent also guarantees that retransmissions save every request.
	onlyTime
)

// detection outlasts the time that either program needs to remove a backend or to replace a director.
const detection = 15 * time.Second

// rows ends with the crash, which is not repaired.
var rows = []row{{
	// This is first, because wlc avoids a backend for the entries that an earlier failure has left.
	name: "stall", scenario: "a backend stalls, while its check passes", loss: fewRequests, clients: slowClients,
	phase: betweenChecks, watch: stalledRequests * slowClients.interval,
	fault: setStalled(true), verify: requestsHaveStalled, repair: setStalled(false),
}, {
	name: "backend", scenario: "a backend's server exits", loss: oneBackend,
	phase: betweenChecks, watch: detection, verify: oneBackendServes,
	fault:  func(_ context.Context, s *site) error { return s.backends[0].stop() },
	repair: func(ctx context.Context, s *site) error { return s.backends[0].start(ctx) },
}, {
	name: "vip", scenario: "a backend loses the VIP", loss: oneBackend,
	phase: betweenChecks, watch: detection, verify: oneBackendServes,
	fault:  func(ctx context.Context, s *site) error { return s.backends[0].removeVIP(ctx) },
	repair: func(_ context.Context, s *site) error { return s.backends[0].addVIP() },
}, {
	name: "power", scenario: "a backend loses power", loss: noRequest, clients: impatientClients,
	phase: betweenChecks, watch: detection, verify: oneBackendServes,
	fault:  func(_ context.Context, s *site) error { return s.backends[0].host.Isolate() },
	repair: func(_ context.Context, s *site) error { return s.backends[0].host.Restore() },
}, {
	name: "page", scenario: "the health page moves on all backends", loss: noConnection,
	phase: betweenChecks, watch: detection, verify: checksMissedThePage,
	fault: setPageMoved(true), repair: setPageMoved(false),
}, {
	name: "failover", scenario: "planned failover and return", loss: noConnection,
	phase: betweenAdverts, watch: settle, fault: failOverAndReturn,
}, {
	name: "reboot", scenario: "the active director reboots and returns", loss: noConnection,
	phase: betweenAdverts, watch: settle, fault: reboot,
}, {
	name: "pause4", scenario: "the active director is paused for 4 s", loss: onlyTime, inAllSetups: true,
	phase: betweenAdverts, watch: settle, fault: pauseFor(4 * time.Second),
}, {
	name: "pause8", scenario: "the active director is paused for 8 s", loss: onlyTime, inAllSetups: true,
	phase: betweenAdverts, watch: settle, fault: pauseFor(8 * time.Second),
}, {
	name: "crash", scenario: "the active director loses power", loss: someTraffic, inAllSetups: true,
	phase: betweenAdverts, watch: detection, fault: cutPower,
	verify: func(ctx context.Context, s *site) error { return s.servedBy(ctx, len(s.backends)) },
}}

func rowNames() (names []string) {
	for _, w := range rows {
		names = append(names, w.name)
	}
	return names
}

func betweenChecks(_ context.Context, s *site) error {
	defer time.Sleep(checkInterval / 2)
	return s.backends[0].awaitCheck()
}

func betweenAdverts(_ context.Context, s *site) error {
	defer time.Sleep(advertInterval / 2)
	if s.service.Addr().Is6() {
		return s.Client.AwaitIPv6Advert(3 * advertInterval)
	}
	return s.Client.AwaitAdvert(3 * advertInterval)
}

func oneBackendServes(ctx context.Context, s *site) error { return s.servedBy(ctx, 1) }

// stalledRequests is how many requests the clients send while a backend is stalled.
const stalledRequests = 60

// setStalled also gives each program its best scheduler for that.
func setStalled(isStalled bool) step {
	return func(ctx context.Context, s *site) error {
		s.backends[0].isStalled.Store(isStalled)

		command := s.program.schedulerCommand(s.service, isStalled)
		_, err := vms.Shell(ctx, s.Directors[vms.D1], command)
		return err
	}
}

func requestsHaveStalled(_ context.Context, s *site) error {
	if s.backends[0].stalls.Load() == 0 {
		return errors.New("the stalled backend has got no request")
	}
	return nil
}

func setPageMoved(moved bool) step {
	return func(_ context.Context, s *site) error {
		for _, b := range s.backends {
			b.pageMoved.Store(moved)
		}
		return nil
	}
}

func checksMissedThePage(_ context.Context, s *site) error {
	for _, b := range s.backends {
		if n := b.misses.Load(); n < fall {
			return fmt.Errorf("only %d checks of %s got status 404", n, b.host.Name())
		}
	}
	return nil
}

func failOverAndReturn(ctx context.Context, s *site) error {
	moveTo := func(holder int, command string) error {
		if _, err := vms.Shell(ctx, s.Directors[vms.D1], command); err != nil {
			return err
		}
		return s.AwaitHolder(ctx, holder, s.service.Addr())
	}

	begin, undo := s.program.failover()
	if err := moveTo(vms.D2, begin); err != nil {
		return err
	}
	time.Sleep(settle)
	return moveTo(vms.D1, undo)
}

// reboot runs systemctl reboot on d1, and returns when d1 has taken the VIP back.
func reboot(ctx context.Context, s *site) error {
	d1 := s.Directors[vms.D1]
	if err := d1.Reboot(ctx); err != nil {
		return err
	}
	if moved, err := s.Directors[vms.D2].Has(ctx, s.service.Addr()); !moved {
		return errors.Join(errors.New("d2 does not have the VIP while d1 boots"), err)
	}
	if err := d1.WaitBooted(ctx); err != nil {
		return err
	}
	return s.AwaitHolder(ctx, vms.D1, s.service.Addr())
}

// pauseFor returns when d1 has the VIP again.
func pauseFor(length time.Duration) step {
	return func(ctx context.Context, s *site) error {
		if err := s.Directors[vms.D1].Pause(ctx, length); err != nil {
			return err
		}

		// For a moment, d1 still has the VIP from before the pause.
		time.Sleep(2 * advertInterval)
		return s.AwaitHolder(ctx, vms.D1, s.service.Addr())
	}
}

// cutPower cuts the cable first, because that takes effect at a precise time.
func cutPower(_ context.Context, s *site) error {
	d1 := s.Directors[vms.D1]
	return errors.Join(d1.Cut("eth0"), d1.PowerCut())
}
