package spec

import (
	"fmt"
	"net/netip"
)

// MaxSkippedUpdates bounds the size of a SkippedUpdates.
const MaxSkippedUpdates = 200

// SkippedUpdates reports resources whose unknown values have turned out unchanged, so that Terraform does not update them.
type SkippedUpdates struct {
	Updates   []SkippedUpdate `json:"updates"`
	Run       string          `json:"run,omitempty" doc:"as in a plan note"`
	Workspace string          `json:"workspace,omitempty" doc:"as in a plan note"`
	CanWrite  bool            `json:"can_write,omitzero" doc:"the client can still write the objects, if a staged change waits for that"`
}

// SkippedUpdate identifies a resource and its object.
type SkippedUpdate struct {
	Kind  Kind   `json:"kind"`
	Key   string `json:"key"`
	Owner string `json:"owner" doc:"ID of the resource"`
}

// SkippedUpdatesResponse has what earlier writes of the apply have left for the skipped ones.
type SkippedUpdatesResponse struct {
	NeedsWrite bool         `json:"needs_write,omitzero" doc:"a staged change waits for a write of the objects, even of unchanged ones"`
	SharedVIPs []netip.Addr `json:"shared_vips,omitempty" doc:"addresses that the objects keep, although the apply has added them to another one"`
}

// Validate reports every invalid field.
func (s SkippedUpdates) Validate() (errs FieldErrors) {
	if len(s.Updates) > MaxSkippedUpdates {
		errs.add("/updates", "send at most %d updates in one request", MaxSkippedUpdates)
		return errs
	}

	for i, u := range s.Updates {
		if u.Owner == "" {
			errs.add(fmt.Sprintf("/updates/%d/owner", i), "the ID of the resource is required")
		}
	}
	return errs
}

// IsTentative reports whether a note describes an update with unknown values, which may do less than the note lists, or
// nothing. To is then the ID of that resource.
func (p PlanIntent) IsTentative() bool { return p.Edit != nil && p.To != "" }

// IsTentativeFor reports whether a note is tentative until a resource is written or skipped.
func (p PlanIntent) IsTentativeFor(owner string) bool { return p.IsTentative() && p.To == owner }
