package spelling

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
)

// name is a key that is written in an object, or that a type implies. An implied name has no position, and is always read.
type name struct {
	text string
	at   hcl.Range
	// isRead is set if anything may use the name, which then has a purpose even if one attribute drops it.
	isRead bool
	// isOptional is set for an implied name that the object may lack.
	isOptional bool
}

func (n *name) isWritten() bool { return n != nil && n.at != hcl.Range{} }

func (n *name) read() {
	if n != nil {
		n.isRead = true
	}
}

// value is the written structure of an expression's result. It has the members of all alternatives, such as both results
// of a conditional, so a name can occur more than once. A nil value has no known structure.
//
// An operation that does not pass a member on to its result, although Terraform might, must mark it as read.
//
// Values share their parts, so a short configuration can have exponentially many paths to one value. An operation must
// therefore neither repeat an entry of these lists, nor follow each path.
type value struct {
	members []member
	// lost has the names that were intended for this value, and that a variable's type has dropped.
	lost []lostName
	// forms has what is known about the types of the alternatives: a primitive, a tuple or an object. Only a primitive has content.
	forms []*cty.Value

	// sources has the alternatives of the value or, with isMerged, the objects that are all part of it.
	sources  []*value
	isMerged bool

	isNull bool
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

func valueOf(form cty.Value, members ...member) *value {
	return &value{members: members, forms: []*cty.Value{&form}}
}

func objectOf(members ...member) *value { return valueOf(cty.EmptyObjectVal, members...) }

func listOf(members ...member) *value { return valueOf(cty.EmptyTupleVal, members...) }

// union returns a value with the members of all alternatives.
func union(alternatives ...*value) *value {
	known := slices.DeleteFunc(distinct(alternatives), func(v *value) bool { return v == nil })
	switch len(known) {
	case 0:
		return nil
	case 1:
		return known[0]
	}

	all := &value{sources: known}
	for _, v := range known {
		all.members = append(all.members, v.members...)
		all.lost = append(all.lost, v.lost...)
		all.forms = append(all.forms, v.forms...)
	}
	all.members, all.lost, all.forms = distinct(all.members), distinct(all.lost), distinct(all.forms)
	return all
}

// together returns one object with the members of all parts.
func together(parts ...*value) *value {
	all := objectOf()
	all.sources, all.isMerged = parts, true
	if v := union(parts...); v != nil {
		all.members, all.lost = v.members, v.lost
	}
	return all
}

func distinct[T comparable](all []T) (first []T) {
	seen := make(map[T]bool, len(all))
	for _, element := range all {
		if !seen[element] {
			seen[element], first = true, append(first, element)
		}
	}
	return first
}

// form returns a value of the same type, without its constants and members.
func (v *value) form() *value {
	if v == nil {
		return nil
	}

	general := &value{}
	for _, form := range v.forms {
		if !slices.ContainsFunc(general.forms, func(known *cty.Value) bool { return known.Type().Equals(form.Type()) }) {
			general.forms = append(general.forms, new(cty.UnknownVal(form.Type())))
		}
	}
	return general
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
func (v *value) elements() (all []*value) {
	if v == nil {
		return nil
	}

	for _, m := range v.members {
		m.name.read()
		all = append(all, m.value)
	}
	return all
}

// mergedWith returns the result of merge. A member that the later value replaces does not reach the result for certain.
func (v *value) mergedWith(later *value) *value {
	if v == nil || later == nil {
		return union(v, later)
	}

	replaced := map[string]bool{}
	for _, m := range later.members {
		if m.name.isWritten() { // a variable that only has a type can be null
			replaced[m.name.text] = true
		}
	}

	earlier := &value{lost: v.lost, sources: []*value{v}}
	for _, m := range v.members {
		if m.name != nil && replaced[m.name.text] {
			m.value = m.value.readAll()
		}
		earlier.members = append(earlier.members, m)
	}
	return together(earlier, later)
}

// byName returns the values of the members that have a name. It reads nothing.
func (v *value) byName() map[string][]*value {
	all := map[string][]*value{}
	for _, m := range v.members {
		if m.name != nil {
			all[m.name.text] = append(all[m.name.text], m.value)
		}
	}
	return all
}
