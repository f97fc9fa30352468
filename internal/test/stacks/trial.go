package stacks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

const (
	// settleTime is how long an outcome must last to count.
	settleTime = 2 * time.Second
	// recoveryLimit ends a trial whose outcome does not come.
	recoveryLimit = time.Minute
)

// Deploy starts the service and then the agents or the peer. It returns when d1 serves the client and all is well.
func (k Stack) Deploy(ctx context.Context, s *Site) error {
	if err := k.Start(ctx, s); err != nil {
		return err
	}

	startVIP := k.Peer.Start
	if s.UsesAgent {
		startVIP = k.applyModule
	}
	if err := startVIP(ctx, s); err != nil {
		return err
	}

	return k.AwaitServer(ctx, s, "d1")
}

func (k Stack) applyModule(ctx context.Context, s *Site) error {
	if err := s.StartAgents(ctx); err != nil {
		return err
	}

	output, err := s.Apply(ctx, k.Configuration)
	if err != nil {
		return err
	}
	if len(director.Warnings(output)) > 0 {
		return fmt.Errorf("a correct configuration gives warnings:\n%s", output)
	}

	return s.AwaitAllIsWell(ctx)
}

// AwaitServer waits until a director serves a new client on the VIP.
func (k Stack) AwaitServer(ctx context.Context, s *Site, name string) error {
	return lab.Await(ctx, func() error {
		session := k.NewSession(s)
		defer session.Close()

		r, err := request(ctx, session)
		if err == nil && r.server != name {
			return fmt.Errorf("%s serves the client, not %s", r.server, name)
		}
		return err
	})
}

// Result is what a fault cost.
type Result struct {
	// Gap is the client's longest time without a response.
	Gap time.Duration
	// Servers has the directors that served the client, with one entry for each turn.
	Servers []string
	// Lost counts the acknowledged writes that the final server lacks. It is unknown unless Counted.
	Lost    int
	Counted bool
	Served  bool
	Status  Status
	// Surviving counts the Downloads from before the fault that still receive data in the end.
	Downloads, Surviving int

	// WrongServer and WrongStatus describe how the outcome differs from what the fault expects.
	WrongServer, WrongStatus error
	// WrongCost describes how the fault's limits were exceeded.
	WrongCost error
}

// Try injects a fault under a client. An error means that the measurement failed.
func (k Stack) Try(ctx context.Context, s *Site, f Fault) (Result, error) {
	downloads, err := s.startDownloads(ctx, k.DownloadsFrom)
	defer downloads.close()
	if err != nil {
		return Result{}, err
	}

	h, err := k.record(ctx, s, f)
	if err != nil {
		return Result{}, err
	}

	result := f.judge(h, s.UsesAgent)
	result.WrongStatus = errors.Join(result.WrongStatus, h.checkStatuses())
	result.WrongServer = errors.Join(result.WrongServer, f.checkMoves(result.Servers))
	if len(downloads) > 0 {
		result.Downloads, result.Surviving = len(downloads), downloads.surviving(ctx)
		result.WrongServer = errors.Join(result.WrongServer, f.checkDownloads(result))
	}

	hasDatabase := result.Served || f.Primary != ""
	result.Counted = k.Stored != nil && hasDatabase
	if result.Counted {
		err = lab.Await(ctx, func() error {
			stored, err := k.Stored(ctx, s, cmp.Or(f.Primary, VIP))
			result.Lost = h.lost(stored)
			return err
		})
	}

	result.WrongCost = f.checkCost(result, h.failures)
	return result, err
}

// record returns the history up to the expected outcome, or up to recoveryLimit.
func (k Stack) record(ctx context.Context, s *Site, f Fault) (history, error) {
	o := observe(ctx, s, k.NewSession(s))
	defer o.stop()

	if err := errors.Join(lab.Sleep(ctx, time.Second), f.Inject(ctx, s)); err != nil {
		return history{}, err
	}

	earliest := time.Now().Add(max(f.Watch, settleTime))
	deadline := earliest.Add(recoveryLimit)
	for {
		h := o.soFar()
		result := f.judge(h, s.UsesAgent)

		// A status from before the fault says nothing about it.
		statusIsNew := !s.UsesAgent || result.Status.Asked.After(earliest)
		asExpected := h.ended.After(earliest) && statusIsNew && result.WrongServer == nil && result.WrongStatus == nil
		if asExpected || time.Now().After(deadline) {
			return h, nil
		}

		if err := lab.Sleep(ctx, statusPace/2); err != nil {
			return history{}, err
		}
	}
}

// judge compares the end of a history with the fault's expectations.
func (f Fault) judge(h history, hasStatus bool) Result {
	r := Result{Gap: h.gap(h.began, h.ended), Servers: h.servers(h.began)}

	// Status waits for a director that is down, so the outcome must have lasted since before it was asked.
	recently := h.ended.Add(-settleTime)
	if len(h.statuses) > 0 {
		r.Status = h.statuses[len(h.statuses)-1]
		recently = r.Status.Asked.Add(-settleTime)
	}

	r.Served = h.gap(recently, h.ended) < requestTimeout
	r.WrongServer = f.checkServer(r, h.servers(recently))
	if hasStatus {
		r.WrongStatus = f.checkFinalStatus(r)
	}
	return r
}

func (f Fault) checkServer(r Result, recent []string) error {
	switch {
	case f.Server == Nowhere && len(recent) > 0:
		return fmt.Errorf("%v still serves the client", recent)
	case f.Server == Nowhere:
		return nil
	case !r.Served || len(recent) != 1:
		return errors.New("no director serves the client steadily in the end")
	case f.Server == Moves && recent[0] == "d1":
		return errors.New("d1 serves the client in the end")
	}
	return nil
}

// checkMoves is separate from judge, because no wait undoes a move.
func (f Fault) checkMoves(servers []string) error {
	switch mustStay := f.Server == Stays || f.Server == Undisturbed; {
	case f.Server == Moves && len(servers) > 2:
		return fmt.Errorf("the client moved more than once: %v", servers)
	case mustStay && !slices.Equal(servers, []string{"d1"}):
		return fmt.Errorf("the client did not stay on d1: %v", servers)
	}
	return nil
}

func (f Fault) checkCost(r Result, failures int) error {
	switch {
	case f.Server == Undisturbed && failures+r.Lost > 0:
		return fmt.Errorf("%d requests failed, and %d writes are lost", failures, r.Lost)
	case f.Limit == nil:
		return nil
	case r.Lost > f.Limit.Lost:
		return fmt.Errorf("%d writes are lost, and the limit is %d", r.Lost, f.Limit.Lost)
	case f.Limit.Gap > 0 && r.Gap > f.Limit.Gap:
		return fmt.Errorf("the gap is %s, and the limit is %s", r.Gap, f.Limit.Gap)
	}
	return nil
}

func (f Fault) checkFinalStatus(r Result) error {
	switch status := r.Status; {
	case status.Text == "":
		return errors.New("status does not respond")
	case f.Unverifiable && !strings.HasPrefix(status.Headline(), "not known to be served"):
		return fmt.Errorf("status does not report the service as unknown:\n%s", status.Text)
	case !f.Unverifiable && status.reportsOutage() == r.Served:
		return fmt.Errorf("status is wrong about whether the client is served:\n%s", status.Text)
	case status.AllIsWell != f.Recovers:
		return fmt.Errorf("status is wrong about whether a fault remains:\n%s", status.Text)
	case !regexp.MustCompile(f.Mentions).MatchString(status.Text):
		return fmt.Errorf("status does not mention %s:\n%s", f.Mentions, status.Text)
	}
	return nil
}
