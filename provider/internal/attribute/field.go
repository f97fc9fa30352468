package attribute

import (
	"maps"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Field binds an attribute of an Object to a variable. The variable's initial value is the attribute's default.
type Field struct {
	Schema schema.Attribute
	// Read sets the variable. config is the same attribute in the configuration. A nil argument counts as null.
	Read func(value, config attr.Value)
	// Value returns the variable, in the form that it has in prior.
	Value func(prior attr.Value) attr.Value
}

// Fields are the attributes of an Object, by name.
type Fields map[string]Field

// Bind returns a field with its own conversions. read also receives the default.
func Bind[T any, V attr.Value](p *T, a schema.Attribute, read func(value V, fallback T) T, write func(v T, prior V) V) Field {
	return BindWithConfig(p, a, func(value, _ V) T { return read(value, *p) }, write)
}

// BindWithConfig is Bind for an attribute that is or contains a write-only value.
func BindWithConfig[T any, V attr.Value](p *T, a schema.Attribute, read func(value, config V) T, write func(v T, prior V) V) Field {
	return Field{
		Schema: a,
		Read:   func(value, config attr.Value) { *p = read(as[V](value), as[V](config)) },
		Value:  func(prior attr.Value) attr.Value { return write(*p, as[V](prior)) },
	}
}

// Unary adapts a conversion that needs no default or prior value.
func Unary[From, To any](convert func(From) To) func(From, To) To {
	return func(v From, _ To) To { return convert(v) }
}

// Required makes an optional string, address or prefix required.
func (f Field) Required() Field {
	a := f.Schema.(schema.StringAttribute)
	a.Optional, a.Required = false, true
	f.Schema = a
	return f
}

// IfUnknown calls substitute after reading an unknown value, to set a placeholder with which the other attributes are valid.
func (f Field) IfUnknown(substitute func()) Field {
	read := f.Read
	f.Read = func(value, config attr.Value) {
		read(value, config)
		if value != nil && value.IsUnknown() {
			substitute()
		}
	}
	return f
}

// With adds more fields.
func (all Fields) With(more Fields) Fields {
	maps.Copy(all, more)
	return all
}

// WithSecret adds a write-only attribute and its version.
func (all Fields) WithSecret(name string, secret *spec.Secret, version *int, description string) Fields {
	all[name] = SecretField(secret, Secret(description, name+"_version"))
	all[name+"_version"] = Bind(version, SecretVersion(name), IntOr, IntValue)
	return all
}

// WithVersionedSecret adds a write-only attribute that requires a version, and that version.
func (all Fields) WithVersionedSecret(name string, secret Field, version *int) Fields {
	all[name] = secret
	all[name+"_version"] = OptionalIntField(version, "Version number for `"+name+"`, which requires one other than `0`. Change it "+
		"whenever you change `"+name+"`, and remove it together with `"+name+"`.").IfUnknown(func() { *version = 1 })
	return all
}

// SecretHeadersField is a map of HTTP headers that is read from the configuration and never stored.
func SecretHeadersField(p *spec.SecretHeaders, description, version string) Field {
	a := schema.MapAttribute{
		ElementType:         types.StringType,
		Optional:            true,
		Sensitive:           true,
		WriteOnly:           true,
		MarkdownDescription: Secret(description, version).GetMarkdownDescription(),
	}
	return BindWithConfig(p, a, func(_, config types.Map) spec.SecretHeaders { return spec.NewSecretHeaders(StringMap(config)) },
		func(spec.SecretHeaders, types.Map) types.Map { return types.MapNull(types.StringType) })
}

// SecretField is a string that is read from the configuration and never stored.
func SecretField(p *spec.Secret, a schema.Attribute) Field {
	return BindWithConfig(p, a, func(_, config types.String) spec.Secret { return StringOr(config, *p) },
		func(spec.Secret, types.String) types.String { return types.StringNull() })
}

// StringField is a string with a default.
func StringField[T ~string](p *T, description string) Field {
	return Bind(p, String(string(*p), description), StringOr, func(v T, _ types.String) types.String { return types.StringValue(string(v)) })
}

// OptionalStringField is a string for which null means "".
func OptionalStringField[T ~string](p *T, description string) Field {
	return Bind(p, schema.StringAttribute{Optional: true, MarkdownDescription: description}, StringOr, StringOrNull)
}

// RequiredStringField is a string that must be set.
func RequiredStringField(p *string, description string) Field {
	return Bind(p, schema.StringAttribute{Required: true, MarkdownDescription: description}, StringOr, Unary(types.StringValue))
}

// StringListField is an optional list of strings.
func StringListField(p *[]string, description string) Field {
	a := schema.ListAttribute{ElementType: types.StringType, Optional: true, MarkdownDescription: description}
	return Bind(p, a, Unary(StringList), StringListValue)
}

// StringMapField is an optional map of strings.
func StringMapField(p *map[string]string, description string) Field {
	a := schema.MapAttribute{ElementType: types.StringType, Optional: true, MarkdownDescription: description}
	return Bind(p, a, Unary(StringMap), stringMapValue)
}

// IntField is a number with a default.
func IntField(p *int, description string) Field {
	return Bind(p, Int(*p, description), IntOr, knownInt)
}

// OptionalIntField is a number for which null means 0.
func OptionalIntField(p *int, description string) Field {
	return Bind(p, schema.Int64Attribute{Optional: true, MarkdownDescription: description}, IntOr, IntOrNull)
}

// RequiredIntField is a number that must be set.
func RequiredIntField(p *int, description string) Field {
	return Bind(p, schema.Int64Attribute{Required: true, MarkdownDescription: description}, IntOr, knownInt)
}

func knownInt(n int, _ types.Int64) types.Int64 { return types.Int64Value(int64(n)) }

// IntPointerField is a number for which null differs from 0.
func IntPointerField(p **int, description string) Field {
	return Bind(p, schema.Int64Attribute{Optional: true, MarkdownDescription: description}, Unary(IntPointer), Unary(IntPointerValue))
}

// BoolField is a boolean with a default.
func BoolField(p *bool, description string) Field {
	return Bind(p, Bool(*p, description), BoolOr, Unary(types.BoolValue))
}

// OptionalBoolField is a boolean for which null means false.
func OptionalBoolField(p *bool, description string) Field {
	return Bind(p, OptionalBool(description), BoolOr, boolOrNull)
}

// BoolPointerField is a boolean for which null differs from false.
func BoolPointerField(p **bool, description string) Field {
	return Bind(p, OptionalBool(description), Unary(types.Bool.ValueBoolPointer), Unary(types.BoolPointerValue))
}

// DurationField is a duration with a default.
func DurationField(p *spec.Duration, description string) Field {
	return Bind(p, Duration(*p, description), durationOrDefault, Unary(DurationValue))
}

// OptionalDurationField is a duration for which null means 0s.
func OptionalDurationField(p *spec.Duration, description string) Field {
	return Bind(p, OptionalDuration(description), durationOrDefault, durationOrNull)
}

func durationOrDefault(v timetypes.GoDuration, d spec.Duration) spec.Duration {
	return DurationOr(v, d, d)
}

// DurationPointerField is a duration for which null differs from 0s.
func DurationPointerField(p **spec.Duration, description string) Field {
	return Bind(p, OptionalDuration(description), Unary(parseDuration), Unary(DurationPointerValue))
}

// AddressField is an optional IP address.
func AddressField(p *netip.Addr, description string) Field {
	return Bind(p, OptionalAddress(description), Unary(ParseAddress), Unary(AddressOrNull))
}

// PrefixField is an optional IP address with a prefix length.
func PrefixField(p *netip.Prefix, description string) Field {
	return Bind(p, schema.StringAttribute{
		CustomType:          cidrtypes.IPPrefixType{},
		Optional:            true,
		PlanModifiers:       []planmodifier.String{UseStateForEqualPrefix()},
		MarkdownDescription: description,
	}, Unary(ParsePrefix), Unary(prefixOrNull))
}
