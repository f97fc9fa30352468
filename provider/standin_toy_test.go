package provider

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	tf "github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// toyProvider records how Terraform calls it. Its resource has a name, which forces replacement, a computed id, and a value,
// which can trigger a fault.
type toyProvider struct {
	tf.ProviderServer // nil: no other call is expected

	operations chan toyOperation
	plans      atomic.Int32

	mu    sync.Mutex
	calls []string
}

// toyOperation is a create, update or delete that waits for release.
type toyOperation struct {
	name    string
	release chan struct{}
}

var toySchema = &tf.Schema{Block: &tf.SchemaBlock{Attributes: []*tf.SchemaAttribute{
	{Name: "name", Type: tftypes.String, Required: true},
	{Name: "value", Type: tftypes.String, Optional: true},
	{Name: "id", Type: tftypes.String, Computed: true},
}}}

// toy has the attributes of an object that are not null.
type toy map[string]string

const toyUnknown = "?"

func decodeToy(wire *tf.DynamicValue) toy {
	var attributes map[string]tftypes.Value
	v, err := wire.Unmarshal(toySchema.ValueType())
	if err != nil || v.IsNull() || v.As(&attributes) != nil {
		return nil
	}
	o := toy{}
	for name, a := range attributes {
		if !a.IsKnown() {
			o[name] = toyUnknown
		} else if !a.IsNull() {
			o[name] = decodePrimitive(a)
		}
	}
	return o
}

func (o toy) encode() (*tf.DynamicValue, error) {
	of, attributes := toySchema.ValueType(), map[string]any{}
	for name, text := range o {
		if attributes[name] = text; text == toyUnknown {
			attributes[name] = tftypes.UnknownValue
		}
	}
	v := convert(of, attributes)
	if o == nil {
		v = convert(of, nil)
	}
	wire, err := tf.NewDynamicValue(of, v)
	return &wire, err
}

// record notes a call, and returns private data that identifies it.
func (p *toyProvider) record(call string, before, after toy, private []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls = append(p.calls, fmt.Sprintf("%s %v to %v with %q", call, before, after, private))
	return fmt.Appendf(nil, "%s %s>%s", call, before["name"], after["name"])
}

func (p *toyProvider) ReadResource(_ context.Context, r *tf.ReadResourceRequest) (*tf.ReadResourceResponse, error) {
	o := decodeToy(r.CurrentState)
	return &tf.ReadResourceResponse{NewState: r.CurrentState, Private: p.record("read", o, o, r.Private)}, nil
}

func (p *toyProvider) PlanResourceChange(_ context.Context, r *tf.PlanResourceChangeRequest) (*tf.PlanResourceChangeResponse, error) {
	before, after := decodeToy(r.PriorState), decodeToy(r.ProposedNewState)
	private := p.record("plan", before, after, r.PriorPrivate)
	if before == nil {
		after["id"] = toyUnknown
	}
	switch after["value"] {
	case "change in the plan":
		after["value"] = "changed"
	case "change the plan":
		after["id"] = fmt.Sprint(p.plans.Add(1))
	}
	planned, err := after.encode()
	return &tf.PlanResourceChangeResponse{PlannedState: planned, PlannedPrivate: private,
		RequiresReplace: []*tftypes.AttributePath{tftypes.NewAttributePath().WithAttributeName("name")}}, err
}

func (p *toyProvider) ApplyResourceChange(_ context.Context, r *tf.ApplyResourceChangeRequest) (_ *tf.ApplyResourceChangeResponse, err error) {
	before, after := decodeToy(r.PriorState), decodeToy(r.PlannedState)
	response := &tf.ApplyResourceChangeResponse{Private: p.record("apply", before, after, r.PlannedPrivate)}
	o := toyOperation{before["name"] + ">" + after["name"], make(chan struct{})}
	p.operations <- o
	<-o.release
	if before == nil {
		after["id"] = "id-" + after["name"]
	}
	failure := []*tf.Diagnostic{{Severity: tf.DiagnosticSeverityError, Summary: o.name + " failed"}}
	switch after["value"] {
	case "fail":
		response.Diagnostics, after = failure, before
	case "fail halfway":
		response.Diagnostics = failure
	case "change in the apply":
		after["value"] = "changed"
	}
	response.NewState, err = after.encode()
	return response, err
}

func (*toyProvider) GetProviderSchema(context.Context, *tf.GetProviderSchemaRequest) (*tf.GetProviderSchemaResponse, error) {
	return &tf.GetProviderSchemaResponse{Provider: &tf.Schema{Block: &tf.SchemaBlock{}},
		ResourceSchemas: map[string]*tf.Schema{"lvs_toy": toySchema}, ServerCapabilities: &tf.ServerCapabilities{PlanDestroy: true}}, nil
}

func (*toyProvider) GetResourceIdentitySchemas(context.Context, *tf.GetResourceIdentitySchemasRequest) (*tf.GetResourceIdentitySchemasResponse, error) {
	return &tf.GetResourceIdentitySchemasResponse{}, nil
}

func (*toyProvider) ValidateProviderConfig(context.Context, *tf.ValidateProviderConfigRequest) (*tf.ValidateProviderConfigResponse, error) {
	return &tf.ValidateProviderConfigResponse{}, nil
}

func (*toyProvider) ConfigureProvider(context.Context, *tf.ConfigureProviderRequest) (*tf.ConfigureProviderResponse, error) {
	return &tf.ConfigureProviderResponse{}, nil
}

func (*toyProvider) ValidateResourceConfig(context.Context, *tf.ValidateResourceConfigRequest) (*tf.ValidateResourceConfigResponse, error) {
	return &tf.ValidateResourceConfigResponse{}, nil
}

func (*toyProvider) UpgradeResourceState(_ context.Context, r *tf.UpgradeResourceStateRequest) (*tf.UpgradeResourceStateResponse, error) {
	return &tf.UpgradeResourceStateResponse{UpgradedState: &tf.DynamicValue{JSON: r.RawState.JSON}}, nil
}
