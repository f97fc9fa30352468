package provider

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// owner identifies a resource to the directors. It lives in the resource's private state. While an object moves from
// one resource to another, both refer to it, and a director deletes it only for its owner.
type owner struct {
	id string
	// importedFrom has the owners that an import found. The resource acts for them until its first write.
	importedFrom []string
	// formerKey is the key before a rename that has not reached every director.
	formerKey string
}

// owns reports whether the resource may act as the owner of an object.
func (o owner) owns(is spec.OwnershipReport) bool {
	return is.OwnedBy(o.id) || slices.Contains(o.importedFrom, is.Owner)
}

// privateState is the private state of a resource: data that Terraform stores alongside its attributes.
type privateState interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

// Keys of the private state.
const (
	privateOwner        = "owner"
	privateImportedFrom = "imported_from"
	privateFormerKey    = "former_key"
	// These two reach only the destroy of a plan: its ID, and the key that a replacement creates.
	privatePlan    = "plan"
	privateCreates = "creates"
)

func readPrivate(ctx context.Context, p privateState, key string) (value string) {
	if data, diags := p.GetKey(ctx, key); diags.HasError() || json.Unmarshal(data, &value) != nil {
		return ""
	}
	return value
}

// writePrivate sets a key. An empty value removes it.
func writePrivate(ctx context.Context, diags *diag.Diagnostics, p privateState, key, value string) {
	var data []byte
	if value != "" {
		data, _ = json.Marshal(value) // a string always encodes
	}
	diags.Append(p.SetKey(ctx, key, data)...)
}

// readOwner returns the owner in a private state. Its ID may be empty.
func readOwner(ctx context.Context, p privateState) owner {
	return owner{
		id:           readPrivate(ctx, p, privateOwner),
		importedFrom: strings.Fields(readPrivate(ctx, p, privateImportedFrom)),
		formerKey:    readPrivate(ctx, p, privateFormerKey),
	}
}

// ensureOwner is readOwner, but generates an ID for a resource that is new, imported, or older than owners.
func ensureOwner(ctx context.Context, diags *diag.Diagnostics, p privateState) owner {
	o := readOwner(ctx, p)
	if o.id == "" {
		o.id = rand.Text()
		o.save(ctx, diags, p)
	}
	return o
}

func (o owner) save(ctx context.Context, diags *diag.Diagnostics, p privateState) {
	writePrivate(ctx, diags, p, privateOwner, o.id)
	writePrivate(ctx, diags, p, privateImportedFrom, strings.Join(o.importedFrom, " "))
	writePrivate(ctx, diags, p, privateFormerKey, o.formerKey)
}

// currentOwners returns the owners that an object has on these directors.
func currentOwners(ctx context.Context, directors []*director, id objectID) (owners []string) {
	for _, d := range directors {
		if s, err := d.snapshot(ctx); err == nil {
			if is := s.OwnershipOf(id.kind, id.key); is.Owner != "" && !slices.Contains(owners, is.Owner) {
				owners = append(owners, is.Owner)
			}
		}
	}
	return owners
}

// actingID returns the ID under which a director knows the resource: its own, or the one that it was imported from.
func (r *clusterResource[Spec, State, M]) actingID(ctx context.Context, d *director, key string, o owner) string {
	if len(o.importedFrom) == 0 {
		return o.id
	}
	if s, err := d.snapshot(ctx); err == nil {
		for _, key := range []string{key, r.ownedKey(s, key, o)} {
			if is := s.OwnershipOf(r.kind.specKind, key); slices.Contains(o.importedFrom, is.Owner) {
				return is.Owner
			}
		}
	}
	return o.id
}

// putOptions adds the identity of the resource to the options of a write.
func (r *clusterResource[Spec, State, M]) putOptions(ctx context.Context, d *director, key string, o owner,
	options client.PutOptions,
) client.PutOptions {
	options.Owner, options.Origin = o.id, r.cluster.origin
	options.Adopt = r.cluster.adoptExisting || r.actingID(ctx, d, key, o) != o.id
	return options
}
