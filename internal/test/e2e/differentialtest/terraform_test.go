package differentialtest

import (
	"encoding/json/v2"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	ctyjson "github.com/zclconf/go-cty/cty/json"
)

// resources are the instances of the resources in a main.tf as JSON, by type.
type resources map[string][][]byte

// toset turns a list of strings into what for_each makes of a set.
var toset = function.New(&function.Spec{
	Params: []function.Parameter{{Type: cty.DynamicPseudoType}},
	Type:   function.StaticReturnType(cty.DynamicPseudoType),
	Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
		set := map[string]cty.Value{}
		for _, one := range args[0].AsValueSlice() {
			set[one.AsString()] = one
		}
		return cty.ObjectVal(set), nil
	},
})

// evaluate evaluates a main.tf as Terraform would. A variable is the empty string.
func evaluate(t *testing.T, main string) resources {
	t.Helper()
	file, problems := hclsyntax.ParseConfig([]byte(main), "main.tf", hcl.InitialPos)
	if problems.HasErrors() {
		t.Fatalf("%v\n%s", problems, main)
	}
	ctx := &hcl.EvalContext{Variables: map[string]cty.Value{}, Functions: map[string]function.Function{"toset": toset}}
	value := func(a *hclsyntax.Attribute) cty.Value {
		v, problems := a.Expr.Value(ctx)
		if problems.HasErrors() {
			t.Fatalf("%v\n%s", problems, main)
		}
		return v
	}
	scopes := map[string]map[string]cty.Value{"var": {}}
	for _, name := range all(main, `var\.(\w+)`) {
		scopes["var"][name] = cty.StringVal("")
	}
	var blocks []*hclsyntax.Block
	for _, b := range file.Body.(*hclsyntax.Body).Blocks {
		if b.Type != "resource" {
			continue
		}
		if blocks = append(blocks, b); scopes[b.Labels[0]] == nil {
			scopes[b.Labels[0]] = map[string]cty.Value{}
		}
		if name := b.Body.Attributes["name"]; name != nil {
			scopes[b.Labels[0]][b.Labels[1]] = cty.ObjectVal(map[string]cty.Value{"name": value(name)})
		}
	}
	for name, scope := range scopes {
		ctx.Variables[name] = cty.ObjectVal(scope)
	}
	found := resources{}
	for _, b := range blocks {
		each := map[string]cty.Value{"": cty.True}
		if a := b.Body.Attributes["for_each"]; a != nil {
			each = value(a).AsValueMap()
		}
		for key, element := range each {
			ctx.Variables["each"] = cty.ObjectVal(map[string]cty.Value{"key": cty.StringVal(key), "value": element})
			attributes := map[string]cty.Value{}
			for name, a := range b.Body.Attributes {
				if name == "for_each" || name == "depends_on" {
					continue
				}
				if v := value(a); !v.IsNull() {
					attributes[name] = v
				}
			}
			encoded, err := ctyjson.SimpleJSONValue{Value: cty.ObjectVal(attributes)}.MarshalJSON()
			if err != nil {
				t.Fatalf("%v\n%s", err, main)
			}
			found[b.Labels[0]] = append(found[b.Labels[0]], encoded)
		}
	}
	return found
}

// resource is an API object with its defaults filled in, and the attributes that only Terraform has.
type resource[Object, Extra any] struct {
	spec  Object
	extra Extra
}

func decode[Object, Extra any](t *testing.T, encoded [][]byte) []resource[Object, Extra] {
	t.Helper()
	list := make([]resource[Object, Extra], len(encoded))
	for i, one := range encoded {
		if err := json.Unmarshal(one, &list[i].spec); err != nil {
			t.Fatalf("%v: %s", err, one)
		}
		if err := json.Unmarshal(one, &list[i].extra); err != nil {
			t.Fatalf("%v: %s", err, one)
		}
	}
	return list
}
