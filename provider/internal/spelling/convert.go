package spelling

import (
	"maps"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// conversions has the finished conversions of the parts of one variable's value.
type conversions map[conversion]*value

type conversion struct {
	from *value
	// to is the text of a type, which itself cannot be a key.
	to string
}

// convert returns what the type of the variable at a path leaves of a value.
func (done conversions) convert(path string, v *value, to cty.Type) *value {
	switch {
	case v == nil:
		return outline(to)
	case to == cty.DynamicPseudoType || to.IsPrimitiveType():
		return v
	case to.IsTupleType():
		v.readAll()
		return outline(to)
	}

	key := conversion{v, to.GoString()}
	if done[key] == nil {
		done[key] = done.convertMembers(path, v, to)
	}
	return done[key]
}

// convertMembers converts an object or a collection. The alternatives of a member are converted as one value, or their number
// could double with each module.
func (done conversions) convertMembers(path string, v *value, to cty.Type) *value {
	alternatives := map[string][]*value{}
	for _, m := range v.members {
		alternatives[m.index()] = append(alternatives[m.index()], m.value)
	}

	converted := &value{lost: slices.Clone(v.lost), forms: outline(to).forms, isNull: v.isNull}
	results := map[string]*value{}
	keep := func(m member, step string, of cty.Type) {
		if _, isConverted := results[step]; !isConverted {
			results[step] = done.convert(path+step, union(alternatives[m.index()]...), of)
		}
		converted.members = append(converted.members, member{m.name, results[step]})
	}

	var dropped []*name
	for _, m := range v.members {
		switch {
		case to.IsCollectionType():
			keep(m, m.index(), to.ElementType())
		case m.name == nil:
			m.value.readAll()
		case to.HasAttribute(m.name.text):
			keep(m, "."+m.name.text, to.AttributeType(m.name.text))
		case !m.name.isRead:
			dropped = append(dropped, m.name)
		}
	}
	converted.members = distinct(converted.members)

	// A misspelling concerns this provider only if it gets the whole object, or the intended attribute.
	for _, wrong := range misspellings(v, distinct(dropped), to) {
		lost := lostName{wrong.name, path + ": " + attribute.NoSuchName(wrong.name.text, to.AttributeTypes())}
		converted.lost = append(converted.lost, lost)
		intended := &name{text: wrong.intended, isRead: true, isOptional: true}
		converted.members = append(converted.members, member{intended, &value{lost: []lostName{lost}}})
	}
	return converted
}

// outline returns what its type reveals of a value that is not written.
func outline(of cty.Type) *value {
	switch {
	case of.IsPrimitiveType():
		return valueOf(cty.UnknownVal(of))
	case of.IsTupleType():
		return listOf()
	case of.IsMapType():
		return objectOf(member{value: outline(of.ElementType())})
	case of.IsCollectionType():
		return listOf(member{value: outline(of.ElementType())})
	case !of.IsObjectType():
		return &value{}
	}

	object := objectOf()
	for _, text := range slices.Sorted(maps.Keys(of.AttributeTypes())) {
		implied := &name{text: text, isRead: true, isOptional: of.AttributeOptional(text)}
		object.members = append(object.members, member{implied, outline(of.AttributeType(text))})
	}
	return object
}
