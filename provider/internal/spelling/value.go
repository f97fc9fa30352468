package spelling

import (
	"fmt"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// name is a key that is written in an object.
type name struct {
	text string
	at   hcl.Range
	// isRead is set if anything may use the name, which then has a purpose even if one attribute drops it.
	isRead bool
}

func (n *name) read() {
	if n != nil {
		n.isRead = true
	}
}

// value is the written structure of an object or a collection. It has the members of all alternatives, such as both results
// of a conditional, so a name can occur more than once. A nil value has no known structure.
//
// An operation that does not pass a member on to its result, although Terraform might, must mark it as read.
type value struct {
	members []member
	// lost has the names that were intended for this value, and that a variable's type has dropped.
	lost []lostName
	// isRead is set once all names in the value are marked.
	isRead bool
}

// member is an attribute or an element. It has no name if it is in a list, or if its key is computed.
type member struct {
	name  *name
	value *value
}

// index returns the step to an element in a path.
func (m member) index() string {
	if m.name == nil {
		return "[*]"
	}
	return fmt.Sprintf("[%q]", m.name.text)
}

type lostName struct {
	name    *name
	problem string
}

func objectOf(members ...member) *value { return &value{members: members} }

// union returns a value with the members of all alternatives.
func union(alternatives ...*value) *value {
	all := &value{}
	seen := map[member]bool{}
	for _, v := range alternatives {
		if v == nil {
			continue
		}
		all.lost = append(all.lost, v.lost...)
		for _, m := range v.members {
			if !seen[m] {
				seen[m], all.members = true, append(all.members, m)
			}
		}
	}
	return all
}

// readAll marks every name in a value that goes where it cannot be followed. It returns the result of that: nil.
func (v *value) readAll() *value {
	if v == nil || v.isRead {
		return nil
	}

	v.isRead = true
	for _, m := range v.members {
		m.name.read()
		m.value.readAll()
	}
	return nil
}

// attribute returns the member with a name.
func (v *value) attribute(text string) *value {
	if v == nil {
		return nil
	}

	var found []*value
	for _, m := range v.members {
		switch {
		case m.name == nil:
			m.value.readAll()
		case m.name.text == text:
			m.name.read()
			found = append(found, m.value)
		}
	}
	return union(found...)
}

// elements returns what an iteration sees of a collection. That reads its keys.
func (v *value) elements() *value {
	if v == nil {
		return nil
	}

	var all []*value
	for _, m := range v.members {
		m.name.read()
		all = append(all, m.value)
	}
	return union(all...)
}

// mergedWith returns the result of merge. A member that the later value replaces does not reach the result for certain.
func (v *value) mergedWith(later *value) *value {
	earlier, later := union(v), union(later)
	replaced := map[string]bool{}
	for _, m := range later.members {
		if m.name != nil {
			replaced[m.name.text] = true
		}
	}

	for i, m := range earlier.members {
		if m.name != nil && replaced[m.name.text] {
			earlier.members[i].value = m.value.readAll()
		}
	}
	return union(earlier, later)
}

// convert returns what the type of the variable at a path leaves of a value.
func (v *value) convert(path string, to cty.Type) *value {
	switch {
	case v == nil || to == cty.DynamicPseudoType || to.IsPrimitiveType():
		return v
	case to.IsObjectType():
		return v.convertObject(path, to.AttributeTypes())
	case !to.IsCollectionType():
		return v.readAll()
	}

	converted := &value{lost: v.lost}
	for _, m := range v.members {
		converted.members = append(converted.members, member{m.name, m.value.convert(path+m.index(), to.ElementType())})
	}
	return converted
}

// convertObject records each name that the type drops. That concerns this provider only if it gets the whole object, or the
// attribute that the name is a misspelling of. Any other variable is left alone.
func (v *value) convertObject(path string, declared map[string]cty.Type) *value {
	isSet := map[string]bool{}
	for _, m := range v.members {
		if m.name != nil {
			isSet[m.name.text] = true
		}
	}

	converted := union(&value{lost: v.lost})
	for _, m := range v.members {
		if m.name == nil {
			m.value.readAll()
			continue
		}
		if of, isDeclared := declared[m.name.text]; isDeclared {
			converted.members = append(converted.members, member{m.name, m.value.convert(path+"."+m.name.text, of)})
			continue
		}

		lost := lostName{m.name, path + ": " + attribute.NoSuchName(m.name.text, declared)}
		converted.lost = append(converted.lost, lost)
		if intended := attribute.IntendedName(m.name.text, declared); intended != "" && !isSet[intended] {
			converted.members = append(converted.members, member{&name{text: intended, isRead: true}, &value{lost: []lostName{lost}}})
		}
	}
	return converted
}
