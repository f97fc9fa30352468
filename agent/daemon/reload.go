package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
)

// reloadTimeout bounds the wait for a busy component.
const reloadTimeout = 10 * time.Second

// Reload applies the settings of a configuration that can change while the agent runs (config.Reloadable). It returns the
// names of changed settings that need a restart. It also reads certificates and tokens again, and returns any errors in
// them.
func (a *Agent) Reload(ctx context.Context, c config.Config) (left []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()

	s := a.sys
	s.Reloaded.Store(&c)
	s.LoadFailure.Store(nil)
	truststore.Reload()

	policy := drift.Policy(c.DriftPolicy)
	err = errors.Join(s.Listeners.Reload(c), s.Balancer.SetDriftPolicy(ctx, policy))
	s.Settings.SetDriftPolicy(policy)
	s.Rules.SetDriftPolicy(policy)
	s.Wake(system.Reloaded)

	s.Host.Reload(c)
	for _, warning := range a.reporter.ProgramWarnings() {
		a.reporter.LogWarning(warning)
	}

	return slices.DeleteFunc(s.Config.Changed(c), config.Reloadable), err
}

// ReloadFrom loads a configuration and applies it like Reload. Unusable program blocks are errors, too. If loading
// fails, the previous configuration stays in effect, because check scripts that lost their grants would take servers
// out of service. The status then warns until a reload succeeds.
func (a *Agent) ReloadFrom(ctx context.Context, load func() (config.Config, error)) (left []string, err error) {
	c, err := load()
	if err != nil {
		failure := fmt.Errorf("the previous configuration, including auth.clients and program grants, applies until "+
			"the file is fixed and reloaded: %w", err)
		a.sys.LoadFailure.Store(&failure)
		return nil, failure
	}

	left, err = a.Reload(ctx, c)
	return left, errors.Join(err, errors.Join(a.sys.Host.GrantErrors()...))
}
