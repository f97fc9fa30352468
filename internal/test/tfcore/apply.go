package tfcore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
)

const destroySuffix = " (destroy)"

// Apply applies a plan in the command that made it, like terraform apply -auto-approve. It returns the diagnostics.
func (w *Workspace) Apply(ctx context.Context, plan *Plan) (output string, err error) {
	return w.apply(ctx, plan, plan.run)
}

// ApplySaved applies a plan in a new command, like terraform apply FILE. It returns the diagnostics.
func (w *Workspace) ApplySaved(ctx context.Context, plan *Plan) (output string, err error) {
	return w.apply(ctx, plan, w.newRun())
}

func (w *Workspace) apply(ctx context.Context, plan *Plan, run int) (output string, err error) {
	switch {
	case !plan.complete:
		err = failure("Cannot apply incomplete plan", "Planning failed.")
	case plan.serial != w.serial:
		err = failure("Saved plan is stale", "The state has changed since the plan was made.")
	default:
		err = ctx.Err()
	}
	if err != nil {
		return err.Error(), err
	}
	if !plan.Empty() || !maps.EqualFunc(w.state, plan.refreshed, func(a, b object) bool { return a.value.equals(b.value) }) {
		w.serial++
	}
	w.state = maps.Clone(plan.refreshed)
	if plan.Empty() {
		return "", nil
	}
	return w.withProvider(ctx, run, func(ctx context.Context, p *process) error {
		a := &applier{provider: p, scope: plan.scope.forApply(), state: w.state}
		if err := p.configure(ctx, a.scope); err != nil {
			return err
		}
		return a.graph(ctx, plan).walk()
	})
}

type applier struct {
	provider *process
	scope    *scope

	mu    sync.Mutex
	state state
}

func (a *applier) store(at address, o object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.state.set(at, o)
}

// operation is a write (a create or an update) or a destroy in a graph.
type operation struct {
	*task
	at address
	ordering
}

func (o ordering) uses(other operation) bool {
	return slices.Contains(o.dependencies, other.at.resource)
}

func (a *applier) graph(ctx context.Context, plan *Plan) (g graph) {
	var writes, destroys []operation
	for _, c := range plan.Changes {
		old := c.at
		if c.Action == CreateThenDelete {
			a.provider.workspace.lastDeposedKey++
			old.deposed = a.provider.workspace.lastDeposedKey
		}
		if c.Action != NoOp && c.Action != Delete {
			t := a.provider.schedule(ctx, &g, c.at.String(), func() error { return a.write(ctx, c, old) })
			writes = append(writes, operation{t, c.at, c.prior.ordering})
		}
		if c.Action == Delete || c.Action == DeleteThenCreate || c.Action == CreateThenDelete {
			t := a.provider.schedule(ctx, &g, old.String()+destroySuffix, func() error { return a.destroy(ctx, c, old) })
			destroys = append(destroys, operation{t, old, c.prior.ordering})
		}
	}
	reads := a.provider.scheduleReads(ctx, &g, plan.sources, true)
	for _, write := range writes {
		write.waitForReads(a.scope.module.resources[write.at.resource], reads)
		for _, other := range writes {
			if a.scope.module.resources[write.at.resource].uses(other) {
				write.waitFor(other.task)
			}
		}
	}
	orderDestroys(destroys, writes)
	return g
}

// orderDestroys destroys objects before their dependencies. A destroy precedes every related write, or with
// create_before_destroy follows it.
func orderDestroys(destroys, writes []operation) {
	for _, destroy := range destroys {
		for _, other := range destroys {
			if other.uses(destroy) {
				destroy.waitFor(other.task)
			}
		}
		for _, write := range writes {
			switch {
			case write.at != destroy.at.current() && !write.uses(destroy) && !destroy.uses(write):
			case destroy.createBeforeDestroy:
				destroy.waitFor(write.task)
			default:
				write.waitFor(destroy.task)
			}
		}
	}
}

// write plans a change again with the values that are now known, and applies it. A deposed object moves to old.
func (a *applier) write(ctx context.Context, c Change, old address) error {
	r := a.scope.module.resources[c.at.resource]
	config, err := a.finalConfig(ctx, r, c.at)
	if err != nil {
		return err
	}
	prior, expected := c.prior, Update
	if c.Action != Update {
		prior, expected = c.prior.schema.absent(), Create
	}
	action, planned, err := a.provider.decide(ctx, prior, config, false)
	if err != nil {
		return err
	}
	if err = checkCompatible(c.After(), planned.value.Value); action != expected && action != NoOp {
		err = fmt.Errorf("the action changed from %s to %s", expected, action)
	}
	if err != nil {
		return failure("Provider produced inconsistent final plan", err.Error())
	}
	result := prior
	if action != NoOp {
		result, err = a.provider.apply(ctx, prior, planned, config)
	}
	if result.exists() && a.provider.killed() == nil {
		if old.deposed != 0 {
			a.store(old, c.prior)
		}
		result.ordering = r.ordering
		a.store(c.at, result)
		a.scope.set(c.at, result.value.Value)
	}
	return err
}

func (a *applier) finalConfig(ctx context.Context, r *resource, at address) (value, error) {
	instances, err := a.scope.expand(r) // each.value may have been unknown
	if err != nil {
		return value{}, err
	}
	i := slices.IndexFunc(instances, func(i instance) bool { return r.address(i) == at })
	if i < 0 {
		return value{}, fmt.Errorf("%s is no longer in the configuration", at)
	}
	return a.provider.validConfig(ctx, a.scope, r, instances[i])
}

// destroy deletes the prior object of a change. Only a deposed object is planned again, so the first half of a
// replacement gets the private data that was planned for the second.
func (a *applier) destroy(ctx context.Context, c Change, at address) (err error) {
	null := c.prior.schema.null
	planned := object{value: null, private: c.planned.private}
	if at.deposed != 0 {
		if planned, _, err = a.provider.plan(ctx, c.prior, null); err != nil {
			return err
		}
	}
	result, err := a.provider.apply(ctx, c.prior, planned, null)
	a.store(at, result)
	return err
}
