package attribute

import (
	"net/netip"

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

// StringOrNull returns a string. "" is null, unless it is "" in prior: a module may pass on an empty variable, and
// Terraform wants back what the configuration has.
func StringOrNull[T ~string](v T, prior types.String) types.String {
	if v == "" && (prior.IsNull() || prior.IsUnknown() || prior.ValueString() != "") {
		return types.StringNull()
	}
	return types.StringValue(string(v))
}

// IntOrNull returns a number. 0 is null, unless it is 0 in prior.
func IntOrNull(n int, prior types.Int64) types.Int64 {
	if n == 0 && (prior.IsNull() || prior.IsUnknown() || prior.ValueInt64() != 0) {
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

// ListOrNull returns a list of objects. An empty one is null if prior is null.
func ListOrNull(of types.ObjectType, elements []attr.Value, prior types.List) types.List {
	if len(elements) == 0 && prior.IsNull() {
		return types.ListNull(of)
	}
	return types.ListValueMust(of, elements)
}

// IntPointerValue returns a number, or null for nil.
func IntPointerValue(port *int) types.Int64 {
	if port == nil {
		return types.Int64Null()
	}
	return types.Int64Value(int64(*port))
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
func IntValue(n int, prior types.Int64) types.Int64 {
	if n == 0 && prior.IsNull() {
		return prior
	}
	return types.Int64Value(int64(n))
}

// StringValue returns a string. "" is null, unless the attribute is "" in prior.
func StringValue[T ~string](v T, prior types.Object, name string) types.String {
	return StringOrNull(v, Get[types.String](prior, name))
}

// TrueValue returns a boolean whose default is false. False is null, unless the attribute is false in prior.
func TrueValue(v bool, prior types.Object, name string) types.Bool {
	if had := Get[types.Bool](prior, name); !v && (had.IsNull() || had.IsUnknown() || had.ValueBool()) {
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

// StringMapValue returns a map of strings. An empty one is null if the attribute is null in prior.
func StringMapValue(v map[string]string, prior types.Object, name string) types.Map {
	if had := Get[types.Map](prior, name); len(v) == 0 && had.IsNull() {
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
