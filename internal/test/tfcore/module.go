package tfcore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// module is a parsed configuration.
type module struct {
	provider  hclsyntax.Attributes
	locals    map[string]hclsyntax.Expression // by local.NAME
	resources map[string]*resource            // by TYPE.LABEL
	imports   map[address]string              // import IDs
}

type resource struct {
	name      string
	arguments hclsyntax.Attributes
	// Each meta-argument may be nil.
	count, forEach, dependsOn hclsyntax.Expression
	// referents are the locals and resources that it refers to, directly or not.
	referents []string
	ordering
}

// Check reports why this package cannot run a configuration. The error wraps errors.ErrUnsupported if Terraform might.
func Check(text string) error {
	_, err := parseModule(text)
	return err
}

func unsupported(what string, at hcl.Range) error {
	return fmt.Errorf("%s: %s needs real Terraform: %w", at, what, errors.ErrUnsupported)
}

func parseModule(text string) (*module, error) {
	file, diags := hclsyntax.ParseConfig([]byte(text), "main.tf", hcl.InitialPos)
	if diags.HasErrors() {
		return nil, diags
	}
	body := file.Body.(*hclsyntax.Body)
	if len(body.Attributes) > 0 {
		return nil, errors.New("main.tf has an argument outside any block")
	}
	m := &module{locals: map[string]hclsyntax.Expression{}, resources: map[string]*resource{}, imports: map[address]string{}}
	for _, block := range body.Blocks {
		if err := m.add(block); err != nil {
			return nil, err
		}
	}
	return m, errors.Join(checkFunctions(body), m.link())
}

func (m *module) add(b *hclsyntax.Block) error {
	switch {
	case b.Type == "provider" && m.provider == nil && b.Body.Attributes["alias"] == nil && len(b.Body.Blocks) == 0:
		m.provider = b.Body.Attributes
	case b.Type == "terraform": // it only selects the provider and the backend
	case b.Type == "import":
		return m.addImport(b)
	case b.Type == "locals":
		for name, a := range b.Body.Attributes {
			if m.locals["local."+name] != nil {
				return fmt.Errorf("%s: duplicate local value %s", a.NameRange, name)
			}
			m.locals["local."+name] = a.Expr
		}
	case b.Type == "resource" && len(b.Labels) == 2 && b.Labels[0] != "terraform_data":
		return m.addResource(b)
	default:
		return unsupported("this "+b.Type+" block", b.TypeRange)
	}
	return nil
}

func (m *module) addImport(b *hclsyntax.Block) error {
	var block struct {
		To hcl.Expression `hcl:"to"`
		ID string         `hcl:"id"`
	}
	if diags := gohcl.DecodeBody(b.Body, nil, &block); !diags.HasErrors() {
		if to, ok := block.To.(*hclsyntax.ScopeTraversalExpr); ok && len(to.Traversal) == 2 && len(references(to)) == 1 {
			m.imports[address{resource: references(to)[0]}] = block.ID
			return nil
		}
	}
	return unsupported("an import other than a literal ID to a single resource", b.TypeRange)
}

func (m *module) addResource(b *hclsyntax.Block) error {
	r := &resource{name: strings.Join(b.Labels, "."), arguments: hclsyntax.Attributes{}}
	if m.resources[r.name] != nil {
		return fmt.Errorf("%s: duplicate resource %s", b.TypeRange, r.name)
	}
	m.resources[r.name] = r
	for name, a := range b.Body.Attributes {
		switch name {
		case "count":
			r.count = a.Expr
		case "for_each":
			r.forEach = a.Expr
		case "depends_on":
			r.dependsOn = a.Expr
		default:
			r.arguments[name] = a
		}
	}
	for _, nested := range b.Body.Blocks {
		if nested.Type != "lifecycle" || len(nested.Body.Blocks) > 0 {
			return unsupported("this "+nested.Type+" block", nested.TypeRange)
		}
		for name, a := range nested.Body.Attributes {
			if name != "create_before_destroy" {
				return unsupported(name, a.NameRange)
			}
			if diags := gohcl.DecodeExpression(a.Expr, nil, &r.createBeforeDestroy); diags.HasErrors() {
				return diags
			}
		}
	}
	return nil
}

// link finds the dependencies of each resource, and passes create_before_destroy on to them.
func (m *module) link() error {
	for _, r := range m.sorted() {
		found := map[string]bool{}
		if err := m.follow(r.expressions(), []string{r.name}, found); err != nil {
			return err
		}
		r.referents = slices.Collect(maps.Keys(found))
		for _, other := range m.sorted() {
			if found[other.name] {
				r.dependencies = append(r.dependencies, other.name)
				other.createBeforeDestroy = other.createBeforeDestroy || r.createBeforeDestroy
			}
		}
	}
	for _, a := range m.provider {
		found := map[string]bool{}
		if err := m.follow([]hclsyntax.Expression{a.Expr}, []string{"provider"}, found); err != nil {
			return err
		}
		if slices.ContainsFunc(m.sorted(), func(r *resource) bool { return found[r.name] }) {
			return unsupported("a provider that depends on a resource", a.NameRange)
		}
	}
	return nil
}

// follow adds everything to found that expressions refer to, directly or not. path is the chain that led to them.
func (m *module) follow(expressions []hclsyntax.Expression, path []string, found map[string]bool) error {
	for _, name := range references(expressions...) {
		var next []hclsyntax.Expression
		switch {
		case slices.Contains(path, name):
			return failure("Cycle", strings.Join(path, ", "))
		case found[name]:
			continue
		case m.locals[name] != nil:
			next = append(next, m.locals[name])
		case m.resources[name] != nil:
			next = m.resources[name].expressions()
		default:
			return failure("Reference to undeclared object", path[len(path)-1]+" refers to "+name)
		}
		found[name] = true
		if err := m.follow(next, append(path, name), found); err != nil {
			return err
		}
	}
	return nil
}

func (m *module) sorted() []*resource {
	return slices.SortedFunc(maps.Values(m.resources), func(a, b *resource) int { return strings.Compare(a.name, b.name) })
}

func (r *resource) expressions() []hclsyntax.Expression {
	all := []hclsyntax.Expression{r.count, r.forEach, r.dependsOn}
	for _, a := range r.arguments {
		all = append(all, a.Expr)
	}
	return slices.DeleteFunc(all, func(e hclsyntax.Expression) bool { return e == nil })
}

// references lists the locals and resources that expressions name.
func references(expressions ...hclsyntax.Expression) (names []string) {
	for _, e := range expressions {
		for _, v := range e.Variables() {
			if root := v.RootName(); root != "each" && root != "count" && len(v) > 1 {
				label, _ := v[1].(hcl.TraverseAttr)
				names = append(names, root+"."+label.Name)
			}
		}
	}
	return names
}
