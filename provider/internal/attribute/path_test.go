package attribute

import (
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

func TestJSONPointerBecomesAttributePath(t *testing.T) {
	t.Parallel()
	type attributes = map[string]attr.Type
	object := func(of attributes) attr.Type { return types.ObjectType{AttrTypes: of} }
	schemaType := object(attributes{
		"address": types.StringType,
		"health_check": object(attributes{"http": object(attributes{
			"path": types.StringType, "expected_status": types.ListType{ElemType: types.StringType},
		})}),
		"directors":       types.SetType{ElemType: types.StringType},
		"director_status": types.MapType{ElemType: object(attributes{"state": types.StringType})},
	})
	for pointer, want := range map[string]string{
		"":                                       "",
		"/address":                               "address",
		"/health_check/http/path":                "health_check.http.path",
		"/health_check/http/expected_status/1":   "health_check.http.expected_status[1]",
		"/health_check/http/expected_status/one": "health_check.http.expected_status",
		"/health_check/other/service":            "health_check",
		"/directors/d1":                          "directors",
		"/newer":                                 "",
		"/director_status/d1/state":              `director_status["d1"].state`,
		"/director_status/a~1b~0c":               `director_status["a/b~c"]`,
	} {
		if got := Path(schemaType, pointer).String(); got != want {
			t.Errorf("%q leads to %q, want %q", pointer, got, want)
		}
	}
}
