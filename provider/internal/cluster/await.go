package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// NotReadyError means that a new director did not come up.
type NotReadyError struct {
	Director string
	Phase    client.Phase
	Waited   time.Duration
	Err      error
}

var phaseAdvice = map[client.Phase]string{
	client.PhaseUnresolved: "Check its endpoint and DNS record.",
	client.PhaseSilent:     "Check on its console that it has booted and has this address, and that firewalls allow the API port.",
	client.PhaseHostUp: "If cloud-init installs the agent, /var/log/cloud-init-output.log on the host shows the failed step. " +
		"Also check journalctl -u lvs-agent and the host's firewall.",
	client.PhaseListening: "Check journalctl -u lvs-agent on the host.",
}

func (e *NotReadyError) Error() string {
	text := fmt.Sprintf("Director %s is not ready after %s: %s.\n\n%v", e.Director, e.Waited.Round(time.Second), e.Phase, e.Err)
	if client.MayBeStarting(e.Err) {
		text += "\n\n" + phaseAdvice[e.Phase] + " If it only needs more time, apply again or raise wait_for_directors."
	}
	return text
}

// Await waits for the agent of a new director. All resources share one deadline and its result.
func (d *Director) Await(ctx context.Context, limit time.Duration) error {
	// The write reports any other error.
	if _, err := d.Snapshot(ctx); !client.MayBeStarting(err) {
		return nil
	}

	d.mu.Lock()
	if d.awaitedSince.IsZero() {
		d.awaitedSince = time.Now()
	}
	since, failed := d.awaitedSince, d.notReady
	d.mu.Unlock()
	if failed != nil {
		return failed
	}

	bounded, cancel := context.WithDeadline(ctx, since.Add(limit))
	defer cancel()
	end := wait.For{What: "the agent to start", Directors: []string{d.Name}}.Begin(bounded)
	phase, err := d.Client.Await(bounded, func(s client.Phase) {
		tflog.Info(ctx, fmt.Sprintf("director %s after %s of %s: %s", d.Name, time.Since(since).Round(time.Second), limit, s))
	})
	end(err)

	d.mu.Lock()
	defer d.mu.Unlock()

	if err == nil {
		// The director is up, so the next caller must not get the shared failure.
		if d.readErr != nil {
			d.hasRead = false
		}
		return nil
	}

	// A resource's own timeout does not apply to the others.
	failed = &NotReadyError{Director: d.Name, Phase: phase, Waited: time.Since(since), Err: err}
	if ctx.Err() == nil {
		d.notReady = failed
	}
	return failed
}

// IsMember reports whether a reachable director already has this one as a partner.
func (c *Cluster) IsMember(ctx context.Context, name string) bool {
	others, _ := c.Find(sets.Difference(c.DirectorNames(), []string{name}))
	for _, s := range Snapshots(ctx, others).Values() {
		if s.Partners[name] != "" {
			return true
		}
	}
	return false
}
