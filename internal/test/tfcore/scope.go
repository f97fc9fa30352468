package tfcore

import (
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/gocty"
)

// instance is one repetition of a resource: its count.index or each.key, and its each.value. Both may be nil.
type instance struct{ key, value cty.Value }

func (r *resource) address(i instance) address {
	at := address{resource: r.name}
	if r.count != nil {
		at.index = fmt.Sprintf("[%.0f]", i.key.AsBigFloat())
	} else if r.forEach != nil {
		at.index = fmt.Sprintf("[%q]", i.key.AsString())
	}
	return at
}

// scope evaluates expressions with the latest planned or applied values of resources.
type scope struct {
	module    *module
	functions map[string]function.Function

	mu        sync.Mutex
	instances map[*resource][]instance
	values    map[address]cty.Value
}

func newScope(m *module) *scope {
	return &scope{module: m, functions: functions, instances: map[*resource][]instance{}, values: map[address]cty.Value{}}
}

// forApply returns a copy of the scope of a plan.
func (s *scope) forApply() *scope {
	return &scope{module: s.module, functions: applyFunctions(), instances: maps.Clone(s.instances), values: maps.Clone(s.values)}
}

func (s *scope) set(at address, v cty.Value) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[at] = v
}

// expand determines and records the instances of a resource.
func (s *scope) expand(r *resource) (instances []instance, err error) {
	switch {
	case r.count != nil:
		instances, err = s.expandCount(r)
	case r.forEach != nil:
		instances, err = s.expandForEach(r)
	default:
		instances = []instance{{}}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.instances[r] = instances
	return instances, err
}

func (s *scope) expandCount(r *resource) (instances []instance, _ error) {
	v, err := s.evaluate(r.count, instance{})
	if err != nil {
		return nil, err
	}
	var count uint64
	if err := gocty.FromCtyValue(v, &count); err != nil {
		return nil, failure("Invalid count argument", r.name+": "+err.Error())
	}
	for i := range count {
		instances = append(instances, instance{key: cty.NumberUIntVal(i)})
	}
	return instances, nil
}

func (s *scope) expandForEach(r *resource) (instances []instance, _ error) {
	v, err := s.evaluate(r.forEach, instance{})
	if err != nil {
		return nil, err
	}
	invalid := failure("Invalid for_each argument", r.name+" needs a map or a set of strings, with known keys")
	if !hasElements(v) {
		return nil, invalid
	}
	for key, value := range v.Elements() {
		if key.Type() != cty.String || !key.IsKnown() || key.IsNull() {
			return nil, invalid
		}
		instances = append(instances, instance{key, value})
	}
	return instances, nil
}

func (s *scope) evaluate(e hclsyntax.Expression, i instance) (cty.Value, error) {
	roots := map[string]map[string]cty.Value{}
	if i.key != cty.NilVal {
		roots["count"] = map[string]cty.Value{"index": i.key}
	}
	if i.value != cty.NilVal {
		roots["each"] = map[string]cty.Value{"key": i.key, "value": i.value}
	}
	for _, name := range references(e) {
		v, err := s.lookUp(name)
		if err != nil {
			return cty.NilVal, err
		}
		root, label, _ := strings.Cut(name, ".")
		if roots[root] == nil {
			roots[root] = map[string]cty.Value{}
		}
		roots[root][label] = v
	}
	variables := map[string]cty.Value{}
	for root, members := range roots {
		variables[root] = cty.ObjectVal(members)
	}
	v, diags := e.Value(&hcl.EvalContext{Variables: variables, Functions: s.functions})
	if diags.HasErrors() {
		return cty.NilVal, diags
	}
	return v, nil
}

// lookUp returns the value of a local or a resource. A resource is unknown until it is expanded.
func (s *scope) lookUp(name string) (cty.Value, error) {
	if local := s.module.locals[name]; local != nil {
		return s.evaluate(local, instance{})
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.module.resources[name]
	instances, expanded := s.instances[r]
	switch {
	case !expanded:
		return cty.DynamicVal, nil
	case r.count != nil:
		var list []cty.Value
		for _, i := range instances {
			list = append(list, s.values[r.address(i)])
		}
		return cty.TupleVal(list), nil
	case r.forEach != nil:
		byKey := map[string]cty.Value{}
		for _, i := range instances {
			byKey[i.key.AsString()] = s.values[r.address(i)]
		}
		return cty.ObjectVal(byKey), nil
	}
	return s.values[address{resource: name}], nil
}

// block evaluates the arguments of a block.
func (s *scope) block(of *schema, arguments hclsyntax.Attributes, i instance) (_ value, err error) {
	given := map[string]cty.Value{}
	for name, a := range arguments {
		if given[name], err = s.evaluate(a.Expr, i); err != nil {
			return value{}, err
		}
	}
	return of.conform(given)
}
