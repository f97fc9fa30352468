package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// statusPace is the pause between two readings of the status.
const statusPace = 5 * time.Second

// conditions are what a healthy pair must endure without a move.
type conditions struct {
	duration, delay time.Duration
	burners, loss   int
}

// control adds the evidence that a condition was in effect to the report.
type control func(*bench.Report) error

func (c conditions) measure(ctx context.Context, with setup, r *bench.Report) (err error) {
	s, err := newSite(ctx, with, proxyPair, agent{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()

	if err := s.checkUndisturbed(ctx); err != nil {
		return err
	}
	before := s.transitions()
	if before == 0 {
		return errors.New("the logs do not show the first election, so they would not show a move")
	}

	var controls []control
	for _, impose := range []func(context.Context, *site) (control, error){c.slowAPI, c.losePackets, c.burnCPU} {
		evidence, err := impose(ctx, s)
		if err != nil {
			return err
		}
		controls = append(controls, evidence)
	}

	stop := s.observe(ctx)
	readings, alarms, err := s.countAlarms(ctx, c.duration)
	h, failure := stop()
	if err := errors.Join(err, failure); err != nil {
		return err
	}

	transitions := s.transitions() - before
	if transitions > 0 || s.verbose {
		fmt.Println(s.logs())
	}

	none, served := bench.Bound{Below: 1}, 100*float64(len(h.served()))/float64(max(1, len(h.results)))
	r.Add(fmt.Sprintf("healthy pair for %s: moves", c.duration), bench.Number, none, bench.Ours(float64(h.moves())))
	r.Add("  VRRP transitions", bench.Number, none, bench.Ours(float64(transitions)))
	r.Add("  requests served", bench.Percent, bench.Bound{AtLeast: 50}, bench.Ours(served))
	r.Add("  status readings", bench.Number, bench.Bound{AtLeast: 1}, bench.Ours(readings))
	r.Add("  false alarms", bench.Number, none, bench.Ours(alarms))
	for _, evidence := range controls {
		err = errors.Join(err, evidence(r))
	}
	return err
}

// transitions counts the changes of VRRP state in the logs, which show even a move that is too brief for the client.
func (s *site) transitions() int {
	return strings.Count(s.logs(), `msg="state changed" instance=`)
}

// countAlarms reads the status on each director in turn, and prints every alarm.
func (s *site) countAlarms(ctx context.Context, d time.Duration) (readings, alarms float64, err error) {
	end := time.Now().Add(d)
	for n := s.nodes[d1]; time.Now().Before(end); n = s.nodes[n.partner()] {
		reported, err := s.status(ctx, n)
		if err != nil {
			return 0, 0, err
		}

		readings++
		if !reported.allIsWell || reported.servedz != "ok" {
			alarms++
			fmt.Printf("alarm on %s at %s:\n%s\n", nodeName(n.index), time.Now().Format(time.TimeOnly), reported)
		}

		if err := sleep(ctx, statusPace); err != nil {
			return 0, 0, err
		}
	}
	return readings, alarms, nil
}

// slowAPI makes the directors read each other through relays. Its control times a request that has to read the partner.
func (c conditions) slowAPI(ctx context.Context, s *site) (control, error) {
	for _, n := range s.nodes {
		listener, err := n.Host.Listen(ctx, "tcp", nodeAddress(n.index)+":9443")
		if err != nil {
			return nil, err
		}
		s.undo = append(s.undo, listener.Close)
		go relayAPI(ctx, listener, n, c.delay)

		if err := s.nodes[n.partner()].setPartner(ctx, "https://"+listener.Addr().String()); err != nil {
			return nil, err
		}
	}

	return func(r *bench.Report) error {
		for _, n := range s.nodes {
			began := time.Now()
			if _, _, err := n.Call(ctx, http.MethodGet, "/v1/cluster", ""); err != nil {
				return err
			}
			r.Add("  time for "+nodeName(n.index)+" to read its partner", bench.Seconds, bench.Bound{AtLeast: c.delay.Seconds()},
				bench.Ours(time.Since(began).Seconds()))
		}
		return nil
	}, nil
}

func (c conditions) losePackets(ctx context.Context, s *site) (control, error) {
	return func(r *bench.Report) error {
		dropped, droppedErr := s.packets(ctx, "dropped")
		seen, seenErr := s.packets(ctx, "seen")
		r.Add("  packets lost", bench.Percent, bench.Bound{AtLeast: 0.7 * float64(c.loss)}, bench.Ours(100*dropped/max(1, seen)))
		return errors.Join(droppedErr, seenErr)
	}, s.filter(ctx, fmt.Sprintf("numgen random mod 100 < %d", c.loss))
}

// burnCPU starts busy processes that have the same scheduling priority as the agents and the proxies.
func (c conditions) burnCPU(ctx context.Context, s *site) (control, error) {
	began := time.Now()

	var pids []int
	for range c.burners {
		burner := s.client.Command(ctx, "sh", "-c", "while :; do :; done")
		if err := burner.Start(); err != nil {
			return nil, err
		}
		go func() { _ = burner.Wait() }() // closing the site kills it
		pids = append(pids, burner.Process.Pid)
	}

	return func(r *bench.Report) error {
		var used time.Duration
		for _, pid := range pids {
			used += bench.UsageOf(pid).Time
		}

		// The bound is low because other work on the host, which is load too, takes time from the burners.
		bound := bench.Bound{AtLeast: 0.1 * float64(min(c.burners, runtime.NumCPU()))}
		r.Add("  CPU of the burners", bench.Core, bound, bench.Ours(used.Seconds()/time.Since(began).Seconds()))
		return nil
	}, nil
}
