package provider

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// clusterResource implements every resource: one object in Terraform that exists on several directors. The kind and the
// model hold what differs between resources.
type clusterResource[Spec, State any, M model[Spec]] struct {
	kind   objectKind[Spec, State]
	schema func(context.Context) schema.Schema
	// model returns an empty model, to be filled from a configuration, a plan or a state.
	model func() M
	// providerRun is nil until the provider is configured.
	*providerRun
}

// newClusterResource returns the Terraform resource for a kind of object. newModel returns an empty model.
func newClusterResource[Spec, State any, M model[Spec]](kind objectKind[Spec, State], newSchema func(context.Context) schema.Schema,
	newModel func() M,
) resource.Resource {
	return &clusterResource[Spec, State, M]{kind: kind, schema: newSchema, model: newModel}
}

func (r *clusterResource[Spec, State, M]) Schema(ctx context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema = r.schema(ctx)
}

// model holds the attributes of a resource. Where a configuration is only partly known, an unknown attribute reads as a
// valid value, so that validation does not complain about it.
type model[Spec any] interface {
	// key identifies the object on a director: its name, or web/192.0.2.21:80.
	key() string
	// toSpec returns what a director is asked for.
	toSpec(director string) Spec
	// directorsToValidate returns directors that have every different spec between them; "" is any director.
	directorsToValidate() []string
	// validate checks the spec of a director, as far as its values are known.
	validate(director string) spec.FieldErrors
	// configPointer returns where the field of a director's spec stands in the configuration.
	configPointer(director, pointer string) string
	// targetDirectors returns the directors that the configuration names, out of all of the provider. known is false
	// while that depends on an unknown value.
	targetDirectors(all []string) (targets []string, known bool, errs spec.FieldErrors)
	// setComputed sets attributes that follow from others.
	setComputed()
	// prepareImport sets, on an import, the attributes that fromSpecs keeps as they are, such as members.
	prepareImport(actual map[string]Spec, all []string)
	// fromSpecs sets the attributes from the specs of the directors. Where they differ, an attribute keeps its value.
	fromSpecs(actual map[string]Spec)
	// placement returns the attributes that say on which directors the object is.
	placement() *placementModel
	// operationTimeouts returns how long a change of the object may take, and the name of that attribute.
	operationTimeouts() (of timeouts.Value, attribute string)
	// configWarnings reports values that are valid and probably not intended.
	configWarnings() spec.FieldErrors
	// setName sets the attribute that the naming of the kind refers to.
	setName(name string)
	// ignorable returns the attribute that ignore_changes may leave to another program, or nil.
	ignorable() *ignorableAttribute[Spec]
}

// modelDefaults implements the methods of a model that most kinds do not need. Every model embeds it.
type modelDefaults[Spec any] struct{}

// directorsToValidate returns "", because all directors get the same spec.
func (modelDefaults[Spec]) directorsToValidate() []string { return []string{""} }

// configPointer returns the pointer unchanged.
func (modelDefaults[Spec]) configPointer(_, pointer string) string { return pointer }

// setComputed does nothing.
func (modelDefaults[Spec]) setComputed() {}

// prepareImport does nothing.
func (modelDefaults[Spec]) prepareImport(map[string]Spec, []string) {}

// configWarnings returns none.
func (modelDefaults[Spec]) configWarnings() spec.FieldErrors { return nil }

// setName does nothing. It suits kinds that cannot be renamed.
func (modelDefaults[Spec]) setName(string) {}

// ignorable returns nil.
func (modelDefaults[Spec]) ignorable() *ignorableAttribute[Spec] { return nil }

// writeOnlyModel is a model with write-only attributes. Terraform passes their values in the configuration alone: they
// are null in a plan and a state.
type writeOnlyModel[M any] interface{ copyWriteOnly(config M) }

func copyWriteOnly[M any](m, config M) {
	if c, ok := any(m).(writeOnlyModel[M]); ok {
		c.copyWriteOnly(config)
	}
}

func (r *clusterResource[Spec, State, M]) Metadata(_ context.Context, _ resource.MetadataRequest,
	resp *resource.MetadataResponse,
) {
	resp.TypeName = r.kind.typeName
	resp.ResourceBehavior.MutableIdentity = r.kind.naming.attribute != ""
}

func (r *clusterResource[Spec, State, M]) Configure(_ context.Context, req resource.ConfigureRequest,
	resp *resource.ConfigureResponse,
) {
	if req.ProviderData == nil {
		return // Terraform validates before it configures the provider
	}
	run, ok := req.ProviderData.(*providerRun)
	if !ok {
		resp.Diagnostics.AddError("Unable to Configure Resource",
			fmt.Sprintf("the provider handed over a %T: please report this", req.ProviderData))
		return
	}
	r.providerRun = run
}

// mayBeUnintended ends the summary of a warning about a valid but doubtful value.
const mayBeUnintended = " May Not Be What Is Meant"

// ValidateConfig reports everything that is wrong with the values themselves. It asks no director.
func (r *clusterResource[Spec, State, M]) ValidateConfig(ctx context.Context, req resource.ValidateConfigRequest,
	resp *resource.ValidateConfigResponse,
) {
	m := r.model()
	resp.Diagnostics.Append(req.Config.Get(ctx, m)...)
	if resp.Diagnostics.HasError() {
		return
	}
	copyWriteOnly(m, m)
	if a := m.ignorable(); a != nil && r.providerRun != nil {
		r.ignored.validated(r.kind.id(m.key()), *a.value)
	}
	var c directorDiagnostics
	for _, director := range m.directorsToValidate() {
		for _, e := range m.validate(director) {
			at := attributePath(req.Config.Schema.Type(), m.configPointer(director, e.Pointer))
			if knownAndValid(ctx, req.Config, at) && !isOmittedSecret(ctx, req.Config, at) {
				c.add(director, at, nameIfAbsent(ctx, req.Config, at)+e.Detail)
			}
		}
	}
	c.addErrors(&resp.Diagnostics, r.unableTo("Validate"))
	for _, e := range m.configWarnings() {
		resp.Diagnostics.AddAttributeWarning(attributePath(req.Config.Schema.Type(), e.Pointer), r.kind.title+
			mayBeUnintended, e.Detail)
	}
}

func (r *clusterResource[Spec, State, M]) ready(diags *diag.Diagnostics, verb string) bool {
	if r.providerRun == nil {
		diags.AddError(r.unableTo(verb), "the provider has no directors: its configuration depends on something that "+
			"is not known")
	}
	return r.providerRun != nil
}

func (r *clusterResource[Spec, State, M]) unableTo(verb string) string {
	return "Unable to " + verb + " " + r.kind.title
}

// without returns the names that are not in other.
func without(names, other []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(other, name) })
}
