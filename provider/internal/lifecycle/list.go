package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	fwlist "github.com/hashicorp/terraform-plugin-framework/list"
	"github.com/hashicorp/terraform-plugin-framework/list/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// AsListResource returns a resource as one that `terraform query` can list.
func AsListResource(newResource func() resource.Resource) func() fwlist.ListResource {
	return func() fwlist.ListResource {
		r, ok := newResource().(fwlist.ListResource)
		if !ok {
			panic("lifecycle: only a resource from NewResource can be listed")
		}
		return r
	}
}

func (r *clusterResource[Spec, State, M]) ListResourceConfigSchema(_ context.Context,
	_ fwlist.ListResourceSchemaRequest, resp *fwlist.ListResourceSchemaResponse,
) {
	resp.Schema = schema.Schema{MarkdownDescription: "Lists all objects of this type on the directors, regardless of how " +
		"they were created. It takes no arguments."}
}

// List returns the objects of all directors. Their attributes, if Terraform requests them, are those of an import.
func (r *clusterResource[Spec, State, M]) List(ctx context.Context, req fwlist.ListRequest,
	stream *fwlist.ListResultsStream,
) {
	var diags diag.Diagnostics
	keys := r.allKeys(ctx, &diags)

	stream.Results = func(push func(fwlist.ListResult) bool) {
		if len(diags) > 0 {
			more := push(fwlist.ListResult{Diagnostics: diags})
			if !more || diags.HasError() {
				return
			}
		}

		for i, key := range keys {
			if req.Limit > 0 && int64(i) == req.Limit {
				return
			}
			if !push(r.listResult(ctx, req, key)) {
				return
			}
		}
	}
}

// allKeys returns the keys of the objects that any director has.
func (r *clusterResource[Spec, State, M]) allKeys(ctx context.Context, diags *diag.Diagnostics) []string {
	if !r.ready(diags, "List") {
		return nil
	}

	directors, _ := r.cluster.Find(r.cluster.DirectorNames())
	seen := cluster.Snapshots(ctx, directors)
	for name, err := range r.warnOfUnreachable(diags, seen.Errs(), "its objects are not listed") {
		text := err.Error()
		if client.IsUnreachable(err) {
			text = "On " + name + ": " + diagnostic.UnreachableText(err) + diagnostic.OnUnreachableHint
		}
		diags.AddError(r.unableTo("List"), text)
	}

	all := map[string]bool{}
	for _, s := range seen.Values() {
		for _, key := range r.kind.descriptor.SnapshotKeys(s) {
			all[key] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// listResult returns one object of a list.
func (r *clusterResource[Spec, State, M]) listResult(ctx context.Context, req fwlist.ListRequest,
	key string,
) fwlist.ListResult {
	result := req.NewListResult(ctx)
	result.DisplayName = key
	r.setIdentity(ctx, &result.Diagnostics, result.Identity, key)
	if !req.IncludeResource || result.Diagnostics.HasError() {
		return result
	}

	state := tfsdk.State{Raw: result.Resource.Raw, Schema: result.Resource.Schema}
	parts, err := r.kind.Identity.Parts(key)
	if err != nil {
		result.Diagnostics.AddError(r.unableTo("List"), err.Error())
		return result
	}
	result.Diagnostics.Append(r.kind.Identity.seedState(ctx, &state, parts)...)

	read := resource.ReadResponse{State: state, Identity: result.Identity}
	r.Read(ctx, resource.ReadRequest{State: state}, &read)
	result.Diagnostics.Append(read.Diagnostics...)
	result.Resource.Raw = read.State.Raw
	return result
}
