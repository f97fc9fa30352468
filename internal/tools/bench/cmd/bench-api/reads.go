package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureReads measures conditional requests for an unchanged snapshot, against the agent and a baseline server.
func measureReads(ctx context.Context, s settings, p *pair, r *bench.Report) (err error) {
	endpoint, stop, err := p.startPlainServer(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	plain, err := p.read(ctx, s, endpoint)
	if err != nil {
		return err
	}
	p.adverts.reset()
	ours, err := p.read(ctx, s, p.D1.Endpoint)
	if err != nil {
		return err
	}
	what := fmt.Sprintf("reads of an unchanged snapshot by %d clients", s.readers)
	const peer = "net/http that says 304 alone"
	r.Add(what+": answered", bench.PerSecond, bench.Bound{AtLeast: float64(s.reads)}, bench.Ours(ours.perSecond),
		bench.Peer(peer, plain.perSecond))
	r.Add("  99 % within", bench.Seconds, bench.Bound{}, bench.Ours(ours.slowest.Seconds()), bench.Peer(peer, plain.slowest.Seconds()))
	p.adverts.report(r, s.routers)
	return nil
}

type reading struct {
	perSecond float64
	slowest   time.Duration // 99th percentile
}

func (p *pair) read(ctx context.Context, s settings, endpoint string) (reading, error) {
	took := make([][]time.Duration, s.readers)
	err := p.runClients(ctx, endpoint, s.readers, s.duration,
		func(ctx context.Context, number int, c *client, _ time.Time) error {
			etag, err := c.do(c.request(http.MethodGet, "/v1/snapshot", "", ""), http.StatusOK)
			if err != nil {
				return err
			}
			again := c.request(http.MethodGet, "/v1/snapshot", "", "If-None-Match: "+etag+"\r\n")
			for ctx.Err() == nil {
				began := time.Now()
				if _, err := c.do(again, http.StatusNotModified); err != nil {
					return err
				}
				took[number] = append(took[number], time.Since(began))
			}
			return nil
		})
	all := slices.Concat(took...)
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("nothing was answered in %s", s.duration)
	}
	if err != nil {
		return reading{}, err
	}
	slices.Sort(all)
	return reading{perSecond: float64(len(all)) / s.duration.Seconds(), slowest: all[len(all)*99/100]}, nil
}

// startPlainServer starts the server on the agent's host.
func (p *pair) startPlainServer(ctx context.Context) (endpoint string, stop func() error, err error) {
	cert, key, err := p.Agent.CA.Issue("plain", bench.Address1())
	if err != nil {
		return "", nil, err
	}
	return startPlainServer(ctx, p.D1.Host, plainServer{cert: cert, key: key, listen: bench.Address1().String() + ":8444"})
}
