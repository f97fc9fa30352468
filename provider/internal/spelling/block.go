package spelling

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
	"github.com/zclconf/go-cty/cty"
)

// Block is a resource or a provider block, as it is written.
type Block struct{ written *block }

// ResourceType returns the type of a resource, and "" for a provider block.
func (b Block) ResourceType() string {
	if b.written.kind != "resource" {
		return ""
	}
	return b.written.labels[0]
}

// Matches reports whether a resource's configuration can be that of this block. Terraform sends no address with it.
func (b Block) Matches(config map[string]tftypes.Value) bool {
	for name, got := range config {
		expression, isWritten := b.written.arguments[name]
		if !isWritten {
			if !got.IsNull() {
				return false
			}
			continue
		}

		var text string
		if want, isConstant := constantString(expression); isConstant && got.As(&text) == nil && !got.IsNull() && text != want {
			return false
		}
	}
	return true
}

// block is a top-level block in either syntax.
type block struct {
	kind      string
	labels    []string
	arguments map[string]hcl.Expression
	// nested has the arguments of all nested blocks.
	nested []hcl.Expression
}

// newBlock fails for a JSON body that is not a single object.
func newBlock(kind string, labels []string, body hcl.Body) (_ *block, ok bool) {
	b := &block{kind: kind, labels: labels, arguments: map[string]hcl.Expression{}}
	if native, isNative := body.(*hclsyntax.Body); isNative {
		for name, a := range native.Attributes {
			b.arguments[name] = a.Expr
		}
		b.addNested(native.Blocks)
		return b, true
	}

	// In JSON, a nested block looks like an argument.
	attributes, diags := body.JustAttributes()
	for name, a := range attributes {
		b.arguments[name] = a.Expr
	}
	return b, !diags.HasErrors()
}

func (b *block) addNested(blocks hclsyntax.Blocks) {
	for _, inner := range blocks {
		for _, a := range inner.Body.Attributes {
			b.nested = append(b.nested, a.Expr)
		}
		b.addNested(inner.Body.Blocks)
	}
}

// address identifies a block within its module, if its kind has labels.
func (b *block) address() string {
	parts := b.labels
	if b.kind != "resource" {
		parts = slices.Concat([]string{b.kind}, parts)
	}
	if alias, hasAlias := constantString(b.arguments["alias"]); hasAlias && b.kind == "provider" {
		parts = append(parts, alias)
	}
	return strings.Join(parts, ".")
}

// providerName returns the local name of the provider of a resource or a provider block.
func (b *block) providerName() string {
	if b.kind == "provider" {
		return b.labels[0]
	}

	reference, isExplicit := b.arguments["provider"]
	if !isExplicit {
		name, _, _ := strings.Cut(b.labels[0], "_")
		return name
	}
	if instance, isIndexed := reference.(*hclsyntax.IndexExpr); isIndexed { // OpenTofu has providers with for_each
		reference = instance.Collection
	}
	traversal, diags := hcl.AbsTraversalForExpr(reference)
	if !diags.HasErrors() {
		return traversal.RootName()
	}

	// In JSON, a reference with a computed index is only text.
	text, _ := constantString(reference)
	name, _, _ := strings.Cut(text, ".")
	return name
}

// constantString returns the value of an expression that is a string and refers to nothing.
func constantString(expression hcl.Expression) (_ string, ok bool) {
	if expression == nil {
		return "", false
	}

	// With a nil context, JSON would return a template's source.
	v, diags := expression.Value(&hcl.EvalContext{})
	if diags.HasErrors() || v.Type() != cty.String || v.IsNull() || !v.IsKnown() {
		return "", false
	}
	return v.AsString(), true
}
