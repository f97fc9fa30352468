package spelling

import (
	"maps"
	"slices"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// misspelling is a name that was intended for another attribute.
type misspelling struct {
	name     *name
	intended string
}

// misspellings returns those of the names that a variable's object type drops from a value, and that are mistakes. A caller may
// pass more than a module needs. So a name must resemble an attribute that is unset, and its value must fit that attribute.
func misspellings(v *value, dropped []*name, object cty.Type) (found []misspelling) {
	values := v.byName()
	candidates := map[string]map[string]*omission{}
	for _, n := range dropped {
		if candidates[n.text] == nil {
			candidates[n.text] = candidatesFor(n.text, union(values[n.text]...), object)
		}

		unset := maps.Clone(candidates[n.text])
		maps.DeleteFunc(unset, func(_ string, o *omission) bool { return !o.namesIn(v)[n] })
		if intended := attribute.IntendedName(n.text, unset); intended != "" {
			found = append(found, misspelling{n, intended})
		}
	}
	return found
}

// candidatesFor returns the attributes that a name resembles and that its value fits. Only optional ones count, because Terraform
// rejects an object that lacks any other.
func candidatesFor(text string, v *value, object cty.Type) map[string]*omission {
	candidates := map[string]*omission{}
	for optional := range object.OptionalAttributes() {
		resembles := attribute.IntendedName(text, map[string]bool{optional: true}) != ""
		if resembles && v.fits(object.AttributeType(optional)) {
			candidates[optional] = &omission{attribute: optional, known: map[*value]map[*name]bool{}}
		}
	}
	return candidates
}

// omission finds the alternatives of a value that do not set an attribute. One element of a for_each can have the correct
// name, and another a misspelled one.
type omission struct {
	attribute string
	known     map[*value]map[*name]bool
}

// namesIn returns the names in those alternatives, or nil if all alternatives set the attribute.
func (o *omission) namesIn(v *value) map[*name]bool {
	if _, isKnown := o.known[v]; !isKnown {
		o.known[v] = o.find(v)
	}
	return o.known[v]
}

func (o *omission) find(v *value) map[*name]bool {
	names := map[*name]bool{}
	switch {
	case v == nil:
		return names
	case len(v.sources) == 0:
		for _, m := range v.members {
			if m.sets(o.attribute) {
				return nil
			}
			names[m.name] = true
		}
		return names
	}

	omitting := 0
	for _, source := range v.sources {
		if inSource := o.namesIn(source); inSource != nil {
			maps.Copy(names, inSource)
			omitting++
		}
	}
	isSetByAPart := v.isMerged && omitting < len(v.sources)
	if omitting == 0 || isSetByAPart {
		return nil
	}
	return names
}

func (m member) sets(attribute string) bool {
	isNull := m.value != nil && m.value.isNull
	return m.name != nil && m.name.text == attribute && !m.name.isOptional && !isNull
}

// fits reports whether a value can have a type. What is not known about the value is assumed to fit.
func (v *value) fits(to cty.Type) bool {
	if v == nil || len(v.forms) == 0 || to == cty.DynamicPseudoType {
		return true
	}
	if !slices.ContainsFunc(v.forms, func(form *cty.Value) bool { return formFits(*form, to) }) {
		return false
	}

	switch {
	case to.IsCollectionType():
		var elements []*value
		for _, m := range v.members {
			elements = append(elements, m.value)
		}
		return union(elements...).fits(to.ElementType())
	case to.IsObjectType():
		return v.attributesFit(to.AttributeTypes())
	}
	return true
}

func formFits(form cty.Value, to cty.Type) bool {
	switch {
	case to.IsPrimitiveType():
		_, err := convert.Convert(form, to)
		return err == nil
	case to.IsObjectType() || to.IsMapType():
		return form.Type().IsObjectType()
	}
	return form.Type().IsTupleType()
}

// attributesFit rejects an object that has only unrelated names, such as a map of several objects of the type.
func (v *value) attributesFit(declared map[string]cty.Type) bool {
	values := v.byName()
	isRelated := len(values) == 0
	for text, alternatives := range values {
		if of, isDeclared := declared[text]; isDeclared && !union(alternatives...).fits(of) {
			return false
		}
		isRelated = isRelated || attribute.IntendedName(text, declared) != ""
	}
	return isRelated
}
