package attribute

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"
)

// valueInDynamic returns the value at a path inside a dynamic attribute, or nil. The framework does not look into such
// an attribute.
func valueInDynamic(ctx context.Context, config tfsdk.Config, at path.Path) (_ attr.Value, dynamic bool) {
	steps := at.Steps()
	if len(steps) < 2 {
		return nil, false
	}

	var v attr.Value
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
			all, _ := MapElements(v)
			v = all[string(step)]
		case path.PathStepAttributeName:
			all, _ := MapElements(v)
			v = all[string(step)]
		case path.PathStepElementKeyInt:
			all := ListElements(v)
			if int(step) >= len(all) {
				return nil, true
			}
			v = all[step]
		}
	}
	return v, true
}

// ShapeOf returns the type that the values of a dynamic type must have. Any other type is its own shape.
func ShapeOf(t attr.Type) attr.Type {
	if shaped, ok := t.(interface{ Shape() attr.Type }); ok {
		return shaped.Shape()
	}
	return t
}

// IsNullOrUnknown reports whether a value is null or unknown, also inside a dynamic one.
func IsNullOrUnknown(v attr.Value) bool {
	if d, ok := v.(types.Dynamic); ok {
		return d.IsNull() || d.IsUnknown() || d.IsUnderlyingValueNull() || d.IsUnderlyingValueUnknown()
	}
	return v == nil || v.IsNull() || v.IsUnknown()
}

// IsUnknown reports whether a value is unknown, also inside a dynamic one.
func IsUnknown(v attr.Value) bool {
	if d, ok := v.(types.Dynamic); ok {
		return d.IsUnknown() || d.IsUnderlyingValueUnknown()
	}
	return v.IsUnknown()
}

// MapElements returns the elements of a map or the attributes of an object. The boolean is false for any other value.
func MapElements(v attr.Value) (map[string]attr.Value, bool) {
	switch v := v.(type) {
	case types.Dynamic:
		return MapElements(v.UnderlyingValue())
	case types.Object:
		return v.Attributes(), true
	case types.Map:
		return v.Elements(), true
	}
	return nil, false
}

// ListElements returns the elements of a list, a tuple or a set.
func ListElements(v attr.Value) []attr.Value {
	switch v := v.(type) {
	case types.Dynamic:
		return ListElements(v.UnderlyingValue())
	case types.Tuple:
		return v.Elements()
	case types.List:
		return v.Elements()
	case types.Set:
		return v.Elements()
	}
	return nil
}
