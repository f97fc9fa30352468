// Package ownership tracks which resource owns an object, and finds the objects that a plan moves from one resource to
// another so that they stay in service. See docs/decisions/ownership.md.
package ownership

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/private"
)

// Owner identifies a resource to the directors. It lives in the resource's private state. While an object moves from
// one resource to another, both refer to it, and a director deletes it only for its owner.
//
// The ID is generated once and never changes. The other fields are cleared by the first update that reaches every director.
type Owner struct {
	ID string
	// ImportedFrom has the owners that an import found, and those of Inherited. The resource acts for them until its next
	// write.
	ImportedFrom []string
	// FormerKey is the key before a rename that has not reached every director.
	FormerKey string
}

// Owns reports whether the resource may act as the owner of an object.
func (o Owner) Owns(is spec.OwnershipReport) bool {
	return is.OwnedBy(o.ID) || slices.Contains(o.ImportedFrom, is.Owner)
}

// Keys of the private state.
const (
	privateOwner        = "owner"
	privateImportedFrom = "imported_from"
	privateFormerKey    = "former_key"
)

// Read returns the owner in a private state. Its ID may be empty.
func Read(ctx context.Context, p private.State) Owner {
	return Owner{
		ID:           private.Get(ctx, p, privateOwner),
		ImportedFrom: strings.Fields(private.Get(ctx, p, privateImportedFrom)),
		FormerKey:    private.Get(ctx, p, privateFormerKey),
	}
}

// Ensure is Read, but generates an ID for a resource that is new, imported, or older than owners.
func Ensure(ctx context.Context, diags *diag.Diagnostics, p private.State) Owner {
	o := Read(ctx, p)
	if o.ID == "" {
		o.ID = rand.Text()
		o.Save(ctx, diags, p)
	}
	return o
}

// Save stores the owner in a private state.
func (o Owner) Save(ctx context.Context, diags *diag.Diagnostics, p private.State) {
	private.Set(ctx, diags, p, privateOwner, o.ID)
	private.Set(ctx, diags, p, privateImportedFrom, strings.Join(o.ImportedFrom, " "))
	private.Set(ctx, diags, p, privateFormerKey, o.FormerKey)
}

// CurrentOwners returns the owners that an object has on these directors.
func CurrentOwners(ctx context.Context, directors []*cluster.Director, id cluster.ObjectID) (owners []string) {
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			continue
		}

		if owner := s.OwnershipOf(id.Kind, id.Key).Owner; owner != "" && !slices.Contains(owners, owner) {
			owners = append(owners, owner)
		}
	}
	return owners
}

// Inherited returns the owners that an object still has on directors that missed the resource's last write, which may
// have moved the object to it. It returns none if the resource has lost the object on the other directors.
func (o Owner) Inherited(ctx context.Context, all, behind []*cluster.Director, id cluster.ObjectID) (owners []string) {
	for _, owner := range CurrentOwners(ctx, behind, id) {
		if owner != o.ID && !slices.Contains(o.ImportedFrom, owner) {
			owners = append(owners, owner)
		}
	}

	if owners == nil || !slices.Contains(CurrentOwners(ctx, all, id), o.ID) {
		return nil
	}
	return owners
}
