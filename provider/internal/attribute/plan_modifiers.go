package attribute

import (
	"context"
	"net/netip"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// UseStateIfEqual is a plan modifier that keeps the text of the state if the configuration has the same value in
// another form, such as 1000ms and 1s, or 2001:DB8::1 and 2001:db8::1. The framework's semantic equality does this for
// what is read back. It does not cover a plan, for example after an import.
type UseStateIfEqual struct {
	Equal func(a, b string) bool
}

// UseStateForEqualDuration compares values as durations.
func UseStateForEqualDuration() UseStateIfEqual {
	return UseStateIfEqual{func(a, b string) bool { return EqualParsed(time.ParseDuration, a, b) }}
}

// UseStateForEqualAddress compares values as IP addresses.
func UseStateForEqualAddress() UseStateIfEqual {
	return UseStateIfEqual{func(a, b string) bool { return EqualParsed(netip.ParseAddr, a, b) }}
}

// UseStateForEqualPrefix compares values as addresses with a prefix length.
func UseStateForEqualPrefix() UseStateIfEqual {
	return UseStateIfEqual{func(a, b string) bool { return EqualParsed(netip.ParsePrefix, a, b) }}
}

// EqualParsed reports whether two strings are valid and parse to the same value.
func EqualParsed[T comparable](parse func(string) (T, error), a, b string) bool {
	left, err := parse(a)
	if err != nil {
		return false
	}
	right, err := parse(b)
	return err == nil && left == right
}

// Description returns the description as plain text.
func (k UseStateIfEqual) Description(context.Context) string {
	return "An equivalent value in a different notation does not cause a change."
}

// MarkdownDescription returns the same text as Description.
func (k UseStateIfEqual) MarkdownDescription(ctx context.Context) string { return k.Description(ctx) }

// PlanModifyString implements planmodifier.String.
func (k UseStateIfEqual) PlanModifyString(_ context.Context, req planmodifier.StringRequest,
	resp *planmodifier.StringResponse,
) {
	if k.Equal(req.StateValue.ValueString(), req.PlanValue.ValueString()) {
		resp.PlanValue = req.StateValue
	}
}

// PlanModifyList implements planmodifier.List.
func (k UseStateIfEqual) PlanModifyList(_ context.Context, req planmodifier.ListRequest,
	resp *planmodifier.ListResponse,
) {
	if k.EqualLists(req.StateValue, req.PlanValue) {
		resp.PlanValue = req.StateValue
	}
}

// EqualLists reports whether two lists hold equal values in the same order.
func (k UseStateIfEqual) EqualLists(a, b types.List) bool {
	if a.IsNull() || a.IsUnknown() {
		return false
	}
	if b.IsNull() || b.IsUnknown() {
		return false
	}

	left, right := a.Elements(), b.Elements()
	if len(left) != len(right) {
		return false
	}
	for i := range left {
		if !k.Equal(StringOf(left[i]), StringOf(right[i])) {
			return false
		}
	}
	return true
}
