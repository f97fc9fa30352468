package tfcore

import (
	"crypto/sha1"
	"fmt"
	"maps"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/tryfunc"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"
)

var functions = map[string]function.Function{
	"concat":    stdlib.ConcatFunc,
	"format":    stdlib.FormatFunc,
	"keys":      stdlib.KeysFunc,
	"length":    lengthFunc,
	"values":    stdlib.ValuesFunc,
	"merge":     stdlib.MergeFunc,
	"range":     stdlib.RangeFunc,
	"toset":     stdlib.MakeToFunc(cty.Set(cty.DynamicPseudoType)),
	"try":       tryfunc.TryFunc,
	"timestamp": function.Unpredictable(timestampFunc),
	"sha1": function.New(&function.Spec{
		Params: []function.Parameter{{Type: cty.String}},
		Type:   function.StaticReturnType(cty.String),
		Impl: func(arguments []cty.Value, _ cty.Type) (cty.Value, error) {
			return cty.StringVal(fmt.Sprintf("%x", sha1.Sum([]byte(arguments[0].AsString())))), nil
		},
	}),
}

// applyFunctions returns the functions of an apply, in which the time is known.
func applyFunctions() map[string]function.Function {
	all := maps.Clone(functions)
	all["timestamp"] = timestampFunc
	return all
}

var timestampFunc = function.New(&function.Spec{
	Type: function.StaticReturnType(cty.String),
	Impl: func([]cty.Value, cty.Type) (cty.Value, error) {
		return cty.StringVal(time.Now().UTC().Format(time.RFC3339)), nil
	},
})

// lengthFunc also accepts objects, unlike stdlib.LengthFunc.
var lengthFunc = function.New(&function.Spec{
	Params: []function.Parameter{{Type: cty.DynamicPseudoType}},
	Type:   function.StaticReturnType(cty.Number),
	Impl: func(arguments []cty.Value, _ cty.Type) (cty.Value, error) {
		if v := arguments[0]; v.Type().IsObjectType() {
			return cty.NumberIntVal(int64(v.LengthInt())), nil
		}
		return stdlib.Length(arguments[0])
	},
})

// checkFunctions rejects calls of other functions up front, because try would hide their errors.
func checkFunctions(body *hclsyntax.Body) (err error) {
	_ = hclsyntax.VisitAll(body, func(node hclsyntax.Node) hcl.Diagnostics {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
			if _, known := functions[call.Name]; !known {
				err = unsupported("the function "+call.Name, call.NameRange)
			}
		}
		return nil
	})
	return err
}
