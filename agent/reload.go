package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/truststore"
)

// reloadTimeout bounds the wait for a part that is at work.
const reloadTimeout = 10 * time.Second

// Reload applies the settings of a configuration that can change while the agent runs (config.Reloadable). It returns
// the names of changed settings that need a restart. It also reads certificates and tokens again, and returns what is
// wrong with them.
func (a *Agent) Reload(ctx context.Context, c config.Config) (left []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	if clients(c) != nil {
		a.clientsListed.Store(true)
	}
	a.reloaded.Store(&c)
	a.loadFailure.Store(nil)
	errs := []error{a.clientsRemoved(c), a.balancer.SetDriftPolicy(ctx, drift.Policy(c.DriftPolicy))}
	a.settings.SetDriftPolicy(drift.Policy(c.DriftPolicy))
	a.rules.SetDriftPolicy(drift.Policy(c.DriftPolicy))
	truststore.Reload()
	a.setPrograms(c)
	if a.plane.files != nil {
		a.plane.files.Allow(c.TrackedFiles)
	}
	for _, l := range a.listeners {
		errs = append(errs, l.reload())
	}
	return slices.DeleteFunc(a.config.Changed(c), config.Reloadable), errors.Join(errs...)
}

// ReloadFrom loads a configuration and applies it like Reload. Unusable program blocks are errors, too. If loading
// fails, the previous configuration stays in effect, because check scripts that lost their grants would take servers
// out of service. The status then warns until a reload succeeds.
func (a *Agent) ReloadFrom(ctx context.Context, load func() (config.Config, error)) (left []string, err error) {
	c, err := load()
	if err != nil {
		failure := fmt.Errorf("the previous configuration, including auth.clients and program grants, applies until "+
			"the file is fixed and reloaded: %w", err)
		a.loadFailure.Store(&failure)
		return nil, failure
	}
	left, err = a.Reload(ctx, c)
	if a.plane.programs != nil {
		err = errors.Join(err, errors.Join(a.plane.programs.GrantErrors()...))
	}
	return left, err
}
