package datasources

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/unmanaged"
)

type unmanagedObjectsDataSource struct{ clusterDataSource }

// NewUnmanagedObjects returns the data source lvs_unmanaged_objects.
func NewUnmanagedObjects() datasource.DataSource {
	return &unmanagedObjectsDataSource{clusterDataSource{typeName: "lvs_unmanaged_objects", title: "Unmanaged Objects"}}
}

func (*unmanagedObjectsDataSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Lists objects that were created through the API and that no Terraform resource manages.",
		Attributes: map[string]schema.Attribute{"objects": schema.ListNestedAttribute{
			Computed: true, MarkdownDescription: "The objects, ordered by type and import ID.",
			NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
				"type":       text("Resource type, such as `lvs_real_server`."),
				"import_id":  text("ID for an `import` block, such as `web/192.0.2.23:80`."),
				"directors":  textList("Directors that have the object."),
				"created_by": text("Token, certificate or local user that created the object."),
			}},
		}},
	}
}

func (s *unmanagedObjectsDataSource) Read(ctx context.Context, _ datasource.ReadRequest, resp *datasource.ReadResponse) {
	if !s.ready(&resp.Diagnostics) {
		return
	}
	snapshots := readDirectors(ctx, &s.clusterDataSource, &resp.Diagnostics, s.cluster.DirectorNames(), (*client.Client).Snapshot)
	resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root("objects"), unmanaged.Find(snapshots))...)
}
