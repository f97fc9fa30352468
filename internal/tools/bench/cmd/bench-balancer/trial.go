package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

const (
	// patience limits a response. It covers the retransmissions during a takeover.
	patience = 15 * time.Second
	// undisturbed is the length of the control, in which the clients run before the fault.
	undisturbed = 10 * time.Second
	// settle lets the clients notice the effects of a move.
	settle = 5 * time.Second
)

// clients send each request on a new connection.
type clients struct {
	// interval is the time between two requests, and timeout limits the response to one.
	interval, timeout time.Duration
}

var (
	steadyClients    = clients{interval: 20 * time.Millisecond, timeout: patience}
	impatientClients = clients{interval: 20 * time.Millisecond, timeout: 5 * time.Second}
	slowClients      = clients{interval: 400 * time.Millisecond, timeout: 10 * time.Second}
)

// outcome is what the clients saw in one row.
type outcome struct {
	// failedBefore counts the failed requests of the control, and failed those after it.
	failedBefore, failed int
	// recovered counts the failed ones that a retransmission has saved, if the row follows them.
	served, recovered int
	causes            string
	// failingFor is the time from the fault until the last failed request was sent.
	failingFor time.Duration
	// opened counts the lasting connections, and broken has the errors of those that broke.
	opened int
	broken []error
}

func (o outcome) String() string {
	text := fmt.Sprintf("%d of %d requests failed", o.failed, o.failed+o.served)
	if o.opened > 0 {
		text += fmt.Sprintf(", and %d of %d connections broke", len(o.broken), o.opened)
	}
	if o.causes != "" {
		text += "\n  requests: " + o.causes
	}
	if len(o.broken) > 0 {
		text += "\n  first connection: " + o.broken[0].Error()
	}
	return text
}

// try measures a row, and repairs the site.
func (s *site) try(ctx context.Context, w row) (o outcome, err error) {
	if err = s.awaitNormal(ctx); err == nil {
		o, err = s.observe(ctx, w)
	}
	for _, next := range []step{w.verify, w.repair} {
		if err == nil && next != nil {
			err = next(ctx, s)
		}
	}
	if err != nil {
		return o, fmt.Errorf("%w\n%s", err, s.logs(ctx))
	}
	return o, nil
}

// observe runs the clients during the row's control and its fault.
func (s *site) observe(ctx context.Context, w row) (o outcome, err error) {
	c := cmp.Or(w.clients, steadyClients)
	probe := traffic.NewProbe(s.Client, s.service, c.interval)
	probe.Patience, probe.FollowsLosses = c.timeout, w.loss == noRequest || w.loss == onlyTime
	lasting := connections{service: s.service}
	var faultAt time.Time

	running, stop := context.WithCancel(ctx)
	group, running := errgroup.WithContext(running)
	group.Go(func() error { return probe.Run(running) })
	if w.loss == someTraffic || w.loss == noConnection || w.loss == onlyTime {
		group.Go(func() error { return lasting.run(running, s.Client) })
	}
	group.Go(func() error {
		defer stop()
		time.Sleep(undisturbed)
		if err := w.phase(ctx, s); err != nil {
			return err
		}
		o.failedBefore = probe.Failures()
		probe.Reset()

		faultAt = time.Now()
		if err := w.fault(ctx, s); err != nil {
			return err
		}
		time.Sleep(w.watch)
		return ctx.Err()
	})
	err = group.Wait()

	o.failed, o.causes, o.opened, o.broken = probe.Failures(), probe.Causes(), lasting.opened, lasting.broken
	o.recovered = probe.Recovered()
	o.failingFor = max(0, probe.LastFailure().Sub(faultAt))
	for _, n := range probe.Answers() {
		o.served += n
	}
	return o, err
}
