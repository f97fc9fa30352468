// Package attribute builds schema attributes and converts between Terraform values and Go values. Readers return a
// fallback for null and unknown values. Writers keep the spelling of the prior value, so that a refresh shows no change.
package attribute

import (
	"fmt"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// NestedType returns the type of a nested attribute, or of its elements if it is a list or a map, so that the schema is
// the only place that lists the attributes. The type is built once, because a large plan needs it for every object.
func NestedType(nested func() schema.Attribute) func() types.ObjectType {
	return sync.OnceValue(func() types.ObjectType {
		of := nested().GetType()
		if all, ok := of.(attr.TypeWithElementType); ok {
			of = all.ElementType()
		}
		return of.(types.ObjectType)
	})
}

// ObjectType returns the type of an object with these attributes. It is for an attribute whose default is such an
// object: NestedType would need the default, and the default needs the type.
func ObjectType(attributes func() map[string]schema.Attribute) func() types.ObjectType {
	return sync.OnceValue(func() types.ObjectType {
		return schema.SingleNestedAttribute{Attributes: attributes()}.GetType().(types.ObjectType)
	})
}

// Name is the name of an object. Changing it forces replacement.
func Name(of string) schema.Attribute {
	a := MutableName(of, "Changing the name forces replacement.")
	a.PlanModifiers = []planmodifier.String{stringplanmodifier.RequiresReplace()}
	return a
}

// MutableName is the name of an object that can be renamed in place.
func MutableName(of, change string) schema.StringAttribute {
	return schema.StringAttribute{
		Required: true,
		MarkdownDescription: "Name of the " + of + " on all directors: 1 to 63 characters from `A-Z`, `a-z`, `0-9`, `_`, " +
			"`.` and `-`, starting and ending with a letter or digit. Names must not differ only in case. " + change,
	}
}

// String is a string with a default.
func String(def, description string) schema.Attribute {
	return schema.StringAttribute{
		Optional:            true,
		Computed:            true,
		Default:             stringdefault.StaticString(def),
		MarkdownDescription: description + " Defaults to `" + def + "`.",
	}
}

// Int is an integer with a default.
func Int(def int, description string) schema.Attribute {
	return schema.Int64Attribute{
		Optional:            true,
		Computed:            true,
		Default:             int64default.StaticInt64(int64(def)),
		MarkdownDescription: description + fmt.Sprintf(" Defaults to `%d`.", def),
	}
}

// Bool is a boolean with a default.
func Bool(def bool, description string) schema.Attribute {
	return schema.BoolAttribute{
		Optional:            true,
		Computed:            true,
		Default:             booldefault.StaticBool(def),
		MarkdownDescription: description + fmt.Sprintf(" Defaults to `%t`.", def),
	}
}

// Duration is a duration with a default.
func Duration(def spec.Duration, description string) schema.Attribute {
	return schema.StringAttribute{
		CustomType:          timetypes.GoDurationType{},
		Optional:            true,
		Computed:            true,
		Default:             stringdefault.StaticString(def.String()),
		PlanModifiers:       []planmodifier.String{UseStateForEqualDuration()},
		MarkdownDescription: description + " Defaults to `" + def.String() + "`.",
	}
}

// OptionalBool is a boolean without a default: the director does not change an omitted setting.
func OptionalBool(description string) schema.Attribute {
	return schema.BoolAttribute{Optional: true, MarkdownDescription: description}
}

// OptionalAddress is an IP address without a default.
func OptionalAddress(description string) schema.StringAttribute {
	return schema.StringAttribute{
		CustomType:          iptypes.IPAddressType{},
		Optional:            true,
		PlanModifiers:       []planmodifier.String{UseStateForEqualAddress()},
		MarkdownDescription: description,
	}
}

// OptionalDuration is a duration without a default.
func OptionalDuration(description string) schema.Attribute {
	return schema.StringAttribute{
		CustomType:          timetypes.GoDurationType{},
		Optional:            true,
		PlanModifiers:       []planmodifier.String{UseStateForEqualDuration()},
		MarkdownDescription: description,
	}
}

// Secret is a write-only string. version is the name of the attribute that shows a change of it.
func Secret(description, version string) schema.Attribute {
	return schema.StringAttribute{
		Optional:  true,
		Sensitive: true,
		WriteOnly: true,
		MarkdownDescription: description + " It is never stored in the plan or state, or returned by the API, so a new " +
			"value is only detected when `" + version + "` also changes. If it is omitted and `" + version + "` is " +
			"unchanged, the directors keep their current value.",
	}
}

// SecretVersion is the number that shows a change of a secret.
func SecretVersion(secret string) schema.Attribute {
	return schema.Int64Attribute{
		Optional: true,
		MarkdownDescription: "Version number for `" + secret + "`. Change it whenever you change the secret. Changing it " +
			"while `" + secret + "` is omitted removes the secret.",
	}
}

// CodeList returns words as Markdown code, separated by commas.
func CodeList(all []string) string { return "`" + strings.Join(all, "`, `") + "`" }
