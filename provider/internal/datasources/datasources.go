// Package datasources implements the data sources, which report the live state of the directors.
package datasources

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// clusterDataSource implements what all data sources share. They show the current state, so they query the directors each
// time and do not use the shared snapshot.
type clusterDataSource struct {
	// typeName is the type name of the data source. title is its name in summaries of diagnostics.
	typeName, title string
	cluster         *cluster.Cluster
}

func (o *clusterDataSource) Metadata(_ context.Context, _ datasource.MetadataRequest,
	resp *datasource.MetadataResponse,
) {
	resp.TypeName = o.typeName
}

func (o *clusterDataSource) Configure(_ context.Context, req datasource.ConfigureRequest,
	_ *datasource.ConfigureResponse,
) {
	o.cluster, _ = req.ProviderData.(*cluster.Cluster) // nil before the provider is configured
}

// ready reports whether the provider is configured, and adds an error if not.
func (o *clusterDataSource) ready(diags *diag.Diagnostics) bool {
	if o.cluster == nil {
		diags.AddError("Unable to Read "+o.title, diagnostic.NotConfigured)
	}
	return o.cluster != nil
}

// readDirectors queries directors. Where on_unreachable allows it, a director that does not respond is skipped with a
// warning. Any other failure is an error.
func readDirectors[T any](ctx context.Context, o *clusterDataSource, diags *diag.Diagnostics, names []string,
	query func(*client.Client, context.Context) (T, error),
) map[string]T {
	directors, unknown := o.cluster.Find(names)
	for _, name := range unknown {
		diags.AddError("Unable to Read "+o.title,
			fmt.Sprintf("%q is not a director of the provider: use one of %s", name,
				diagnostic.JoinNames(o.cluster.DirectorNames())))
	}

	results := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (T, error) {
		return query(d.Client, ctx)
	})

	failed := results.Errs()
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		switch err := failed[name]; {
		case cluster.IsUndetermined(err):
			diags.AddWarning("Director Is Not Known Yet", err.Error()+", so the result omits it. To read it during the "+
				"apply, add depends_on with the resource that creates the host.")
		case !client.IsUnreachable(err):
			diags.AddError("Unable to Read "+o.title, err.Error())
		case o.cluster.OnUnreachable == cluster.UnreachableIsWarning:
			diags.AddWarning("Director Unreachable", fmt.Sprintf("director %s: %s", name, diagnostic.UnreachableText(err)))
		default:
			diags.AddError("Unable to Read "+o.title, err.Error()+diagnostic.OnUnreachableHint)
		}
	}
	return results.Values()
}

// addNotFound adds an error that no director has the object.
func (o *clusterDataSource) addNotFound(diags *diag.Diagnostics, name string) {
	if !diags.HasError() {
		diags.AddError("Unable to Read "+o.title, fmt.Sprintf("no reachable director has a %s %q", o.title, name))
	}
}

// stringPointer returns nil for "".
func stringPointer(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
