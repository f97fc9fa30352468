package attribute

import (
	"context"
	"path"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
)

// Dependencies lists the attributes that are valid only with certain values of others. An unknown value reads as an omitted one,
// so an error about such an attribute has to wait until the others are known. Terraform then validates the resource again.
//
// A key is a JSON pointer, in which * stands for one name or index. Its values are pointers, which may be relative to the key.
type Dependencies map[string][]string

// Await reports whether an error at a pointer may be due to an unknown value of another attribute.
func (d Dependencies) Await(ctx context.Context, config tfsdk.Config, pointer string) bool {
	isUnknown := func(other string) bool {
		if !path.IsAbs(other) {
			other = path.Join(pointer, other)
		}
		return !whollyKnown(ctx, config, other)
	}

	for pattern, others := range d {
		if matches, _ := path.Match(pattern, pointer); matches && slices.ContainsFunc(others, isUnknown) {
			return true
		}
	}
	return false
}

func whollyKnown(ctx context.Context, config tfsdk.Config, pointer string) bool {
	at := Path(config.Schema.Type(), pointer)
	v, dynamic := valueInDynamic(ctx, config, at)
	if !dynamic {
		_ = config.GetAttribute(ctx, at, &v) // v stays nil, and the attribute's type reports the error
	}
	return v == nil || isFullyKnown(ctx, v)
}

func isFullyKnown(ctx context.Context, v attr.Value) bool {
	raw, err := v.ToTerraformValue(ctx)
	return err != nil || raw.IsFullyKnown()
}
