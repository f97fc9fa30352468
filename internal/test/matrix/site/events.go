package site

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// course is when and where an event happened.
type course struct {
	start, end time.Time
	// moved is when the VIP first began to move, or zero.
	moved time.Time
	// renewed is when lasting clients began to replace their connections before a crash, or zero.
	renewed time.Time
	// drained is the name of the server that is drained at the end, or "".
	drained string
}

const (
	// recoveryTime covers three failed checks or probes, and a client's next retransmission after them.
	recoveryTime = 20 * time.Second
	// goneTime also covers the wait before the clients of a host that is gone are reset.
	goneTime = recoveryTime + 30*time.Second
	// quietTime covers the same checks where no client should notice, and the 10 s that status may take.
	quietTime = 14 * time.Second
	// pause separates the steps of an event, so that every client sends a few requests between them.
	pause = 4 * time.Second
)

// causeEvent returns when the event's effects are over.
func (s *site) causeEvent(ctx context.Context) (c course, err error) {
	c.start = time.Now()
	busiest, _ := s.clients.record.busiest(c.start)
	victim := s.servers[max(0, slices.IndexFunc(s.servers, func(server *server) bool { return server.host.Name() == busiest }))]

	wait := func(d time.Duration) step { return func() error { return lab.Sleep(ctx, d) } }
	do := func(f func()) step { return func() error { f(); return nil } }
	inUse := func(n int) step { return func() error { return s.awaitServersInUse(ctx, n) } }
	drain := func(method string) step { return func() error { return s.drain(ctx, method, victim) } }
	exit, restart := do(victim.stop), func() error { return victim.start(ctx) }
	failOver := func() error {
		c.moved = time.Now()
		return s.failOver(ctx)
	}

	silenceTime := recoveryTime
	if s.row.Has(matrix.Lasting) && !s.row.Has(matrix.ExpiresConnections) {
		silenceTime = goneTime
	}

	steps := map[matrix.Value][]step{
		matrix.NoEvent:   {wait(quietTime)},
		matrix.Exit:      {exit, wait(recoveryTime)},
		matrix.Silence:   {victim.host.Isolate, wait(silenceTime)},
		matrix.Stall:     {do(func() { victim.isStalled.Store(true) }), wait(recoveryTime)},
		matrix.Errors:    {do(func() { victim.isFailing.Store(true) }), wait(recoveryTime)},
		matrix.Restart:   {exit, wait(time.Second), restart, wait(quietTime)},
		matrix.PageMoves: {do(s.movePage), wait(recoveryTime)},
		matrix.Drain:     {drain(http.MethodPost), do(func() { c.drained = victim.host.Name() }), wait(2 * pause)},
		matrix.Failover:  {failOver, wait(pause), func() error { return s.failBack(ctx) }, wait(2 * pause)},
		matrix.Crash:     {func() error { return s.crash(ctx, &c) }, wait(recoveryTime)},
		matrix.OptOut:    {func() error { return s.optOut(ctx) }, wait(quietTime)},

		matrix.DrainThenFailover: {drain(http.MethodPost), wait(pause), drain(http.MethodDelete), wait(pause), failOver, wait(pause)},
		matrix.ExitThenFailover:  {exit, inUse(serverCount - 1), wait(pause), restart, inUse(serverCount), wait(pause), failOver, wait(pause)},
	}

	// A service that has never worked is a finding already, and only its status is still of interest.
	event := s.row.Event()
	if busiest == "" {
		event = matrix.NoEvent
	}

	for _, step := range steps[event] {
		if err := step(); err != nil {
			return c, err
		}
	}

	c.end = time.Now()
	return c, nil
}

// step is a part of an event.
type step func() error

func (s *site) movePage() {
	for _, server := range s.servers {
		server.hasMovedPage.Store(true)
	}
}

func (s *site) drain(ctx context.Context, method string, victim *server) error {
	path := fmt.Sprintf("%s/real-servers/%s/drain", servicePath, victim.endpoint(servicePort))
	for _, d := range s.Directors {
		if _, err := s.call(ctx, d, request{method: method, path: path}); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) failOver(ctx context.Context) error {
	// The agent declines while the backup is not ready.
	err := lab.Await(ctx, func() error {
		_, err := s.call(ctx, s.D1, request{method: http.MethodPost, path: instancePath + "/failover"})
		return err
	})
	if err != nil {
		return err
	}
	return s.awaitActive(ctx, s.D2, s.D1)
}

func (s *site) failBack(ctx context.Context) error {
	if _, err := s.call(ctx, s.D1, request{method: http.MethodDelete, path: instancePath + "/failover"}); err != nil {
		return err
	}
	return s.awaitActive(ctx, s.D1, s.D2)
}

// crash comes right after half of the lasting clients have opened a new connection, which sync must have copied too.
func (s *site) crash(ctx context.Context, c *course) error {
	c.renewed = time.Now()
	for client := range matrix.Clients / 2 {
		s.clients.reconnects[client].Store(true)
	}
	if err := lab.Sleep(ctx, requestInterval+requestInterval/matrix.Clients); err != nil {
		return err
	}

	c.moved = time.Now()
	err := errors.Join(s.D1.Host.Isolate(), s.D1.Kill())
	if s.row.Has(matrix.NAT) {
		err = errors.Join(err, s.D1.Host.IP(ctx, "link set eth1 down"))
	}
	return err
}

func (s *site) optOut(ctx context.Context) error {
	write := request{method: http.MethodPut, path: servicePath, body: s.virtualServer(matrix.Plain).String(), isVerified: true}
	for _, d := range slices.Backward(s.Directors) {
		if _, err := s.call(ctx, d, write); err != nil {
			return err
		}
	}
	return nil
}
