package lifecycle

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/identityschema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// Identity describes the resource identity of a kind: the parts of an object's key as attributes.
type Identity struct {
	Attributes map[string]identityschema.Attribute
	// Parts splits a key. The values are canonical, because Terraform does not allow an identity to change.
	Parts func(key string) (map[string]any, error)
	// seed is the state of an import whose parts are not attributes. Terraform rejects an empty state.
	seed map[string]attr.Value
	// only is the ID of a kind that has exactly one object, or "".
	only string
}

// seedState puts into an empty state what Read needs to find the object.
func (i Identity) seedState(ctx context.Context, state *tfsdk.State, parts map[string]any) (diags diag.Diagnostics) {
	for name, value := range i.seed {
		diags.Append(state.SetAttribute(ctx, path.Root(name), value)...)
	}
	if i.seed == nil {
		for name, value := range parts {
			diags.Append(state.SetAttribute(ctx, path.Root(name), value)...)
		}
	}
	return diags
}

// byName is the identity of an object that has a name.
func byName(of string) Identity {
	return Identity{
		Attributes: map[string]identityschema.Attribute{
			"name": identityschema.StringAttribute{RequiredForImport: true, Description: "Name of the " + of + "."},
		},
		Parts: func(key string) (map[string]any, error) { return map[string]any{"name": key}, nil },
	}
}

// Singleton is the identity of an object that each director has one of. Its key is not an attribute.
func Singleton(of, id string) Identity {
	return Identity{
		Attributes: map[string]identityschema.Attribute{
			"id": identityschema.StringAttribute{RequiredForImport: true, Description: "ID of the " + of + ": `" + id + "`."},
		},
		Parts: func(key string) (map[string]any, error) { return map[string]any{"id": key}, nil },
		only:  id,
		seed: map[string]attr.Value{"director_status": types.MapValueMust(placement.StatusType(),
			map[string]attr.Value{})},
	}
}

func (r *clusterResource[Spec, State, M]) IdentitySchema(_ context.Context, _ resource.IdentitySchemaRequest,
	resp *resource.IdentitySchemaResponse,
) {
	resp.IdentitySchema = identityschema.Schema{Attributes: r.kind.Identity.Attributes}
}

// setIdentity sets the resource identity. Terraform expects it with every state, also for an object that is gone.
func (r *clusterResource[Spec, State, M]) setIdentity(ctx context.Context, diags *diag.Diagnostics,
	known *tfsdk.ResourceIdentity, key string,
) {
	parts, err := r.kind.Identity.Parts(key)
	if err != nil {
		diags.AddError(r.unableTo("Identify"), err.Error())
		return
	}

	for name, value := range parts {
		diags.Append(known.SetAttribute(ctx, path.Root(name), value)...)
	}
}

// ImportState starts an import by key or by identity. Read fills in the rest.
func (r *clusterResource[Spec, State, M]) ImportState(ctx context.Context, req resource.ImportStateRequest,
	resp *resource.ImportStateResponse,
) {
	parts, err := r.kind.Identity.Parts(req.ID)
	if req.ID == "" {
		parts = map[string]any{}
		err = nil
		for name := range r.kind.Identity.Attributes {
			var value attr.Value
			resp.Diagnostics.Append(req.Identity.GetAttribute(ctx, path.Root(name), &value)...)
			switch value := value.(type) {
			case types.String:
				parts[name] = value.ValueString()
			case types.Int64:
				parts[name] = value.ValueInt64()
			}
		}
	}

	if only := r.kind.Identity.only; only != "" && parts["id"] != only {
		err = fmt.Errorf("%q is not a valid ID: a director has one such object, and its ID is %q", parts["id"], only)
	}
	if err != nil {
		resp.Diagnostics.AddError(r.unableTo("Import"), err.Error())
	}
	if resp.Diagnostics.HasError() {
		return
	}

	resp.Diagnostics.Append(r.kind.Identity.seedState(ctx, &resp.State, parts)...)
	if req.ID == "" {
		r.canonicalizeIdentity(ctx, resp)
	}
}

// canonicalizeIdentity validates an identity that the configuration specifies, and sets it in the form that Read returns.
// Terraform does not allow it to change after the import.
func (r *clusterResource[Spec, State, M]) canonicalizeIdentity(ctx context.Context, resp *resource.ImportStateResponse) {
	m := r.model()
	resp.Diagnostics.Append(resp.State.Get(ctx, m)...)

	// A key cannot hold every value: port 65616 would import port 80.
	for _, e := range m.Validate("") {
		if name := strings.TrimPrefix(e.Pointer, "/"); r.kind.Identity.Attributes[name] != nil {
			resp.Diagnostics.AddError(r.unableTo("Import"), name+": "+e.Detail)
			return
		}
	}

	r.setIdentity(ctx, &resp.Diagnostics, resp.Identity, m.Key())
}
