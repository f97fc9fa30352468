package provider

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// ignorableAttribute is a number that another program may set on each director, such as a weight that follows the load.
// If the configuration lists it in ignore_changes, each director keeps its own value.
//
// Terraform does not tell a provider what is ignored. It validates the configuration as written, then plans with the
// state's value in its place. The two differ when the attribute is ignored, provided that the state differs from the
// configuration whenever any director does.
type ignorableAttribute[Spec any] struct {
	// name is the key in the private state that has the last applied value while a director has another.
	name string
	// value points into the model.
	value *types.Int64
	// of reads the number from a spec.
	of func(Spec) int
	// keep makes the model use these values, by director.
	keep func(map[string]int)
}

// ignoredChanges detects ignore_changes by comparing validated values with planned ones.
type ignoredChanges struct {
	mu      sync.Mutex
	written map[objectID]types.Int64
	ignored map[objectID]bool
}

func (c *ignoredChanges) validated(id objectID, value types.Int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.written == nil {
		c.written, c.ignored = map[objectID]types.Int64{}, map[objectID]bool{}
	}
	c.written[id] = value
}

func (c *ignoredChanges) planned(id objectID, value types.Int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if written, known := c.written[id]; known {
		c.ignored[id] = !written.Equal(value)
	}
}

func (c *ignoredChanges) has(id objectID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ignored[id]
}

// keepIgnored reports whether the configuration ignores the attribute. If so, the model takes the directors' values.
func (r *clusterResource[Spec, State, M]) keepIgnored(ctx context.Context, m M, directors []*director) bool {
	a := m.ignorable()
	if a == nil || !r.ignored.has(r.kind.id(m.key())) {
		return false
	}
	values := map[string]int{}
	for name, v := range r.kind.readAll(ctx, directors, m.key()) {
		values[name] = a.of(v)
	}
	a.keep(values)
	return true
}

// isAsPlanned reports whether a director has the object as the model asks for it.
func (r *clusterResource[Spec, State, M]) isAsPlanned(ctx context.Context, m M, name string) bool {
	d, known := r.cluster.directors[name]
	if !known {
		return false
	}
	seen, err := r.kind.read(ctx, d, m.key())
	return err == nil && seen.exists && describeDrift(seen.spec, m.toSpec(name), seen.kernelDrift) == ""
}

// get returns the value, or null if the model has no such attribute.
func (a *ignorableAttribute[Spec]) get() types.Int64 {
	if a == nil {
		return types.Int64Null()
	}
	return *a.value
}

// set sets the value if the model has such an attribute.
func (a *ignorableAttribute[Spec]) set(value types.Int64) {
	if a != nil {
		*a.value = value
	}
}

// forgetApplied removes the last applied value from the private state.
func (a *ignorableAttribute[Spec]) forgetApplied(ctx context.Context, diags *diag.Diagnostics, p privateState) {
	if a != nil && readPrivate(ctx, p, a.name) != "" {
		writePrivate(ctx, diags, p, a.name, "")
	}
}

// refresh sets the attribute to the value that drift is measured against. It returns the value for the state, which
// differs from the last applied one if that of any director does. before is the value in the prior state.
func (a *ignorableAttribute[Spec]) refresh(ctx context.Context, diags *diag.Diagnostics, p privateState, before types.Int64,
	actual map[string]Spec,
) types.Int64 {
	if before.IsNull() {
		return a.get()
	}
	applied, err := strconv.Atoi(readPrivate(ctx, p, a.name))
	if err != nil {
		applied = int(before.ValueInt64())
	}
	var others []int
	for _, name := range slices.Sorted(maps.Keys(actual)) {
		if value := a.of(actual[name]); value != applied {
			others = append(others, value)
		}
	}
	if agreed := len(others) == len(actual) && slices.Min(others) == slices.Max(others); !agreed {
		a.set(types.Int64Value(int64(applied)))
	}
	if len(others) == 0 {
		a.forgetApplied(ctx, diags, p)
		return a.get()
	}
	writePrivate(ctx, diags, p, a.name, strconv.Itoa(applied))
	return types.Int64Value(int64(others[0]))
}
