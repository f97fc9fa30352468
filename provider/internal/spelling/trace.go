package spelling

import (
	"maps"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// scope resolves the references of an expression.
type scope struct {
	module *module
	// symbols has each, and the variables of the enclosing for expressions.
	symbols map[string]*value
}

func (s scope) with(symbol string, v *value) scope {
	symbols := map[string]*value{}
	maps.Copy(symbols, s.symbols)
	symbols[symbol] = v
	return scope{s.module, symbols}
}

// trace returns the written structure of an expression's result, and marks the names that the expression reads.
func (s scope) trace(expression hcl.Expression) *value {
	switch e := expression.(type) {
	case nil:
		return nil
	case *hclsyntax.ParenthesesExpr:
		return s.trace(e.Expression)
	case *hclsyntax.TemplateWrapExpr:
		return s.trace(e.Wrapped)
	case *hclsyntax.ObjectConsExpr:
		return s.object(e.ExprMap())
	case *hclsyntax.TupleConsExpr:
		return s.tuple(e.ExprList())
	case *hclsyntax.ScopeTraversalExpr:
		return s.reference(e.Traversal)
	case *hclsyntax.RelativeTraversalExpr:
		return traverse(s.trace(e.Source), e.Traversal)
	case *hclsyntax.ConditionalExpr:
		s.trace(e.Condition).readAll()
		return union(s.trace(e.TrueResult), s.trace(e.FalseResult))
	case *hclsyntax.ForExpr:
		return s.loop(e)
	case *hclsyntax.FunctionCallExpr:
		return s.call(e)
	case *hclsyntax.BinaryOpExpr:
		left, right := s.trace(e.LHS), s.trace(e.RHS)
		if isNull(e.LHS) || isNull(e.RHS) {
			return nil // a comparison with null reads no name
		}
		return union(left, right).readAll()
	case *hclsyntax.TemplateExpr:
		for _, part := range e.Parts {
			s.trace(part).readAll()
		}
		return nil
	case hclsyntax.Expression:
		for _, traversal := range e.Variables() {
			s.reference(traversal).readAll()
		}
		return nil
	}
	return s.json(expression)
}

func isNull(expression hclsyntax.Expression) bool {
	literal, ok := expression.(*hclsyntax.LiteralValueExpr)
	return ok && literal.Val.IsNull()
}

// json traces a JSON value, in which a string is a template.
func (s scope) json(expression hcl.Expression) *value {
	if pairs, diags := hcl.ExprMap(expression); !diags.HasErrors() {
		return s.object(pairs)
	}
	if elements, diags := hcl.ExprList(expression); !diags.HasErrors() {
		return s.tuple(elements)
	}

	source, diags := expression.Value(nil)
	if diags.HasErrors() || source.Type() != cty.String {
		return nil
	}
	at := expression.Range()
	template, diags := hclsyntax.ParseTemplate([]byte(source.AsString()), at.Filename, at.Start)
	if diags.HasErrors() {
		return nil
	}
	return s.trace(template)
}

// jsonComment is the key of a comment in the JSON syntax.
const jsonComment = "//"

func (s scope) object(pairs []hcl.KeyValuePair) *value {
	object := &value{}
	for _, pair := range pairs {
		m := member{value: s.trace(pair.Value)}
		if text, isConstant := constantString(pair.Key); isConstant {
			m.name = &name{text: text, at: pair.Key.Range(), isRead: text == jsonComment}
		} else {
			s.trace(pair.Key).readAll()
		}
		object.members = append(object.members, m)
	}
	return object
}

func (s scope) tuple(elements []hcl.Expression) *value {
	tuple := &value{}
	for _, element := range elements {
		tuple.members = append(tuple.members, member{value: s.trace(element)})
	}
	return tuple
}

func (s scope) reference(traversal hcl.Traversal) *value {
	root := traversal.RootName()
	if v, isSymbol := s.symbols[root]; isSymbol {
		return traverse(v, traversal[1:])
	}
	if len(traversal) < 2 {
		return nil
	}

	switch name, _ := stepName(traversal[1]); root {
	case "local":
		return traverse(s.module.local(name), traversal[2:])
	case "var":
		return traverse(s.module.variable(name), traversal[2:])
	}
	return nil
}

func traverse(v *value, steps hcl.Traversal) *value {
	for _, step := range steps {
		name, ok := stepName(step)
		if !ok {
			return v.readAll()
		}
		v = v.attribute(name)
	}
	return v
}

// stepName returns the name in .name or ["name"].
func stepName(step hcl.Traverser) (_ string, ok bool) {
	switch step := step.(type) {
	case hcl.TraverseAttr:
		return step.Name, true
	case hcl.TraverseIndex:
		if step.Key.Type() == cty.String {
			return step.Key.AsString(), true
		}
	}
	return "", false
}

func (s scope) loop(e *hclsyntax.ForExpr) *value {
	element := s.trace(e.CollExpr).elements()
	if e.CondExpr != nil {
		element = element.readAll() // no element is certain to pass the filter
	}

	inner := s.with(e.KeyVar, nil).with(e.ValVar, element)
	for _, part := range []hclsyntax.Expression{e.KeyExpr, e.CondExpr} {
		inner.trace(part).readAll()
	}

	result := objectOf(member{value: inner.trace(e.ValExpr)})
	if e.Group {
		return objectOf(member{value: result})
	}
	return result
}

func (s scope) call(e *hclsyntax.FunctionCallExpr) *value {
	var arguments []*value
	for _, argument := range e.Args {
		arguments = append(arguments, s.trace(argument))
	}
	if e.ExpandFinal {
		last := len(arguments) - 1
		arguments[last] = arguments[last].elements()
	}

	switch strings.TrimPrefix(e.Name, "core::") {
	case "merge":
		var merged *value
		for _, argument := range arguments {
			merged = merged.mergedWith(argument)
		}
		return merged
	case "concat", "tolist", "tomap", "toset", "sensitive", "provider::lvs::strict":
		return union(arguments...)
	case "try", "coalesce":
		if len(arguments) > 0 {
			union(arguments[1:]...).readAll() // a fallback can have another shape, and be unused
			return arguments[0]
		}
	case "lookup":
		if len(arguments) < 2 {
			break
		}
		if key, isConstant := constantString(e.Args[1]); isConstant {
			union(arguments[2:]...).readAll()
			return arguments[0].attribute(key)
		}
	case "keys", "length":
		union(arguments...).elements()
		return nil
	case "can":
		return nil
	}
	return union(arguments...).readAll()
}
