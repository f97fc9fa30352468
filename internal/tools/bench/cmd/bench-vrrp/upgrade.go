package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureUpgrade upgrades the active agent in place and reports what its backup sees on the wire.
func measureUpgrade(ctx context.Context, s settings, dir string, r *bench.Report) (err error) {
	v := virtualRouters{count: 1, interval: s.interval}
	p, err := newAgentPair(ctx, s.agent, dir, v)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.preferred.stop(), p.other.stop(), p.close()) }()
	if err := p.startInTurn(ctx, v); err != nil {
		return err
	}
	gaps, before := bench.Ours(), p.wire.transitionCount()
	for range s.runs {
		p.wire.resetSilence()
		if err := p.upgrade(ctx); err != nil {
			return err
		}
		gaps.Values = append(gaps.Values, p.wire.longestSilence().Seconds())
	}
	r.Add(fmt.Sprintf("%s, %d upgrades: longest advert gap", v, s.runs), bench.Seconds, bench.Bound{Below: 3 * v.interval.Seconds()}, gaps)
	r.Add("  unwanted transitions", bench.Number, bench.Bound{Below: 1}, bench.Ours(float64(p.wire.transitionCount()-before)))
	return nil
}

// upgrade replaces the preferred agent's process, and returns when the new process advertises steadily.
func (p *pair) upgrade(ctx context.Context) error {
	active, ok := p.preferred.(*agent)
	if !ok {
		return errors.New("only an agent can be upgraded in place")
	}
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := active.Upgrade(ctx); err != nil {
		return err
	}
	const steadyAdverts = 5
	for range steadyAdverts {
		if _, err := p.wire.next(ctx, from(bench.Address1())); err != nil {
			return err
		}
	}
	return nil
}
