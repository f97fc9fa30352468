// Package drain implements lvs-agent drain. It checks all directors before it changes any.
package drain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/client/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// preflightTimeout keeps a dead director from delaying the others.
const preflightTimeout = 10 * time.Second

// Command is one run.
type Command struct {
	Target       Target
	Scope        client.DrainScope
	Undo         bool
	Wait         time.Duration
	MinRemaining int

	Out, Warnings io.Writer
}

// Run changes every director that has the target. One that is down does not stop it, but a rejection does.
func (c Command) Run(ctx context.Context, directors []*client.Client) error {
	found, errs := make([][]maintenance.Server, len(directors)), make([]error, len(directors))
	var checks sync.WaitGroup
	for i, director := range directors {
		checks.Go(func() { found[i], errs[i] = c.preflight(ctx, director) })
	}
	checks.Wait()

	if i := slices.IndexFunc(errs, isRejection); i >= 0 {
		return fmt.Errorf("nothing was changed: %w", errs[i])
	}
	if slices.Concat(found...) == nil && errors.Join(errs...) == nil {
		return fmt.Errorf("no director has real server %s: lvs-agent status lists them", c.Target)
	}

	// The drain ends even if a server stays unhealthy, because its check keeps it out.
	var unfinished error
	if c.Undo {
		unfinished = c.awaitHealthy(ctx, slices.Concat(found...))
	}

	var changed []maintenance.Server
	complete := 0
	for i, servers := range found {
		done, err := c.change(ctx, servers)
		changed = append(changed, done...)
		if errs[i] = errors.Join(errs[i], err); errs[i] == nil {
			complete++
		}
	}

	if !c.Undo {
		c.warnOfLastServers(ctx, changed)
		unfinished = c.awaitIdle(ctx, changed)
	}
	if err := errors.Join(errs...); err != nil {
		return errors.Join(unfinished, fmt.Errorf("%w\n%d of %d directors were changed: run the same command again when that is fixed",
			err, complete, len(directors)))
	}
	return unfinished
}

func isRejection(err error) bool {
	_, tooFew := errors.AsType[*maintenance.TooFewError](err)
	return tooFew || client.IsStatus(err, http.StatusUnauthorized) || client.IsStatus(err, http.StatusForbidden)
}

// preflight returns a director's servers that match, if the credential may drain them, and enough others remain.
func (c Command) preflight(ctx context.Context, director *client.Client) (servers []maintenance.Server, _ error) {
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()

	s, err := director.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	keys, err := c.Target.find(ctx, director, s)
	if err != nil {
		return nil, err
	}

	for _, key := range keys {
		server := maintenance.Server{Director: spec.Printable(s.Name), Client: director, Key: key}
		if err := director.MayDrain(ctx, key.String()); err != nil {
			return nil, err
		}
		if err := server.CheckRemaining(ctx, c.MinRemaining, keys...); err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	return servers, nil
}

// change drains or returns the servers of one director, and stops at the first error.
func (c Command) change(ctx context.Context, servers []maintenance.Server) (changed []maintenance.Server, _ error) {
	for _, s := range servers {
		result, err := c.changeOne(ctx, s)
		if client.IsStatus(err, http.StatusNotFound) {
			continue // only a stage has the server, so it has no drain to end
		}
		if err != nil {
			return changed, err
		}

		changed = append(changed, s)
		fmt.Fprintf(c.Out, "%s: %s %s\n", s.Director, s.Key, result)
	}
	return changed, nil
}

func (c Command) changeOne(ctx context.Context, s maintenance.Server) (result string, _ error) {
	if c.Undo {
		return "takes connections again", s.Client.EndDrain(ctx, s.Key.String(), c.Scope)
	}

	server, err := s.Client.Drain(ctx, s.Key.String(), c.Scope)
	if err != nil {
		return "", err
	}

	result = "gets no new connections"
	if n := server.Status.ReturningClients; n > 0 {
		result += ", except from " + spec.Count(n, "persistent client")
	}
	return fmt.Sprintf("%s; %d are left", result, server.Status.ConnectionsLeft), nil
}

// warnOfLastServers names the services that the drains have left without a healthy server.
func (c Command) warnOfLastServers(ctx context.Context, drained []maintenance.Server) {
	snapshots := map[*client.Client]*spec.Snapshot{}
	var emptied []string
	for _, s := range drained {
		if snapshots[s.Client] == nil {
			snapshots[s.Client], _ = s.Client.Snapshot(ctx) // without one, the verdict is unknown
		}
		if serving.CanServe(snapshots[s.Client], s.Key.VirtualServer).Verdict == spec.VerdictNo {
			emptied = append(emptied, s.Key.VirtualServer+" on "+s.Director)
		}
	}

	if emptied != nil {
		fmt.Fprintf(c.Warnings, "warning: that was the last server of %s: to revert, run the same command with --undo\n",
			strings.Join(slices.Compact(emptied), ", "))
	}
}
