package lifecycle

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
)

// Ignorable is a number that another program may set on each director, such as a weight that follows the load.
// If the configuration lists it in ignore_changes, each director keeps its own value.
//
// Terraform does not pass ignore_changes to a provider. It validates the configuration as written, then plans with the
// state's value in its place. The two differ when the attribute is ignored, provided that the state differs from the
// configuration whenever any director does.
type Ignorable[Spec any] struct {
	// Name is the key in the private state that has the last applied value while a director has another.
	Name string
	// Value points into the model.
	Value *types.Int64
	// Of reads the number from a spec.
	Of func(Spec) int
	// Keep makes the model use these values, by director.
	Keep func(map[string]int)
}

// ignoredChanges detects ignore_changes by comparing validated values with planned ones. Validation enters an object in
// written, and only then can its plan enter it in ignored. mu guards both.
type ignoredChanges struct {
	mu      sync.Mutex
	written map[cluster.ObjectID]types.Int64
	ignored map[cluster.ObjectID]bool
}

func (c *ignoredChanges) validated(id cluster.ObjectID, value types.Int64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.written == nil {
		c.written = map[cluster.ObjectID]types.Int64{}
		c.ignored = map[cluster.ObjectID]bool{}
	}
	c.written[id] = value
}

func (c *ignoredChanges) planned(id cluster.ObjectID, value types.Int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if written, known := c.written[id]; known {
		c.ignored[id] = !written.Equal(value)
	}
}

func (c *ignoredChanges) has(id cluster.ObjectID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ignored[id]
}

// keepIgnored reports whether the configuration ignores the attribute. If so, the model takes the directors' values.
func (r *clusterResource[Spec, State, M]) keepIgnored(ctx context.Context, m M, directors []*cluster.Director) bool {
	a := m.Ignorable()
	if a == nil || !r.ignored.has(r.kind.id(m.Key())) {
		return false
	}

	values := map[string]int{}
	for name, v := range r.kind.readAll(ctx, directors, m.Key()) {
		values[name] = a.Of(v)
	}
	a.Keep(values)
	return true
}

// isAsPlanned reports whether a director has an object that matches the model.
func (r *clusterResource[Spec, State, M]) isAsPlanned(ctx context.Context, m M, name string) bool {
	d, known := r.cluster.Directors[name]
	if !known || r.missed.Concerns(name) {
		return false
	}

	seen, err := r.kind.read(ctx, d, m.Key())
	want := m.ToSpec(name)
	return err == nil && seen.exists && drift.Describe(seen.revealed(want).spec, want, seen.kernelDrift) == ""
}

// get returns the value, or null if the model has no such attribute.
func (a *Ignorable[Spec]) get() types.Int64 {
	if a == nil {
		return types.Int64Null()
	}
	return *a.Value
}

// set sets the value if the model has such an attribute.
func (a *Ignorable[Spec]) set(value types.Int64) {
	if a != nil {
		*a.Value = value
	}
}

// forgetApplied removes the last applied value from the private state.
func (a *Ignorable[Spec]) forgetApplied(ctx context.Context, diags *diag.Diagnostics, p private.State) {
	if a != nil && private.Get(ctx, p, a.Name) != "" {
		private.Set(ctx, diags, p, a.Name, "")
	}
}

// refresh sets the attribute to the value that drift is measured against. It returns the value for the state, which
// differs from the last applied one if that of any director does. before is the value in the prior state.
func (a *Ignorable[Spec]) refresh(ctx context.Context, diags *diag.Diagnostics, p private.State, before types.Int64,
	actual map[string]Spec,
) types.Int64 {
	if before.IsNull() {
		return a.get()
	}

	applied, err := strconv.Atoi(private.Get(ctx, p, a.Name))
	if err != nil {
		applied = int(before.ValueInt64())
	}

	var others []int
	for _, name := range slices.Sorted(maps.Keys(actual)) {
		if value := a.Of(actual[name]); value != applied {
			others = append(others, value)
		}
	}

	// Drift is measured against the last applied value, unless all directors agree on another one.
	agreed := len(others) == len(actual) && slices.Min(others) == slices.Max(others)
	if !agreed {
		a.set(types.Int64Value(int64(applied)))
	}

	if len(others) == 0 {
		a.forgetApplied(ctx, diags, p)
		return a.get()
	}
	private.Set(ctx, diags, p, a.Name, strconv.Itoa(applied))
	return types.Int64Value(int64(others[0]))
}
