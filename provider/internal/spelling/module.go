package spelling

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/zclconf/go-cty/cty"
)

// module is one call of a module, or the root module, with its override files applied.
type module struct {
	blocks    []*block
	byAddress map[string]*block
	locals    map[string]hcl.Expression
	sources   map[string]string

	// path has the names of the calls that lead to the module, and call is the last of them, in caller.
	path   []string
	caller *module
	call   *block
	// children has the readable modules that this one calls.
	children map[*block]*module

	// traced has the local values and the variables by reference, and scopes has the scope of each block. Tracing each only
	// once gives a name one record, whoever reads it.
	traced map[string]*value
	scopes map[*block]scope
}

func newModule(files []*file) *module {
	m := &module{
		byAddress: map[string]*block{}, locals: map[string]hcl.Expression{}, sources: map[string]string{},
		children: map[*block]*module{}, traced: map[string]*value{}, scopes: map[*block]scope{},
	}
	for _, f := range files {
		maps.Copy(m.sources, f.sources)
		for _, b := range f.blocks {
			switch original := m.byAddress[b.address()]; {
			case b.kind == "locals":
				maps.Copy(m.locals, b.arguments)
			case f.overrides && original != nil:
				maps.Copy(original.arguments, b.arguments)
				original.nested = append(original.nested, b.nested...)
			default:
				m.blocks, m.byAddress[b.address()] = append(m.blocks, b), b
			}
		}
	}
	return m
}

func (m *module) addChild(call *block, files []*file) *module {
	child := newModule(files)
	child.path, child.caller, child.call = m.pathTo(call), m, call
	m.children[call] = child
	return child
}

func (m *module) pathTo(call *block) []string { return slices.Concat(m.path, call.labels) }

// prefix returns what precedes the address of a resource in this module.
func (m *module) prefix() (prefix string) {
	for _, name := range m.path {
		prefix += "module." + name + "."
	}
	return prefix
}

// passesOn reports whether an argument only provides a value for references, which decide what is read of it.
func (m *module) passesOn(b *block, argument string) bool {
	child := m.children[b]
	isInput := child != nil && child.byAddress["variable."+argument] != nil
	return isInput || argument == "for_each"
}

// scopeOf returns the scope of a block's arguments.
func (m *module) scopeOf(b *block) scope {
	if known, ok := m.scopes[b]; ok {
		return known
	}

	in := scope{module: m}
	if collection, repeats := b.arguments["for_each"]; repeats {
		in = in.with("each", objectOf(member{&name{text: "value"}, union(in.trace(collection).elements()...)}))
	}
	m.scopes[b] = in
	return in
}

func (m *module) local(name string) *value {
	return m.once("local."+name, func() *value { return scope{module: m}.trace(m.locals[name]) })
}

func (m *module) variable(name string) *value {
	return m.once("var."+name, func() *value {
		declaration := m.byAddress["variable."+name]
		if declaration == nil {
			return nil
		}

		v := scope{module: m}.trace(declaration.arguments["default"])
		if m.caller == nil {
			v = v.form() // the root module's variables can be set in many ways, so not even a default is certain
		} else if argument, isSet := m.call.arguments[name]; isSet {
			v = m.caller.scopeOf(m.call).trace(argument)
		}

		of, isKnown := declaredType(declaration)
		if !isKnown {
			return v.readAll()
		}
		if m.caller == nil && of != cty.DynamicPseudoType {
			return outline(of)
		}
		return conversions{}.convert(m.prefix()+"var."+name, v, of)
	})
}

// declaredType returns the type of a variable. It fails for a type that is defined elsewhere, as OpenTofu allows.
func declaredType(variable *block) (_ cty.Type, ok bool) {
	constraint, isTyped := variable.arguments["type"]
	if !isTyped {
		return cty.DynamicPseudoType, true
	}

	// Terraform still accepts these without an element type.
	switch hcl.ExprAsKeyword(constraint) {
	case "list":
		return cty.List(cty.DynamicPseudoType), true
	case "map":
		return cty.Map(cty.DynamicPseudoType), true
	}
	of, _, diags := typeexpr.TypeConstraintWithDefaults(constraint)
	return of, !diags.HasErrors()
}

func (m *module) once(reference string, trace func() *value) *value {
	if _, isTraced := m.traced[reference]; !isTraced {
		m.traced[reference] = nil // ends a cycle, which Terraform reports
		m.traced[reference] = trace()
	}
	return m.traced[reference]
}
