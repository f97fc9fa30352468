package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureWrites changes weights first at a fixed rate, regardless of outstanding responses, and then as fast as the agent responds.
func measureWrites(ctx context.Context, s settings, p *pair, r *bench.Report) error {
	p.adverts.reset()
	took, err := p.write(ctx, s, float64(s.writes))
	if err != nil {
		return err
	}
	what := fmt.Sprintf("%d writes a second by %d clients", s.writes, s.writers)
	r.Add(what+": answered", bench.PerSecond, bench.Bound{AtLeast: 0.99 * float64(s.writes)},
		bench.Ours(float64(len(took))/s.duration.Seconds()))
	r.Add("  half of them within, from when it was due", bench.Seconds, bench.Bound{}, bench.Ours(took[len(took)/2].Seconds()))
	r.Add("  99 % within", bench.Seconds, bench.Bound{Below: 0.05}, bench.Ours(took[len(took)*99/100].Seconds()))
	p.adverts.report(r, s.routers)

	p.adverts.reset()
	if took, err = p.write(ctx, s, 0); err != nil {
		return err
	}
	r.Add("as many writes as there can be: answered", bench.PerSecond, bench.Bound{}, bench.Ours(float64(len(took))/s.duration.Seconds()))
	p.adverts.report(r, s.routers)
	return nil
}

// write returns how long each write took, in order; a rate of 0 is as fast as possible.
func (p *pair) write(ctx context.Context, s settings, rate float64) ([]time.Duration, error) {
	took := make([][]time.Duration, s.writers)
	err := p.runClients(ctx, p.D1.Endpoint, s.writers, s.duration,
		func(ctx context.Context, number int, c *client, began time.Time) error {
			for n := number; ctx.Err() == nil; n += s.writers {
				due := time.Now()
				if rate > 0 {
					due = began.Add(time.Duration(float64(n) / rate * float64(time.Second)))
				}
				select {
				case <-ctx.Done():
					return nil
				case <-time.After(time.Until(due)):
				}
				service := n%s.services + 1
				path := fmt.Sprintf("/v1/virtual-servers/s%d/real-servers/%s", service,
					bench.Server(service, n/s.services%s.servers))
				if _, err := c.do(c.request(http.MethodPut, path, `{"weight":`+strconv.Itoa(1+n%60000)+`}`, ""),
					http.StatusOK); err != nil {
					return err
				}
				took[number] = append(took[number], time.Since(due))
			}
			return nil
		})
	all := slices.Concat(took...)
	slices.Sort(all)
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("nothing was answered in %s", s.duration)
	}
	return all, err
}
