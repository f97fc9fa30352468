package tfcore

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/zclconf/go-cty/cty"
)

// Action is what a plan does to an object. It lists the actions of Terraform's JSON plan, separated by commas.
type Action string

// The actions.
const (
	NoOp             Action = "no-op"
	Create           Action = "create"
	Update           Action = "update"
	Delete           Action = "delete"
	DeleteThenCreate Action = "delete,create"
	CreateThenDelete Action = "create,delete"
)

// Change is the plan for one object.
type Change struct {
	Action    Action
	Importing bool

	at             address
	prior, planned object
}

// Address returns the object's address.
func (c Change) Address() string { return c.at.String() }

// Before returns the object's refreshed value, which is null for a new one.
func (c Change) Before() cty.Value { return c.prior.value.Value }

// After returns the object's planned value.
func (c Change) After() cty.Value { return c.planned.value.Value }

// Plan is the result of planning. A plan that failed has its Output, but cannot be applied.
type Plan struct {
	// Output has the diagnostics, each as "Warning: Summary\n\nDetail" or "Error: Summary\n\nDetail".
	Output string
	// Changes is sorted by address, and includes unchanged objects.
	Changes []Change

	complete    bool
	run, serial int
	scope       *scope
	refreshed   state
	sources     []Source
}

// Empty reports whether the plan changes and imports no object.
func (p *Plan) Empty() bool {
	return !slices.ContainsFunc(p.Changes, func(c Change) bool { return c.Action != NoOp || c.Importing })
}

// Plan is terraform plan, with -replace for each of replace. It leaves the state as it is, and never returns a nil plan.
func (w *Workspace) Plan(ctx context.Context, text string, replace ...string) (*Plan, error) {
	return w.plan(ctx, text, func(p *planner, ctx context.Context) graph {
		p.replace = replace
		return p.converge(ctx)
	})
}

// PlanMinimalRefresh is terraform plan -minimal-refresh, which Terraform 1.17 has added.
func (w *Workspace) PlanMinimalRefresh(ctx context.Context, text string) (*Plan, error) {
	return w.plan(ctx, text, func(p *planner, ctx context.Context) graph {
		p.refreshesMinimally = true
		return p.converge(ctx)
	})
}

// PlanRefresh is terraform plan -refresh-only.
func (w *Workspace) PlanRefresh(ctx context.Context, text string) (*Plan, error) {
	return w.plan(ctx, text, (*planner).refreshAll)
}

// PlanDestroy is terraform plan -destroy -refresh=false.
func (w *Workspace) PlanDestroy(ctx context.Context, text string) (*Plan, error) {
	return w.plan(ctx, text, (*planner).destroyAll)
}

func (w *Workspace) plan(ctx context.Context, text string, build func(*planner, context.Context) graph) (*Plan, error) {
	m, err := parseModule(text)
	if err != nil {
		return &Plan{Output: err.Error()}, err
	}
	plan := &Plan{run: w.newRun(), serial: w.serial, scope: newScope(m), refreshed: maps.Clone(w.state), sources: w.sources}
	plan.Output, err = w.withProvider(ctx, plan.run, func(ctx context.Context, p *process) error {
		if err := p.configure(ctx, plan.scope); err != nil {
			return err
		}
		return build(&planner{provider: p, stored: w.state, plan: plan}, ctx).walk()
	})
	slices.SortFunc(plan.Changes, func(a, b Change) int { return strings.Compare(a.Address(), b.Address()) })
	plan.complete = err == nil
	return plan, err
}

type planner struct {
	provider *process
	stored   state
	replace  []string

	refreshesMinimally bool

	mu   sync.Mutex
	plan *Plan
}

func (p *planner) record(c Change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.plan.refreshed.set(c.at, c.prior)
	if c.prior.exists() || c.planned.exists() {
		p.plan.Changes = append(p.plan.Changes, c)
	}
}

// converge plans resources after their dependencies. Deposed objects and those of removed resources wait for nothing.
func (p *planner) converge(ctx context.Context) (g graph) {
	resources, tasks := p.plan.scope.module.sorted(), map[string]*task{}
	for _, r := range resources {
		tasks[r.name] = g.add(r.name, func() error { return p.planResource(ctx, r) })
	}
	reads := p.provider.scheduleReads(ctx, &g, p.plan.sources, false)
	for _, r := range resources {
		tasks[r.name].waitForReads(r, reads)
		for _, name := range r.dependencies {
			tasks[r.name].waitFor(tasks[name])
		}
	}
	for _, at := range p.stored.addresses() {
		if tasks[at.resource] == nil || at.deposed != 0 {
			p.addOrphan(ctx, &g, at)
		}
	}
	return g
}

func (p *planner) refreshAll(ctx context.Context) (g graph) {
	for _, at := range p.stored.addresses() {
		p.provider.schedule(ctx, &g, at.String(), func() error {
			o, err := p.provider.read(ctx, p.stored[at])
			if r := p.plan.scope.module.resources[at.resource]; r != nil && at.deposed == 0 {
				o.ordering = r.ordering
			}
			p.record(Change{Action: NoOp, at: at, prior: o, planned: o})
			return err
		})
	}
	return g
}

func (p *planner) destroyAll(ctx context.Context) (g graph) {
	var destroys []operation
	for _, at := range p.stored.addresses() {
		t := p.provider.schedule(ctx, &g, at.String()+destroySuffix, func() error { return p.planDelete(ctx, at, p.stored[at]) })
		destroys = append(destroys, operation{t, at, p.stored[at].ordering})
	}
	orderDestroys(destroys, nil)
	return g
}

func (p *planner) planResource(ctx context.Context, r *resource) error {
	instances, err := p.plan.scope.expand(r)
	if err != nil {
		return err
	}
	var g graph
	wanted := map[address]bool{}
	for _, i := range instances {
		wanted[r.address(i)] = true
		p.provider.schedule(ctx, &g, r.address(i).String(), func() error { return p.planInstance(ctx, r, i) })
	}
	for _, at := range p.stored.addresses() {
		if at.resource == r.name && at.deposed == 0 && !wanted[at] {
			p.addOrphan(ctx, &g, at)
		}
	}
	return g.walk()
}

func (p *planner) addOrphan(ctx context.Context, g *graph, at address) {
	p.provider.schedule(ctx, g, at.String()+destroySuffix, func() error {
		if p.refreshesMinimally {
			return p.planDelete(ctx, at, p.stored[at])
		}

		prior, err := p.provider.read(ctx, p.stored[at])
		if err != nil {
			return err
		}
		return p.planDelete(ctx, at, prior)
	})
}

func (p *planner) planDelete(ctx context.Context, at address, prior object) (err error) {
	c := Change{Action: Delete, at: at, prior: prior, planned: prior.schema.absent()}
	if prior.exists() {
		if c.planned, _, err = p.provider.plan(ctx, prior, prior.schema.null); err != nil {
			return err
		}
	}
	p.record(c)
	return nil
}

func (p *planner) planInstance(ctx context.Context, r *resource, i instance) error {
	if stored, ok := p.stored[r.address(i)]; ok && p.refreshesMinimally {
		if isFinal, err := p.planBeforeRefresh(ctx, r, i, stored); isFinal || err != nil {
			return err
		}
	}

	of, err := p.provider.schemaOf(r.name)
	if err != nil {
		return err
	}
	c := Change{at: r.address(i), prior: of.absent()}
	if stored, ok := p.stored[c.at]; ok {
		c.prior, err = p.provider.read(ctx, stored)
	} else if id, ok := p.plan.scope.module.imports[c.at]; ok {
		c.prior, err = p.provider.importObject(ctx, r.name, id)
		c.Importing = true
	}
	if err != nil {
		return err
	}
	config, err := p.provider.validConfig(ctx, p.plan.scope, r, i)
	if err != nil {
		return err
	}
	// Former dependencies count until the change is applied.
	c.prior.ordering = ordering{union(c.prior.dependencies, r.dependencies), r.createBeforeDestroy}
	if c.Action, c.planned, err = p.provider.decide(ctx, c.prior, config, slices.Contains(p.replace, c.Address())); err != nil {
		return err
	}
	if c.Action == NoOp {
		c.prior.ordering = r.ordering
	}
	p.plan.scope.set(c.at, c.After())
	p.record(c)
	return nil
}

// planBeforeRefresh is the first plan of -minimal-refresh. If it has no change, it is final. Otherwise its warnings are lost.
func (p *planner) planBeforeRefresh(ctx context.Context, r *resource, i instance, stored object) (isFinal bool, _ error) {
	first := &process{workspace: p.provider.workspace, server: p.provider.server, killed: p.provider.killed}
	config, err := first.validConfig(ctx, p.plan.scope, r, i)
	if err != nil {
		return false, err
	}
	c := Change{at: r.address(i), prior: stored}
	if c.Action, c.planned, err = first.decide(ctx, stored, config, false); err != nil || c.Action != NoOp {
		return false, err
	}

	p.plan.scope.set(c.at, c.After())
	p.record(c)

	p.provider.mu.Lock()
	defer p.provider.mu.Unlock()
	p.provider.warnings.WriteString(first.warnings.String())
	return true, nil
}

// decide plans a configured object. A replacement is planned a second time, as a new object.
func (p *process) decide(ctx context.Context, prior object, config value, forceReplace bool) (Action, object, error) {
	successor := prior.schema.absent()
	if !prior.tainted {
		planned, replace, err := p.plan(ctx, prior, config)
		switch {
		case err != nil:
			return "", planned, err
		case !prior.exists():
			return Create, planned, nil
		case forceReplace:
		case planned.value.equals(prior.value):
			return NoOp, planned, nil
		case !replace:
			return Update, planned, nil
		}
		successor.private = planned.private
	}
	planned, _, err := p.plan(ctx, successor, config)
	if prior.createBeforeDestroy {
		return CreateThenDelete, planned, err
	}
	return DeleteThenCreate, planned, err
}
