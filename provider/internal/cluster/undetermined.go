package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// A director may be known by its name alone until the apply: the machine that it runs on is made by the same plan. Objects
// are planned for the others then, and the apply, which knows it, writes to all.

// UndeterminedError says that a director cannot be asked yet.
type UndeterminedError struct{ Director string }

func (e UndeterminedError) Error() string {
	return fmt.Sprintf("director %s: its endpoint or credentials are not known until apply", e.Director)
}

// IsUndetermined reports whether an error is an UndeterminedError.
func IsUndetermined(err error) bool {
	_, is := errors.AsType[UndeterminedError](err)
	return is
}

// NewUndeterminedDirector returns a director that cannot be asked in this plan.
func NewUndeterminedDirector(name string) *Director {
	d := NewDirector(nil)
	d.Name = name
	return d
}

// Determined reports whether the director can be asked.
func (d *Director) Determined() bool { return d.Client != nil }

// warnOfUndetermined says once in a plan which directors it is made without.
func (c *Cluster) warnOfUndetermined(diags *diag.Diagnostics) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(c.Directors)) {
		if !c.Directors[name].Determined() {
			names = append(names, name)
		}
	}
	if names != nil {
		c.warnOnce(diags, "Director Is Not Known Yet", fmt.Sprintf("This plan skips %s, whose endpoint or credentials "+
			"are not known until apply. The apply includes it if lvs-agent is reachable by then. Otherwise, apply "+
			"again.", diagnostic.JoinNames(names)))
	}
}
