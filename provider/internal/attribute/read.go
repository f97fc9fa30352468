package attribute

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Get returns an attribute of an object as a T, or the zero T, which is null.
func Get[T attr.Value](object types.Object, name string) T { return as[T](object.Attributes()[name]) }

func as[T attr.Value](value attr.Value) T {
	v, _ := value.(T)
	return v
}

// Entry returns an element of a map of objects.
func Entry(m types.Map, key string) types.Object {
	return as[types.Object](m.Elements()[key])
}

// IntOr returns a number, or fallback if it is null or unknown. Validation drops errors at an unknown value, and the
// fallback must not cause one at another value.
func IntOr(v types.Int64, fallback int) int {
	if v.IsNull() || v.IsUnknown() {
		return fallback
	}
	return int(v.ValueInt64())
}

// BoolOr returns a boolean, or fallback if it is null or unknown.
func BoolOr(v types.Bool, fallback bool) bool {
	if v.IsNull() || v.IsUnknown() {
		return fallback
	}
	return v.ValueBool()
}

// StringOr returns a string, or fallback if it is null or unknown.
func StringOr[T ~string](v types.String, fallback T) T {
	if v.IsNull() || v.IsUnknown() {
		return fallback
	}
	return T(v.ValueString())
}

// DurationOr returns a duration, fallback if it is null, or open if it is unknown or invalid. open is a value with
// which no other one is out of range.
func DurationOr(v timetypes.GoDuration, fallback, open spec.Duration) spec.Duration {
	if v.IsNull() {
		return fallback
	}
	return *cmp.Or(parseDuration(v), &open)
}

// parseDuration returns nil if the duration is null, unknown or invalid, which its type reports.
func parseDuration(v timetypes.GoDuration) *spec.Duration {
	d, err := time.ParseDuration(v.ValueString())
	if err != nil {
		return nil
	}
	return new(spec.Duration(d))
}

// StringOf returns the string in a value of any string type; "" if it is unknown.
func StringOf(v attr.Value) string {
	s, ok := v.(basetypes.StringValuable)
	if !ok {
		return ""
	}
	value, diags := s.ToStringValue(context.Background())
	if diags.HasError() {
		return ""
	}
	return value.ValueString()
}

// ParseAddress returns an address, or the zero address if it is null, unknown or invalid.
func ParseAddress(v iptypes.IPAddress) netip.Addr {
	a, _ := netip.ParseAddr(v.ValueString())
	return a
}

// ParsePrefix returns a prefix, or the zero prefix if it is null, unknown or invalid.
func ParsePrefix(v cidrtypes.IPPrefix) netip.Prefix {
	p, _ := netip.ParsePrefix(v.ValueString()) // its type reports an invalid one
	return p
}

// StringList returns the strings of a list; nil if there are none.
func StringList(v types.List) (all []string) {
	for _, element := range v.Elements() {
		all = append(all, StringOf(element))
	}
	return all
}

// StringSet returns the strings of a set, sorted.
func StringSet(set types.Set) []string {
	var all []string
	for _, v := range set.Elements() {
		if !v.IsUnknown() {
			all = append(all, StringOf(v))
		}
	}
	slices.Sort(all)
	return all
}

// StringMap returns the strings of a map; nil if there are none.
func StringMap(m types.Map) map[string]string {
	var all map[string]string
	for name, value := range m.Elements() {
		if all == nil {
			all = map[string]string{}
		}
		all[name] = StringOf(value)
	}
	return all
}

// IntPointer returns a number, or nil if it is null or unknown.
func IntPointer(v types.Int64) *int {
	if v.IsNull() || v.IsUnknown() {
		return nil
	}
	return new(int(v.ValueInt64()))
}

// DurationPointer returns a duration, or nil if it is null.
func DurationPointer(v timetypes.GoDuration, open spec.Duration) *spec.Duration {
	if v.IsNull() {
		return nil
	}
	d := DurationOr(v, open, open)
	return &d
}

// ElementOf returns an object of a list, or null if the list is shorter.
func ElementOf(list types.List, i int) types.Object {
	if all := list.Elements(); i < len(all) {
		return as[types.Object](all[i])
	}
	return types.Object{}
}

// Values for an unknown interval and an unknown timeout: with them no other value is out of range.
const (
	LongestInterval = spec.Duration(24 * time.Hour)
	ShortestTimeout = spec.Duration(time.Nanosecond)
)
