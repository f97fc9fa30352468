package ipvs

import (
	"context"
	"encoding/json/jsontext"
	"errors"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
)

// serversType is the type of the servers of a group, of which there may be thousands. For Terraform it is a dynamic
// value. As a map of nested attributes, Terraform would convert it at each evaluation. That conversion compares each
// element with each other one in every attribute of the schema: five seconds with 5,000 servers (unify in go-cty
// 1.19.0), twice in a plan and four times in an apply. The framework would also walk through all attributes of all
// elements a dozen times.
//
// So the value stays as it is written, and spec.Decode validates it like a request.
type serversType struct{ basetypes.DynamicType }

// serversValue is a value of that type.
type serversValue struct{ types.Dynamic }

// serverType is the type of a server in a group.
var serverType = attribute.ObjectType(serverAttributes)

// Shape returns the type that the value must have, for paths into it.
func (serversType) Shape() attr.Type { return types.MapType{ElemType: serverType()} }

func (serversType) String() string { return "serversType" }

// Equal implements attr.Type.
func (serversType) Equal(o attr.Type) bool { _, ok := o.(serversType); return ok }

// ValueType implements attr.Type.
func (serversType) ValueType(context.Context) attr.Value { return serversValue{} }

// ValueFromDynamic implements basetypes.DynamicTypable.
func (serversType) ValueFromDynamic(_ context.Context, v types.Dynamic) (basetypes.DynamicValuable, diag.Diagnostics) {
	return serversValue{v}, nil
}

// ValueFromTerraform implements attr.Type.
func (t serversType) ValueFromTerraform(ctx context.Context, in tftypes.Value) (attr.Value, error) {
	v, err := t.DynamicType.ValueFromTerraform(ctx, in)
	dynamic, _ := v.(types.Dynamic)
	return serversValue{dynamic}, err
}

// Type implements attr.Value.
func (serversValue) Type(context.Context) attr.Type { return serversType{} }

// Equal reports whether the other value is written in the same way.
func (v serversValue) Equal(o attr.Value) bool {
	other, ok := o.(serversValue)
	return ok && v.Dynamic.Equal(other.Dynamic)
}

// decodeServers reads the servers of a group. An unknown value reads as an omitted one, and an unknown object as an empty one.
func decodeServers(v types.Dynamic) (spec.RealServerGroup, spec.FieldErrors) {
	const at jsontext.Pointer = "/servers"
	group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
	if attribute.IsNullOrUnknown(v) {
		return group, nil
	}

	elements, isMap := attribute.MapElements(v)
	if !isMap {
		return group, spec.FieldErrors{{Pointer: string(at),
			Detail: `this is not a map: write servers = { "192.0.2.21:80" = { weight = 1 } }`}}
	}

	var u requestEncoder
	servers := map[string]any{}
	of := serverType().TerraformType(context.Background())
	for address, element := range elements {
		servers[address] = u.encode(at.AppendToken(address), element, of)
		if servers[address] == nil {
			servers[address] = map[string]any{}
		}
	}
	if u.errs != nil {
		return group, u.errs
	}

	data, err := spec.Encode(map[string]any{"servers": servers})
	if err == nil {
		err = spec.Decode(data, &group)
	}
	if errs, ok := errors.AsType[spec.FieldErrors](err); ok {
		return group, errs
	}
	if err != nil {
		return group, spec.FieldErrors{{Pointer: string(at), Detail: err.Error()}}
	}
	return group, nil
}

// encodeServers returns the servers of a group as a value. A server that is equal in prior keeps the form that it has
// there.
func encodeServers(group spec.RealServerGroup, prior types.Dynamic) types.Dynamic {
	known, _ := decodeServers(prior)
	written, _ := attribute.MapElements(prior)
	elements := make(map[string]attr.Value, len(group.Servers))
	changed := len(written) != len(group.Servers)
	weighted := haveWeights(group)

	for address, server := range group.Servers {
		was, exists := known.Servers[address]
		if exists && spec.Equal(was, server) {
			elements[address] = written[address]
			continue
		}

		tree := drift.JSONTree(server)
		if object, ok := tree.(map[string]any); ok && !exists && !weighted {
			delete(object, "weight")
		}
		elements[address] = dynamicValue(tree)
		changed = true
	}

	if !changed {
		return prior
	}
	return types.DynamicValue(objectValue(elements))
}

// haveWeights reports whether any server has a weight other than the default. If so, the configuration probably sets the
// weight of every server, and otherwise of none. The guess matters after an import, when a plan shows each server that is
// written differently as changed.
func haveWeights(group spec.RealServerGroup) bool {
	for _, server := range group.Servers {
		if server.Weight != spec.DefaultRealServer().Weight {
			return true
		}
	}
	return false
}

// useStateForEqualServers is a plan modifier that keeps the servers of the state if the configuration has the same ones
// in another form, for example after an import.
type useStateForEqualServers struct{ attribute.UseStateIfEqual }

func (useStateForEqualServers) PlanModifyDynamic(ctx context.Context, req planmodifier.DynamicRequest,
	resp *planmodifier.DynamicResponse,
) {
	if attribute.IsNullOrUnknown(req.StateValue) || attribute.IsNullOrUnknown(req.PlanValue) || req.PlanValue.Equal(req.StateValue) {
		return
	}
	if plan, err := req.PlanValue.ToTerraformValue(ctx); err != nil || !plan.IsFullyKnown() {
		return
	}

	want, errs := decodeServers(req.PlanValue)
	have, _ := decodeServers(req.StateValue)
	if errs == nil &&
		maps.EqualFunc(have.Servers, want.Servers, func(a, b spec.RealServer) bool { return spec.Equal(a, b) }) {
		resp.PlanValue = req.StateValue
	}
}
