package provider

import (
	"context"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"
)

// attributePath turns the JSON pointer of a field (RFC 6901) into the path of the attribute of that name. It stops
// where the schema's types end: the rest points into a set, or to something that this provider does not have.
func attributePath(schemaType attr.Type, pointer string) path.Path {
	at := path.Empty()
	for _, segment := range strings.Split(pointer, "/")[1:] {
		segment = strings.NewReplacer("~1", "/", "~0", "~").Replace(segment)
		schemaType = shapeOf(schemaType)
		switch t := schemaType.(type) {
		case attr.TypeWithAttributeTypes:
			next, ok := t.AttributeTypes()[segment]
			if !ok {
				return at
			}
			at, schemaType = at.AtName(segment), next
		case types.ListType:
			i, err := strconv.Atoi(segment)
			if err != nil {
				return at
			}
			at, schemaType = at.AtListIndex(i), t.ElemType
		case types.MapType:
			at, schemaType = at.AtMapKey(segment), t.ElemType
		default:
			return at
		}
	}
	return at
}

// knownAndValid reports whether the value at a path is known and valid for its type. The type reports an invalid value
// itself, so another error about it would be one too many.
func knownAndValid(ctx context.Context, config tfsdk.Config, at path.Path) bool {
	for leaf := true; len(at.Steps()) > 0; at, leaf = at.ParentPath(), false {
		var v attr.Value
		diags := config.GetAttribute(ctx, at, &v)
		if inside, dynamic := valueInDynamic(ctx, config, at); dynamic {
			v, diags = inside, nil
		}
		if leaf && diags.HasError() || v != nil && v.IsUnknown() {
			return false
		}
	}
	return true
}

// nameIfAbsent returns the name of an attribute that the configuration leaves out, to begin an error with: Terraform has
// no line to show for it. Nested ones have their path before every error.
func nameIfAbsent(ctx context.Context, config tfsdk.Config, at path.Path) string {
	var v attr.Value
	if len(at.Steps()) != 1 || config.GetAttribute(ctx, at, &v).HasError() || v == nil || !v.IsNull() {
		return ""
	}
	return at.String() + ": "
}

// valueInDynamic returns the value at a path inside a dynamic attribute, or nil. The framework does not look into such
// an attribute.
func valueInDynamic(ctx context.Context, config tfsdk.Config, at path.Path) (_ attr.Value, dynamic bool) {
	var v attr.Value
	steps := at.Steps()
	if len(steps) < 2 {
		return nil, false
	}
	if diags := config.GetAttribute(ctx, path.Empty().AtName(steps[0].String()), &v); diags.HasError() {
		return nil, false
	}
	root, dynamic := v.(basetypes.DynamicValuable)
	if !dynamic {
		return nil, false
	}
	v, diags := root.ToDynamicValue(ctx)
	if diags.HasError() {
		return nil, false
	}
	for _, step := range steps[1:] {
		switch step := step.(type) {
		case path.PathStepElementKeyString:
			all, _ := mapElements(v)
			v = all[string(step)]
		case path.PathStepAttributeName:
			all, _ := mapElements(v)
			v = all[string(step)]
		case path.PathStepElementKeyInt:
			all := listElements(v)
			if int(step) >= len(all) {
				return nil, true
			}
			v = all[step]
		}
	}
	return v, true
}

// isOmittedSecret reports whether a path is that of a write-only attribute without a value. Each director may have the
// secret already, and says so at plan.
func isOmittedSecret(ctx context.Context, config tfsdk.Config, at path.Path) bool {
	attribute, diags := config.Schema.AttributeAtPath(ctx, at)
	if diags.HasError() || !attribute.IsWriteOnly() {
		return false
	}
	var given types.String
	return !config.GetAttribute(ctx, at, &given).HasError() && given.IsNull()
}

// shapeOf returns the type that the values of a dynamic type must have. Any other type is its own shape.
func shapeOf(t attr.Type) attr.Type {
	if shaped, ok := t.(interface{ shape() attr.Type }); ok {
		return shaped.shape()
	}
	return t
}
