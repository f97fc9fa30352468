// Package lifecycle implements validate, plan, create, read, update, delete, import and list for an object that exists on
// several directors. It knows no concrete resource: a Kind and a Model supply everything that differs.
package lifecycle

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// clusterResource implements every resource: one object in Terraform that exists on several directors. The kind and the
// model hold what differs between resources.
type clusterResource[Spec, State any, M Model[Spec]] struct {
	kind   Kind[Spec, State]
	schema func(context.Context) schema.Schema
	// model returns an empty model, to be filled from a configuration, a plan or a state.
	model func() M
	// Run is nil until the provider is configured.
	*Run
}

// NewResource returns the Terraform resource for a kind of object. newModel returns an empty model.
func NewResource[Spec, State any, M Model[Spec]](kind Kind[Spec, State], newSchema func(context.Context) schema.Schema,
	newModel func() M,
) resource.Resource {
	return &clusterResource[Spec, State, M]{kind: kind, schema: newSchema, model: newModel}
}

func (r *clusterResource[Spec, State, M]) Schema(ctx context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema = r.schema(ctx)
}

func (r *clusterResource[Spec, State, M]) Metadata(_ context.Context, _ resource.MetadataRequest,
	resp *resource.MetadataResponse,
) {
	resp.TypeName = r.kind.TypeName
	resp.ResourceBehavior.MutableIdentity = r.kind.Naming.Attribute != ""
}

func (r *clusterResource[Spec, State, M]) Configure(_ context.Context, req resource.ConfigureRequest,
	resp *resource.ConfigureResponse,
) {
	// Terraform validates before it configures the provider.
	if req.ProviderData == nil {
		return
	}

	run, ok := req.ProviderData.(*Run)
	if !ok {
		resp.Diagnostics.AddError("Unable to Configure Resource",
			fmt.Sprintf("unexpected provider data of type %T: please report this bug", req.ProviderData))
		return
	}
	r.Run = run
}

// mayBeUnintended is the suffix of the summary of a warning about a valid but doubtful value.
const mayBeUnintended = " May Be Misconfigured"

// ValidateConfig reports all invalid values without contacting a director.
func (r *clusterResource[Spec, State, M]) ValidateConfig(ctx context.Context, req resource.ValidateConfigRequest,
	resp *resource.ValidateConfigResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.Config.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}

	copyWriteOnly(m, m)
	if a := m.Ignorable(); a != nil && r.Run != nil {
		r.ignored.validated(r.kind.id(m.Key()), *a.Value)
	}

	var invalid diagnostic.List
	for _, director := range m.DirectorsToValidate() {
		for _, e := range m.Validate(director) {
			at := attribute.Path(req.Config.Schema.Type(), m.ConfigPointer(director, e.Pointer))
			isCertain := attribute.KnownAndValid(ctx, req.Config, at) && !r.kind.Dependencies.Await(ctx, req.Config, e.Pointer)
			if isCertain && !attribute.IsOmittedSecret(ctx, req.Config, at) {
				invalid.Add(director, at, attribute.NameIfAbsent(ctx, req.Config, at)+e.Detail)
			}
		}
	}
	invalid.AddErrors(&resp.Diagnostics, r.unableTo("Validate"))

	for _, e := range r.kind.render(m, m.ConfigWarnings()) {
		at := attribute.Path(req.Config.Schema.Type(), e.Pointer)
		resp.Diagnostics.AddAttributeWarning(at, r.kind.Title+mayBeUnintended, e.Detail)
	}
}

// ready reports whether the provider is configured, and adds an error if it is not.
func (r *clusterResource[Spec, State, M]) ready(diags *diag.Diagnostics, verb string) bool {
	if r.Run == nil {
		diags.AddError(r.unableTo(verb), diagnostic.NotConfigured)
	}
	return r.Run != nil
}

func (r *clusterResource[Spec, State, M]) unableTo(verb string) string {
	return "Unable to " + verb + " " + r.kind.Title
}

// addErrors reports failures of directors, at the attribute whose field a director named.
func (r *clusterResource[Spec, State, M]) addErrors(diags *diag.Diagnostics, schemaType attr.Type, m M, verb string,
	failed map[string]error,
) {
	diagnostic.FromErrors(schemaType, m.ConfigPointer, failed).AddErrors(diags, r.unableTo(verb))

	if r.kind.TakesPorts && anyError(failed, isConflict) {
		diags.Append(r.impact.MissedCutover(m.Key())...)
	}
}
