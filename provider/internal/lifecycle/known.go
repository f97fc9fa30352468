package lifecycle

import (
	"slices"

	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// knownIn returns a function that reports whether those of the attributes that an object has are fully known.
//
// The function may be kept until the plan ends, so it must not refer to the object. Each nested value of an object has its
// own copy of its type, which adds up to about 100 kB for a resource with a health check attribute.
func knownIn(object tftypes.Value) func(attributes ...string) bool {
	values := map[string]tftypes.Value{}
	if err := object.As(&values); err != nil {
		return func(...string) bool { return false }
	}

	var unknown []string
	for name, v := range values {
		if !v.IsFullyKnown() {
			unknown = append(unknown, name)
		}
	}

	return func(attributes ...string) bool {
		return !slices.ContainsFunc(attributes, func(name string) bool { return slices.Contains(unknown, name) })
	}
}
