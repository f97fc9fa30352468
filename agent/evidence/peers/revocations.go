package peers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// comparisonTimeout leaves a director time to report on its other partners while one is dead.
const comparisonTimeout = requestTimeout / 2

// UnfinishedRevocations warns of each revoked token, given by its hash, that a partner accepts. It skips unreachable partners.
func (p *Directory) UnfinishedRevocations(ctx context.Context, revoked []string) spec.Warnings {
	if len(revoked) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()

	partners := p.Known()
	names := slices.Sorted(maps.Keys(partners))
	found := make([]spec.Warnings, len(names))

	var asking sync.WaitGroup
	for i, name := range names {
		asking.Go(func() { found[i] = p.acceptedBy(ctx, name, partners[name], revoked) })
	}
	asking.Wait()
	return slices.Concat(found...)
}

func (p *Directory) acceptedBy(ctx context.Context, partner, endpoint string, revoked []string) (all spec.Warnings) {
	d, err := p.Open(partner, endpoint)
	if err != nil {
		return nil // the partner is reported as unreachable
	}

	accepted, err := d.(cachedClient).AcceptedTokens(ctx, revoked)
	if rejection, responded := errors.AsType[*client.Error](err); responded {
		return spec.Warnings{uncheckedRevocations(partner + " cannot be asked: " + rejection.Reason())}
	}

	for _, name := range accepted {
		name = spec.Printable(name)
		command := spec.ShellCommand("lvs-agent", "token", "revoke", name)
		all = append(all, spec.Warning{
			Code:    spec.WarningRevokedTokenAccepted,
			Message: fmt.Sprintf("%s still accepts the revoked token %q", partner, name),
			Fix:     spec.FixByRunning("on "+partner+", run", command),
			Step:    spec.Offer("unless the token was revoked by mistake", command).On(partner),
		})
	}
	return all
}

// uncheckedRevocations is the warning for a check that has failed, which must not pass for a good result.
func uncheckedRevocations(why string) spec.Warning {
	return spec.Warning{Code: spec.WarningRevokedTokenAccepted, Message: "a partner may still accept a revoked token: " + why}
}

// Report is Ask for an operator. It also has each director check the tokens that it has revoked.
func (c *Reader) Report(ctx context.Context) spec.Cluster {
	members := c.everyone()
	cluster := c.ask(ctx, members)
	return withRevocations(ctx, cluster, func(i int) (Director, error) { return members[i].open() })
}

// withRevocations adds the unfinished revocations of each director to its warnings. open returns a director by its index.
func withRevocations(ctx context.Context, cluster spec.Cluster, open func(i int) (Director, error)) spec.Cluster {
	// Statuses are shared with other callers, so they are copied.
	cluster.Directors = slices.Clone(cluster.Directors)

	var asking sync.WaitGroup
	for i, d := range cluster.Directors {
		if d.Status == nil || d.Status.RevokedTokens == 0 {
			continue
		}

		asking.Go(func() {
			status := *d.Status
			unfinished := askRevoker(ctx, func() (Director, error) { return open(i) })
			status.WarningFields = slices.Concat(status.WarningDetails, unfinished).Fields()
			cluster.Directors[i].Status = &status
		})
	}
	asking.Wait()
	return cluster
}

func askRevoker(ctx context.Context, open func() (Director, error)) (warnings spec.Warnings) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	d, err := open()
	if err == nil {
		warnings, err = d.UnfinishedRevocations(ctx)
	}
	if err != nil {
		return spec.Warnings{uncheckedRevocations(reasonForOperator(err))}
	}
	return warnings
}
