package tfcore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
	"github.com/zclconf/go-cty/cty"
)

// The calls of the plugin protocol, each with the checks of its response.

func (p *process) loadSchemas(ctx context.Context) error {
	if p.workspace.schemas != nil {
		return nil
	}
	r, err := p.server.GetProviderSchema(ctx, &tfprotov6.GetProviderSchemaRequest{})
	if err != nil {
		return err
	}
	if err := p.report(r.Diagnostics); err != nil {
		return err
	}
	p.workspace.schemas, err = newSchemas(r)
	return err
}

func (p *process) schemaOf(resource string) (*schema, error) {
	name, _, _ := strings.Cut(resource, ".")
	if s := p.workspace.schemas.resources[name]; s != nil {
		return s, nil
	}
	return nil, failure("Invalid resource type", name)
}

// validateOnce reports the diagnostics of a configuration. It calls validate only for one that it has not seen.
func (p *process) validateOnce(of *schema, config value, validate func() ([]*tfprotov6.Diagnostic, error)) (err error) {
	w, key := p.workspace, of.name+" "+string(config.wire.MsgPack)
	w.mu.Lock()
	diags, seen := w.validated[key]
	w.mu.Unlock()
	if !seen {
		if diags, err = validate(); err != nil {
			return err
		}
		w.mu.Lock()
		w.validated[key] = diags
		w.mu.Unlock()
	}
	return p.report(diags)
}

// validateSettings evaluates and validates the provider block.
func (p *process) validateSettings(ctx context.Context, s *scope) (value, error) {
	of := p.workspace.schemas.provider
	config, err := s.block(of, s.module.provider, instance{})
	if err != nil {
		return value{}, err
	}
	return config, p.validateOnce(of, config, func() ([]*tfprotov6.Diagnostic, error) {
		r, err := p.server.ValidateProviderConfig(ctx, &tfprotov6.ValidateProviderConfigRequest{Config: config.wire})
		if err != nil {
			return nil, err
		}
		return r.Diagnostics, nil
	})
}

func (p *process) configure(ctx context.Context, s *scope) error {
	config, err := p.validateSettings(ctx, s)
	if err != nil {
		return err
	}
	r, err := p.server.ConfigureProvider(ctx, &tfprotov6.ConfigureProviderRequest{Config: config.wire})
	if err != nil {
		return err
	}
	return p.report(r.Diagnostics)
}

// validConfig evaluates and validates one instance of a resource.
func (p *process) validConfig(ctx context.Context, s *scope, r *resource, i instance) (value, error) {
	of, err := p.schemaOf(r.name)
	if err != nil {
		return value{}, err
	}
	config, err := s.block(of, r.arguments, i)
	if err != nil {
		return value{}, err
	}
	return config, p.validateOnce(of, config, func() ([]*tfprotov6.Diagnostic, error) {
		r, err := p.server.ValidateResourceConfig(ctx, &tfprotov6.ValidateResourceConfigRequest{TypeName: of.name, Config: config.wire,
			ClientCapabilities: &tfprotov6.ValidateResourceConfigClientCapabilities{WriteOnlyAttributesAllowed: true}})
		if err != nil {
			return nil, err
		}
		return r.Diagnostics, nil
	})
}

func (p *process) read(ctx context.Context, o object) (object, error) {
	r, err := p.server.ReadResource(ctx, &tfprotov6.ReadResourceRequest{TypeName: o.schema.name, CurrentState: o.value.wire,
		Private: o.private, CurrentIdentity: o.identity})
	if err != nil {
		return o, err
	}
	o.private, o.identity = r.Private, r.NewIdentity
	if o.value, err = o.schema.decode(r.NewState, o.value); !o.exists() {
		o = o.schema.absent()
	}
	return o, cmp.Or(p.report(r.Diagnostics), err)
}

func (p *process) importObject(ctx context.Context, resource, id string) (o object, err error) {
	if o.schema, err = p.schemaOf(resource); err != nil {
		return o, err
	}
	r, err := p.server.ImportResourceState(ctx, &tfprotov6.ImportResourceStateRequest{TypeName: o.schema.name, ID: id})
	if err != nil {
		return o, err
	}
	if err := p.report(r.Diagnostics); err != nil {
		return o, err
	}
	if len(r.ImportedResources) != 1 {
		return o, fmt.Errorf("the import of %s returned %d objects", id, len(r.ImportedResources))
	}
	imported := r.ImportedResources[0]
	o.private, o.identity = imported.Private, imported.Identity
	if o.value, err = o.schema.decode(imported.State, o.schema.null); err != nil {
		return o, err
	}
	if o, err = p.read(ctx, o); err == nil && !o.exists() {
		err = failure("Cannot import non-existent remote object", id)
	}
	return o, err
}

// plan plans the change of an object. A null configuration plans its destruction.
func (p *process) plan(ctx context.Context, prior object, config value) (planned object, replace bool, err error) {
	s := prior.schema
	proposed, err := s.encode(propose(s.attributes, prior.value.Value, config.Value))
	if err != nil {
		return planned, false, err
	}
	r, err := p.server.PlanResourceChange(ctx, &tfprotov6.PlanResourceChangeRequest{TypeName: s.name, Config: config.wire,
		PriorState: prior.value.wire, ProposedNewState: proposed.wire, PriorPrivate: prior.private, PriorIdentity: prior.identity})
	if err != nil {
		return planned, false, err
	}
	planned = object{schema: s, private: r.PlannedPrivate, identity: r.PlannedIdentity}
	planned.value, err = s.decode(r.PlannedState, prior.value)
	if err := cmp.Or(p.report(r.Diagnostics), err); err != nil {
		return planned, false, err
	}
	if err := checkPlanned(s.attributes, prior.value.Value, config.Value, planned.value.Value); err != nil {
		return planned, false, failure("Provider produced invalid plan", err.Error())
	}
	return planned, prior.exists() && slices.ContainsFunc(r.RequiresReplace, func(path *tftypes.AttributePath) bool {
		return differsAt(path, prior.value.Value, planned.value.Value)
	}), nil
}

// apply makes a planned change. It returns the object for the state even if it fails.
func (p *process) apply(ctx context.Context, prior, planned object, config value) (object, error) {
	s := prior.schema
	r, err := p.server.ApplyResourceChange(ctx, &tfprotov6.ApplyResourceChangeRequest{TypeName: s.name, Config: config.wire,
		PriorState: prior.value.wire, PlannedState: planned.value.wire, PlannedPrivate: planned.private, PlannedIdentity: planned.identity})
	if err := cmp.Or(p.killed(), err); err != nil {
		return prior, err
	}
	result := prior
	result.private, result.identity = r.Private, r.NewIdentity
	if result.value, err = s.decode(r.NewState, planned.value); err != nil {
		return prior, err
	}
	failed := p.report(r.Diagnostics)
	if !result.value.IsWhollyKnown() {
		failed = errors.Join(failed, failure("Provider returned invalid result object after apply", "A value is still unknown."))
		if result.value, err = s.encode(cty.UnknownAsNull(result.value.Value)); err != nil {
			return prior, err
		}
	}
	if err := checkCompatible(planned.value.Value, result.value.Value); err != nil && failed == nil {
		failed = failure("Provider produced inconsistent result after apply", err.Error())
	}
	if failed != nil && !result.exists() {
		return prior, failed
	}
	result.tainted = failed != nil && (prior.tainted || !prior.exists())
	return result, failed
}
