package attribute

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// StringSetOrNull returns a set of names. An empty one is null if it is null in prior.
func StringSetOrNull(names []string, prior types.Set) types.Set {
	if len(names) == 0 && prior.IsNull() {
		return types.SetNull(types.StringType)
	}
	return StringSetValue(names)
}

// StringOrNull returns a string. "" is null, unless it is "" in prior: a module may pass on an empty variable, and Terraform
// requires the result to match the configuration.
func StringOrNull[T ~string](v T, prior types.String) types.String {
	explicitlyEmpty := !prior.IsNull() && !prior.IsUnknown() && prior.ValueString() == ""
	if v == "" && !explicitlyEmpty {
		return types.StringNull()
	}
	return types.StringValue(string(v))
}

// IntOrNull returns a number. 0 is null, unless it is 0 in prior.
func IntOrNull(n int, prior types.Int64) types.Int64 {
	explicitlyZero := !prior.IsNull() && !prior.IsUnknown() && prior.ValueInt64() == 0
	if n == 0 && !explicitlyZero {
		return types.Int64Null()
	}
	return types.Int64Value(int64(n))
}

// AddressOrNull returns an address, or null for the zero address.
func AddressOrNull(a netip.Addr) iptypes.IPAddress {
	if !a.IsValid() {
		return iptypes.NewIPAddressNull()
	}
	return iptypes.NewIPAddressValue(a.String())
}

// prefixOrNull returns a prefix, or null for the zero prefix.
func prefixOrNull(p netip.Prefix) cidrtypes.IPPrefix {
	if !p.IsValid() {
		return cidrtypes.NewIPPrefixNull()
	}
	return cidrtypes.NewIPPrefixValue(p.String())
}

// durationOrNull returns a duration. 0s is null, unless it is 0s in prior.
func durationOrNull(d spec.Duration, prior timetypes.GoDuration) timetypes.GoDuration {
	if d == 0 && DurationOr(prior, 1, 1) != 0 {
		return timetypes.NewGoDurationNull()
	}
	return DurationValue(d)
}

// TextList returns a list of the text form of each value. newValue is the constructor of the element type.
func TextList[T fmt.Stringer, V attr.Value](all []T, newValue func(string) V) types.List {
	elements := make([]attr.Value, len(all))
	for i, v := range all {
		elements[i] = newValue(v.String())
	}
	return types.ListValueMust(newValue("").Type(context.Background()), elements)
}

// IntPointerValue returns a number, or null for nil.
func IntPointerValue(n *int) types.Int64 {
	if n == nil {
		return types.Int64Null()
	}
	return types.Int64Value(int64(*n))
}

// DurationPointerValue returns a duration, or null for nil.
func DurationPointerValue(d *spec.Duration) timetypes.GoDuration {
	if d == nil {
		return timetypes.NewGoDurationNull()
	}
	return DurationValue(*d)
}

// DurationValue returns a duration.
func DurationValue(d spec.Duration) timetypes.GoDuration {
	return timetypes.NewGoDurationValue(d.Std())
}

// StringSetValue returns a set of strings, which is never null.
func StringSetValue(all []string) types.Set {
	values := make([]attr.Value, len(all))
	for i, v := range all {
		values[i] = types.StringValue(v)
	}
	return types.SetValueMust(types.StringType, values)
}

// IntValue returns a number. 0 is null if it is null in prior.
func IntValue[T int | int64](n T, prior types.Int64) types.Int64 {
	if n == 0 && prior.IsNull() {
		return prior
	}
	return types.Int64Value(int64(n))
}

// boolOrNull returns a boolean. False is null, unless it is false in prior.
func boolOrNull(v bool, prior types.Bool) types.Bool {
	if !v && BoolOr(prior, true) {
		return types.BoolNull()
	}
	return types.BoolValue(v)
}

// StringListValue returns a list of strings. An empty one is null if it is null in prior.
func StringListValue(all []string, prior types.List) types.List {
	if len(all) == 0 && prior.IsNull() {
		return types.ListNull(types.StringType)
	}
	texts := make([]attr.Value, len(all))
	for i, text := range all {
		texts[i] = types.StringValue(text)
	}
	return types.ListValueMust(types.StringType, texts)
}

// stringMapValue returns a map of strings. An empty one is null if prior is null.
func stringMapValue(v map[string]string, prior types.Map) types.Map {
	if len(v) == 0 && prior.IsNull() {
		return types.MapNull(types.StringType)
	}
	values := make(map[string]attr.Value, len(v))
	for name, value := range v {
		values[name] = types.StringValue(value)
	}
	return types.MapValueMust(types.StringType, values)
}

// AddressValue returns an address. It keeps the form that it has in prior.
func AddressValue(a netip.Addr, prior iptypes.IPAddress) iptypes.IPAddress {
	if !a.IsValid() || ParseAddress(prior) == a {
		return prior
	}
	return iptypes.NewIPAddressValue(a.String())
}
