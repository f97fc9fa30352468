package tfcore

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/msgpack"
)

type attributes = []*tfprotov6.SchemaAttribute

type schemas struct {
	provider  *schema
	resources map[string]*schema
}

// schema describes the provider block or a resource type.
type schema struct {
	name       string
	attributes attributes
	// constraint is the type with its optional attributes marked. implied is the type of values.
	constraint, implied cty.Type
	null                value
}

// value keeps the wire encoding of a value, since most values are sent many times.
type value struct {
	cty.Value
	wire *tfprotov6.DynamicValue
}

func newSchemas(r *tfprotov6.GetProviderSchemaResponse) (all *schemas, err error) {
	all = &schemas{resources: map[string]*schema{}}
	if all.provider, err = newSchema("provider", r.Provider.Block); err != nil {
		return nil, err
	}
	for name, s := range r.ResourceSchemas {
		if all.resources[name], err = newSchema(name, s.Block); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func newSchema(name string, block *tfprotov6.SchemaBlock) (*schema, error) {
	if len(block.BlockTypes) > 0 {
		return nil, fmt.Errorf("%s has nested blocks: %w", name, errors.ErrUnsupported)
	}
	constraint, err := objectType(block.Attributes)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	s := &schema{name: name, attributes: block.Attributes, constraint: constraint, implied: constraint.WithoutOptionalAttributesDeep()}
	s.null, err = s.encode(cty.NullVal(s.implied))
	return s, err
}

func objectType(all attributes) (_ cty.Type, err error) {
	types, optional := map[string]cty.Type{}, []string{}
	for _, a := range all {
		if types[a.Name], err = attributeType(a); err != nil {
			return cty.NilType, err
		}
		if !a.Required {
			optional = append(optional, a.Name)
		}
	}
	return cty.ObjectWithOptionalAttrs(types, optional), nil
}

func attributeType(a *tfprotov6.SchemaAttribute) (t cty.Type, err error) {
	if a.NestedType == nil {
		text, err := json.Marshal(a.Type)
		if err == nil {
			err = t.UnmarshalJSON(text)
		}
		return t, err
	}
	t, err = objectType(a.NestedType.Attributes)
	switch a.NestedType.Nesting {
	case tfprotov6.SchemaObjectNestingModeSingle:
		return t, err
	case tfprotov6.SchemaObjectNestingModeList:
		return cty.List(t), err
	case tfprotov6.SchemaObjectNestingModeMap:
		return cty.Map(t), err
	}
	return t, fmt.Errorf("%s is a set of objects: %w", a.Name, errors.ErrUnsupported)
}

func (s *schema) absent() object { return object{schema: s, value: s.null} }

// conform converts the arguments of a block to the schema's types.
func (s *schema) conform(given map[string]cty.Value) (_ value, err error) {
	all := map[string]cty.Value{}
	for _, a := range s.attributes {
		if _, ok := given[a.Name]; !ok && a.Required {
			return value{}, failure("Missing required argument", fmt.Sprintf("The argument %q is required.", a.Name))
		}
		all[a.Name] = cty.NullVal(s.implied.AttributeType(a.Name))
	}
	for name, v := range given {
		if !s.constraint.HasAttribute(name) {
			return value{}, failure("Unsupported argument", fmt.Sprintf("%s has no argument %q.", s.name, name))
		}
		if all[name], err = convert.Convert(v, s.constraint.AttributeType(name)); err != nil {
			return value{}, failure("Incorrect attribute value type", name+": "+err.Error())
		}
	}
	return s.encode(cty.ObjectVal(all))
}

func (s *schema) encode(v cty.Value) (value, error) {
	data, err := msgpack.Marshal(v, s.implied)
	return value{v, &tfprotov6.DynamicValue{MsgPack: data}}, err
}

// decode decodes a provider's result, which is often the same as likely.
func (s *schema) decode(wire *tfprotov6.DynamicValue, likely value) (value, error) {
	if wire == nil {
		return s.null, nil
	}
	if bytes.Equal(wire.MsgPack, likely.wire.MsgPack) {
		return likely, nil
	}
	v, err := msgpack.Unmarshal(wire.MsgPack, s.implied)
	return value{v, wire}, err
}

func (v value) equals(other value) bool { return v.wire == other.wire || v.RawEquals(other.Value) }
