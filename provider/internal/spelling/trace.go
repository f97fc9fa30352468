package spelling

import (
	"cmp"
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
	case *hclsyntax.LiteralValueExpr:
		return constant(e.Val)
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
		if !isNull(e.LHS) && !isNull(e.RHS) { // a comparison with null reads no name
			union(left, right).readAll()
		}
		return outline(e.Op.Type)
	case *hclsyntax.TemplateExpr:
		if e.IsStringLiteral() {
			return s.trace(e.Parts[0])
		}
		for _, part := range e.Parts {
			s.trace(part).readAll()
		}
		return outline(cty.String)
	case *hclsyntax.UnaryOpExpr:
		s.readReferences(e)
		return outline(e.Op.Type)
	case *hclsyntax.SplatExpr:
		s.readReferences(e)
		return listOf()
	case hclsyntax.Expression:
		s.readReferences(e)
		return nil
	}
	return s.json(expression)
}

func (s scope) readReferences(expression hcl.Expression) {
	for _, traversal := range expression.Variables() {
		s.reference(traversal).readAll()
	}
}

func constant(literal cty.Value) *value {
	if literal.IsNull() {
		return &value{isNull: true}
	}
	return valueOf(literal)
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
	if diags.HasErrors() {
		return nil
	}
	if source.Type() != cty.String {
		return constant(source)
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
	object := objectOf()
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
	tuple := listOf()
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
	element := union(s.trace(e.CollExpr).elements()...)
	if e.CondExpr != nil {
		element = element.readAll() // no element is certain to pass the filter
	}

	inner := s.with(e.KeyVar, nil).with(e.ValVar, element)
	for _, part := range []hclsyntax.Expression{e.KeyExpr, e.CondExpr} {
		inner.trace(part).readAll()
	}

	result := member{value: inner.trace(e.ValExpr)}
	switch {
	case e.KeyExpr == nil:
		return listOf(result)
	case e.Group:
		return objectOf(member{value: listOf(result)})
	}
	return objectOf(result)
}

func (s scope) call(e *hclsyntax.FunctionCallExpr) *value {
	var arguments []*value
	for _, argument := range e.Args {
		arguments = append(arguments, s.trace(argument))
	}

	function := strings.TrimPrefix(e.Name, "core::")
	if last := len(arguments) - 1; e.ExpandFinal && function == "merge" {
		arguments[last] = together(arguments[last].elements()...)
	} else if e.ExpandFinal {
		arguments[last] = union(arguments[last].elements()...)
	}

	switch function {
	case "merge":
		merged := objectOf()
		for _, argument := range arguments {
			merged = merged.mergedWith(argument)
		}
		return merged
	case "concat", "tolist", "tomap", "toset", "sensitive", "provider::lvs::strict":
		return cmp.Or(union(arguments...), resultOf(function))
	case "try", "coalesce":
		if len(arguments) > 0 {
			return withFallback(arguments[0], union(arguments[1:]...))
		}
	case "lookup":
		if len(arguments) < 2 {
			break
		}
		if key, isConstant := constantString(e.Args[1]); isConstant {
			return withFallback(arguments[0].attribute(key), union(arguments[2:]...))
		}
	case "keys", "length":
		union(arguments...).elements()
		return resultOf(function)
	case "can":
		return resultOf(function)
	}

	union(arguments...).readAll()
	return resultOf(function)
}

// withFallback returns a value, or the form of its fallback. A fallback can have other names, and be unused.
func withFallback(v, fallback *value) *value {
	fallback.readAll()
	return cmp.Or(v, fallback.form())
}

// resultOf returns the form of a common function's result, or nil if that is not known.
func resultOf(function string) *value {
	switch function {
	case "chunklist", "cidrsubnets", "coalescelist", "compact", "concat", "distinct", "flatten", "formatlist", "keys", "range", "reverse",
		"setintersection", "setproduct", "setsubtract", "setunion", "slice", "sort", "split", "tolist", "toset", "values":
		return listOf()
	case "tomap", "transpose", "zipmap":
		return objectOf()
	case "cidrhost", "cidrsubnet", "file", "format", "join", "jsonencode", "lower", "replace", "templatefile", "tostring", "trimspace", "upper":
		return outline(cty.String)
	case "length", "max", "min", "tonumber":
		return outline(cty.Number)
	case "can", "contains", "tobool":
		return outline(cty.Bool)
	}
	return nil
}
