// Package spelling finds the names that Terraform drops from nested attributes. Terraform converts a value to the schema's
// type before it calls the provider, so only the configuration's files still have those names.
//
// A false error is worse than a miss. A name is reported only if it is written in those files, its way to an attribute of this
// provider can be followed without evaluating anything, and nothing else in the configuration can read it.
//
// The package knows resources only by their schemas.
package spelling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// Mistake is a name that Terraform drops.
type Mistake struct {
	// Block receives the name, in its top-level Attribute.
	Block     Block
	Attribute string

	name *name
	// problem has the path of the object that lacks the name, and the valid names.
	problem string
}

// String reports where the name is written, what is wrong with it, and how to fix it.
func (m Mistake) String() string {
	return fmt.Sprintf("%s line %d: %s", m.name.at.Filename, m.name.at.Start.Line, m.problem)
}

// Find returns the mistakes of a configuration, ordered by file and line. It finds none in files that it cannot read.
func Find(files Files, schemas *tfprotov6.GetProviderSchemaResponse) []Mistake {
	modules := files.load()
	s := search{schemas: schemas, source: ownSource(modules), checked: map[*value][]tftypes.Type{}}
	for _, m := range modules {
		for name := range m.locals {
			m.local(name) // even an unused one needs the names that it refers to
		}
		for _, b := range m.blocks {
			s.visit(m, b)
		}
	}

	// Only now is it known which names have a reader.
	mistakes := slices.DeleteFunc(s.dropped, func(m Mistake) bool { return m.name.isRead })
	slices.SortStableFunc(mistakes, func(a, b Mistake) int { return comparePositions(a.name.at, b.name.at) })
	return slices.CompactFunc(mistakes, func(a, b Mistake) bool { return a.name.at == b.name.at })
}

func comparePositions(a, b hcl.Range) int {
	return cmp.Or(cmp.Compare(a.Filename, b.Filename), cmp.Compare(a.Start.Line, b.Start.Line), cmp.Compare(a.Start.Byte, b.Start.Byte))
}

// search collects the names that this provider's attributes drop.
type search struct {
	schemas *tfprotov6.GetProviderSchemaResponse
	// source is this provider's source address in the configuration.
	source  string
	dropped []Mistake
	// checked has the types with which each value has been compared. A name is reported only once, so once is enough.
	checked map[*value][]tftypes.Type
}

// visit passes each argument of a block to its consumer: an attribute of this provider, or something that may read all of it.
func (s *search) visit(m *module, b *block) {
	in := m.scopeOf(b)
	for _, expression := range b.nested {
		in.trace(expression).readAll()
	}

	types := s.attributeTypes(m, b)
	for _, argument := range slices.Sorted(maps.Keys(b.arguments)) {
		v := in.trace(b.arguments[argument])
		switch of, isOurs := types[argument]; {
		case isOurs:
			site := Mistake{Block: Block{b}, Attribute: argument}
			s.check(site, m.prefix()+b.address()+"."+argument, v, of)
		case !m.passesOn(b, argument):
			v.readAll()
		}
	}
}

// attributeTypes returns the attributes of a block that belongs to this provider, and nil for any other block.
func (s *search) attributeTypes(m *module, b *block) map[string]tftypes.Type {
	var schema *tfprotov6.Schema
	switch b.kind {
	case "provider":
		schema = s.schemas.Provider
	case "resource":
		schema = s.schemas.ResourceSchemas[b.labels[0]]
	}
	if schema == nil {
		return nil
	}

	object, _ := schema.ValueType().(tftypes.Object)
	if !s.isOurs(m, b, object.AttributeTypes) {
		return nil
	}
	return object.AttributeTypes
}

// check compares a value with the type of the attribute at a path. site has the block and the top-level attribute.
func (s *search) check(site Mistake, path string, v *value, of tftypes.Type) {
	if v == nil || slices.ContainsFunc(s.checked[v], of.Equal) {
		return
	}
	s.checked[v] = append(s.checked[v], of)

	for _, lost := range v.lost {
		site.name, site.problem = lost.name, lost.problem
		s.dropped = append(s.dropped, site)
	}

	object, isObject := of.(tftypes.Object)
	for _, m := range v.members {
		switch {
		case !isObject:
			m.name.read()
			s.check(site, path+m.index(), m.value, elementType(of))
		case m.name == nil:
			m.value.readAll()
		case object.AttributeTypes[m.name.text] != nil:
			m.name.read()
			s.check(site, path+"."+m.name.text, m.value, object.AttributeTypes[m.name.text])
		default:
			site.name, site.problem = m.name, path+": "+noSuchAttribute(m.name.text, object)
			s.dropped = append(s.dropped, site)
		}
	}
}

// elementType returns the type of a collection's elements. Nothing is dropped from any other type that is not an object.
func elementType(of tftypes.Type) tftypes.Type {
	switch of := of.(type) {
	case tftypes.Map:
		return of.ElementType
	case tftypes.List:
		return of.ElementType
	case tftypes.Set:
		return of.ElementType
	}
	return tftypes.DynamicPseudoType
}

// noSuchAttribute describes an unknown name. If it is spelled correctly but one level too high, the text has its place.
func noSuchAttribute(name string, object tftypes.Object) string {
	var parents []string
	for _, parent := range slices.Sorted(maps.Keys(object.AttributeTypes)) {
		if inner, ok := object.AttributeTypes[parent].(tftypes.Object); ok && inner.AttributeTypes[name] != nil {
			parents = append(parents, parent)
		}
	}

	if parents == nil {
		return attribute.NoSuchName(name, object.AttributeTypes)
	}
	return fmt.Sprintf("there is no attribute %q at this level: move it into an attribute that has it (%s)", name, strings.Join(parents, ", "))
}
