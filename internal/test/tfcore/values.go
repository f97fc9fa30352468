package tfcore

import (
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-go/tftypes"
	"github.com/zclconf/go-cty/cty"
)

// The rules of the plugin protocol for how configured, prior, planned and applied values relate.

func hasElements(v cty.Value) bool { return v.IsKnown() && !v.IsNull() && v.CanIterateElements() }

// child returns an attribute or an element. It is null if there is none, and unknown if v is.
func child(v, key cty.Value) cty.Value {
	switch t := v.Type(); {
	case !v.IsKnown():
		return cty.DynamicVal
	case !hasElements(v) || t.IsSetType():
	case t.IsObjectType():
		if key.Type() == cty.String && t.HasAttribute(key.AsString()) {
			return v.GetAttr(key.AsString())
		}
	case v.HasIndex(key).True():
		return v.Index(key)
	}
	return cty.NullVal(cty.DynamicPseudoType)
}

func same(a, b cty.Value) bool {
	if a.IsNull() || b.IsNull() {
		return a.IsNull() == b.IsNull()
	}
	return !a.IsKnown() && !b.IsKnown() || a.RawEquals(b) || unrefined(a).RawEquals(unrefined(b))
}

// unrefined drops what is known about unknown values, such as that a string is not null. A provider need not preserve it.
func unrefined(v cty.Value) cty.Value {
	v, _ = cty.Transform(v, func(_ cty.Path, part cty.Value) (cty.Value, error) { // only this function could fail
		if !part.IsKnown() {
			return cty.UnknownVal(part.Type()), nil
		}
		return part, nil
	})
	return v
}

// expanded turns an unknown object into one with unknown attributes. Terraform checks the entries of a list or map that way.
func expanded(entry cty.Value) cty.Value {
	if entry.IsKnown() {
		return entry
	}

	members := map[string]cty.Value{}
	for name, t := range entry.Type().AttributeTypes() {
		members[name] = cty.UnknownVal(t)
	}
	return cty.ObjectVal(members)
}

func within(key cty.Value, err error) error {
	if key.Type() == cty.String {
		return fmt.Errorf("%s: %w", key.AsString(), err)
	}
	return fmt.Errorf("element %.0f: %w", key.AsBigFloat(), err)
}

// propose fills the computed attributes that a configuration omits from the prior state.
func propose(all attributes, prior, config cty.Value) cty.Value {
	if !hasElements(config) || config.LengthInt() == 0 || prior.IsNull() {
		return config
	}
	members := map[string]cty.Value{}
	switch {
	case config.Type().IsListType():
		var list []cty.Value
		for key, v := range config.Elements() {
			list = append(list, propose(all, child(prior, key), v))
		}
		return cty.ListVal(list)
	case config.Type().IsMapType():
		for key, v := range config.Elements() {
			members[key.AsString()] = propose(all, child(prior, key), v)
		}
		return cty.MapVal(members)
	}
	for _, a := range all {
		v, was := config.GetAttr(a.Name), prior.GetAttr(a.Name)
		if a.Computed && v.IsNull() {
			if !a.Optional || a.NestedType == nil || !wasConfigured(a.NestedType.Attributes, was) {
				v = was
			}
		} else if a.NestedType != nil {
			v = propose(a.NestedType.Attributes, was, v)
		}
		members[a.Name] = v
	}
	return cty.ObjectVal(members)
}

// wasConfigured reports whether a nested value has a part that the provider cannot have computed.
func wasConfigured(all attributes, v cty.Value) bool {
	if v.IsNull() {
		return false
	}
	if !v.Type().IsObjectType() {
		return slices.ContainsFunc(v.AsValueSlice(), func(e cty.Value) bool { return wasConfigured(all, e) })
	}
	for _, a := range all {
		part := v.GetAttr(a.Name)
		if !part.IsNull() && (!a.Computed || a.NestedType != nil && wasConfigured(a.NestedType.Attributes, part)) {
			return true
		}
	}
	return false
}

// checkPlanned verifies that each planned value is the configured one, the prior one, or one that the provider may compute.
// all is nil for a value without nested attributes.
func checkPlanned(all attributes, prior, config, planned cty.Value) error {
	if all == nil || !hasElements(config) || !hasElements(planned) || config.LengthInt() != planned.LengthInt() {
		if same(planned, config) || !config.IsNull() && !prior.IsNull() && same(planned, prior) {
			return nil
		}
		return fmt.Errorf("planned %#v, but the configuration has %#v", planned, config)
	}
	if !config.Type().IsObjectType() {
		for key, v := range config.Elements() {
			if err := checkPlanned(all, child(prior, key), expanded(v), expanded(child(planned, key))); err != nil {
				return within(key, err)
			}
		}
		return nil
	}
	for _, a := range all {
		key, configured, v := cty.StringVal(a.Name), config.GetAttr(a.Name), planned.GetAttr(a.Name)
		var nested attributes
		switch {
		case a.WriteOnly:
			configured = cty.NullVal(v.Type())
		case a.Computed && configured.IsNull():
			continue
		case a.NestedType != nil && !configured.IsNull() && !v.IsNull() && same(v, child(prior, key)):
			continue
		case a.NestedType != nil:
			nested = a.NestedType.Attributes
		}
		if err := checkPlanned(nested, child(prior, key), configured, v); err != nil {
			return within(key, err)
		}
	}
	return nil
}

// checkCompatible verifies that actual differs from planned only where that was unknown.
func checkCompatible(planned, actual cty.Value) error {
	switch {
	case !planned.IsKnown() || same(planned, actual):
		return nil
	case !hasElements(planned) || !hasElements(actual):
	case planned.Type().IsSetType():
		// Unknown elements may turn out to be duplicates.
		lost := func(e cty.Value) bool { return e.IsWhollyKnown() && actual.HasElement(e).RawEquals(cty.False) }
		if actual.Type().IsSetType() && actual.LengthInt() <= planned.LengthInt() && !slices.ContainsFunc(planned.AsValueSlice(), lost) {
			return nil
		}
	case planned.LengthInt() == actual.LengthInt() && actual.Type().TestConformance(planned.Type()) == nil:
		for key, v := range planned.Elements() {
			if err := checkCompatible(v, child(actual, key)); err != nil {
				return within(key, err)
			}
		}
		return nil
	}
	return fmt.Errorf("was %#v, but now %#v", planned, actual)
}

// differsAt reports whether a change affects the attribute at a path.
func differsAt(path *tftypes.AttributePath, prior, planned cty.Value) bool {
	for _, step := range path.Steps() {
		var key cty.Value
		switch step := step.(type) {
		case tftypes.AttributeName:
			key = cty.StringVal(string(step))
		case tftypes.ElementKeyString:
			key = cty.StringVal(string(step))
		case tftypes.ElementKeyInt:
			key = cty.NumberIntVal(int64(step))
		default: // the protocol cannot point into a set
			return !same(prior, planned)
		}
		prior, planned = child(prior, key), child(planned, key)
	}
	return !same(prior, planned)
}
