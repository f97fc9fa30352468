package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// UndeterminedError means that a director cannot be queried yet, because the same plan creates its host. Objects are planned
// for the other directors, and the apply writes to all.
type UndeterminedError struct{ Director string }

func (e UndeterminedError) Error() string {
	return fmt.Sprintf("director %s: its endpoint or credentials are not known until apply", e.Director)
}

// IsUndetermined reports whether an error is an UndeterminedError.
func IsUndetermined(err error) bool {
	_, is := errors.AsType[UndeterminedError](err)
	return is
}

// NewUndeterminedDirector returns a director that cannot be queried in this plan.
func NewUndeterminedDirector(name string) *Director {
	d := NewDirector(nil)
	d.Name = name
	return d
}

// Determined reports whether the director can be queried.
func (d *Director) Determined() bool { return d.Client != nil }

// warnOfUndetermined reports once which directors a plan skips.
func (c *Cluster) warnOfUndetermined(diags *diag.Diagnostics) {
	names := slices.DeleteFunc(c.DirectorNames(), func(name string) bool { return c.Directors[name].Determined() })
	if len(names) == 0 {
		return
	}

	then := "The apply fails unless lvs-agent is reachable by then. To wait for it, set wait_for_directors in the provider."
	if c.Wait > 0 {
		then = fmt.Sprintf("The apply waits up to %s for lvs-agent, and checks the changes then.", c.Wait)
	}
	c.warnOnce(diags, "Director Is Not Known Yet", fmt.Sprintf("This plan skips %s, whose host, endpoint or credentials "+
		"are not known until apply. %s", diagnostic.JoinNames(names), then))
}

// WarnOfBooting reports once that a plan skips a new director. With a host_id, the plan that created the host has reported it.
func (c *Cluster) WarnOfBooting(diags *diag.Diagnostics, name string, err error) {
	if !c.Directors[name].HasHostID {
		c.warnOnce(diags, "Director "+name+" Was Not Up During the Plan",
			fmt.Sprintf("An apply waits up to %s for it, and checks the changes then.\n\n%v", c.Wait, err))
	}
}

// SuggestWaiting accompanies the error about a director that is unreachable for a new object.
func (c *Cluster) SuggestWaiting(diags *diag.Diagnostics) {
	c.warnOnce(diags, "Director May Be New", `If this configuration creates the director's host, set the director's host_id, or `+
		`wait_for_directors = "10m", in the provider. The apply then waits for it to boot.`)
}
