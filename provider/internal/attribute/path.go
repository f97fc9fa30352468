package attribute

import (
	"context"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// Path turns the JSON pointer of a field (RFC 6901) into the path of the attribute of that name. It stops
// where the schema's types end: the rest points into a set, or to something that this provider does not have.
func Path(schemaType attr.Type, pointer string) path.Path {
	at := path.Empty()
	for _, segment := range strings.Split(pointer, "/")[1:] {
		segment = strings.NewReplacer("~1", "/", "~0", "~").Replace(segment)
		schemaType = ShapeOf(schemaType)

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

// KnownAndValid reports whether the value at a path is known and valid for its type. The type reports an invalid value
// itself, so another error about it would be a duplicate.
func KnownAndValid(ctx context.Context, config tfsdk.Config, at path.Path) bool {
	for leaf := true; len(at.Steps()) > 0; at, leaf = at.ParentPath(), false {
		var v attr.Value
		diags := config.GetAttribute(ctx, at, &v)
		if inside, dynamic := valueInDynamic(ctx, config, at); dynamic {
			v, diags = inside, nil
		}

		invalid := leaf && diags.HasError()
		unknown := v != nil && v.IsUnknown()
		if invalid || unknown {
			return false
		}
	}
	return true
}

// NameIfAbsent returns the name of an attribute that the configuration omits, as a prefix for an error: Terraform has no
// line to show for it. Nested ones have their path before every error.
func NameIfAbsent(ctx context.Context, config tfsdk.Config, at path.Path) string {
	if len(at.Steps()) != 1 {
		return ""
	}

	var v attr.Value
	diags := config.GetAttribute(ctx, at, &v)
	if diags.HasError() || v == nil || !v.IsNull() {
		return ""
	}
	return at.String() + ": "
}

// IsOmittedSecret reports whether a path is that of a write-only attribute without a value. Each director may have the
// secret already, and reports that at plan.
func IsOmittedSecret(ctx context.Context, config tfsdk.Config, at path.Path) bool {
	attribute, diags := config.Schema.AttributeAtPath(ctx, at)
	if diags.HasError() || !attribute.IsWriteOnly() {
		return false
	}
	var given attr.Value
	return !config.GetAttribute(ctx, at, &given).HasError() && given.IsNull()
}
