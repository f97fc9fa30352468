// Package tfcore stands in for Terraform core in tests. It plans and applies one module by calling a provider in the same
// process, in Terraform's order and with Terraform's consistency checks. It uses no files, sockets or processes, so it
// runs on the clock of testing/synctest.
//
// It supports one provider block, locals, simple import blocks, and resources with count, for_each, depends_on and
// create_before_destroy. Anything else is an error: see Check. A Source stands for a data source.
//
// Canceling a command's context acts like kill -9. The provider exits, and the results of unfinished operations never
// reach the state. The command returns once the abandoned calls have ended.
package tfcore

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/zclconf/go-cty/cty"
)

// Config describes how a workspace runs.
type Config struct {
	// Provider starts a provider, as Terraform does for each plan and each apply. run numbers the Terraform commands.
	// After exit, the provider must have no further effect.
	Provider func(run int) (server tfprotov6.ProviderServer, exit func())
	// Parallelism is -parallelism. The default is 10.
	Parallelism int
	// Pause, if set, delays each operation, which selects the order of independent ones. It is called concurrently. The
	// address of a destroy ends in " (destroy)".
	Pause func(address string) time.Duration
}

// Workspace is one Terraform state. It runs one command at a time.
type Workspace struct {
	config  Config
	schemas *schemas
	state   state
	sources []Source
	// serial counts the commands that changed the state.
	serial                  int
	lastRun, lastDeposedKey int

	mu sync.Mutex
	// validated caches the results of validation by resource type and encoded configuration.
	validated map[string][]*tfprotov6.Diagnostic
}

// NewWorkspace returns a workspace with an empty state.
func NewWorkspace(c Config) *Workspace {
	return &Workspace{config: c, state: state{}, validated: map[string][]*tfprotov6.Diagnostic{}}
}

func (w *Workspace) newRun() int {
	w.lastRun++
	return w.lastRun
}

// State returns the value of each object by address.
func (w *Workspace) State() map[string]cty.Value {
	values := map[string]cty.Value{}
	for at, o := range w.state {
		values[at.String()] = o.value.Value
	}
	return values
}

// SetParallelism changes Config.Parallelism for later commands.
func (w *Workspace) SetParallelism(n int) { w.config.Parallelism = n }

// DropPrivate removes the provider's private data from the state, and reports whether there was any.
func (w *Workspace) DropPrivate() (dropped bool) {
	for at, o := range w.state {
		dropped, o.private = dropped || len(o.private) > 0, nil
		w.state[at] = o
	}
	return dropped
}

// Taint marks an object for replacement.
func (w *Workspace) Taint(instance string) error {
	at := parseAddress(instance)
	o, ok := w.state[at]
	if !ok {
		return fmt.Errorf("taint: %s is not in the state", instance)
	}
	o.tainted = true
	w.state[at] = o
	w.serial++
	return nil
}

// Validate is terraform validate: it presents each resource to an unconfigured provider, with unknown values for
// references. Terraform begins every plan that way. Plan does not, to save time.
func (w *Workspace) Validate(ctx context.Context, text string) (output string, err error) {
	m, err := parseModule(text)
	if err != nil {
		return "", err
	}
	return w.withProvider(ctx, w.newRun(), func(ctx context.Context, p *process) error {
		s := newScope(m)
		if _, err := p.validateSettings(ctx, s); err != nil {
			return err
		}
		var g graph
		for _, r := range m.sorted() {
			g.add(r.name, func() error {
				_, err := p.validConfig(ctx, s, r, instance{cty.DynamicVal, cty.DynamicVal})
				return err
			})
		}
		return g.walk()
	})
}

// Import is terraform import.
func (w *Workspace) Import(ctx context.Context, text, instance, id string) (output string, err error) {
	m, err := parseModule(text)
	if err != nil {
		return "", err
	}
	at := parseAddress(instance)
	if _, exists := w.state[at]; exists || m.resources[at.resource] == nil {
		return "", fmt.Errorf("import: %s must be in the configuration and not in the state", instance)
	}
	return w.withProvider(ctx, w.newRun(), func(ctx context.Context, p *process) error {
		if err := p.configure(ctx, newScope(m)); err != nil {
			return err
		}
		o, err := p.importObject(ctx, at.resource, id)
		if err == nil {
			w.state[at] = o
			w.serial++
		}
		return err
	})
}
