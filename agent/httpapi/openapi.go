package httpapi

import (
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const textType = "text/plain"

// completeOpenAPI adds to the OpenAPI document what huma does not know: the problems that errors answer with, the 201
// of a create, the kinds of objects, and the routes beside huma.
func completeOpenAPI(doc *huma.OpenAPI) {
	doc.AddOperation(&huma.Operation{
		OperationID: "metrics", Method: http.MethodGet, Path: "/metrics", Tags: []string{"director"},
		Summary: "Read metrics in the Prometheus text format",
		Parameters: []*huma.Param{
			{Name: "idle_servers", In: "query", Schema: &huma.Schema{Type: huma.TypeBoolean},
				Description: "false omits real servers that are healthy, are not drained and have had no connection"},
			{Name: "name[]", In: "query", Schema: &huma.Schema{Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString}},
				Description: "return only these metrics"},
		},
		Responses: map[string]*huma.Response{"200": {
			Description: "metrics",
			Content:     map[string]*huma.MediaType{textType: {Schema: &huma.Schema{Type: huma.TypeString}}},
		}},
	})
	doc.AddOperation(&huma.Operation{
		OperationID: "openapi", Method: http.MethodGet, Path: openAPIPath + ".json", Tags: []string{"director"},
		Summary: "This document",
		Responses: map[string]*huma.Response{"200": {
			Description: "OpenAPI 3.1",
			Content:     map[string]*huma.MediaType{"application/openapi+json": {Schema: &huma.Schema{Type: huma.TypeObject}}},
		}},
	})
	problems := map[string]*huma.MediaType{problemType: {Schema: doc.Components.Schemas.Schema(
		reflect.TypeFor[spec.Problem](), true, "problem")}}
	for _, item := range doc.Paths {
		for _, op := range []*huma.Operation{item.Get, item.Put, item.Post, item.Delete} {
			if op == nil {
				continue
			}
			if ok := op.Responses["200"]; op.Method == http.MethodPut && ok != nil {
				created := *ok
				created.Description = "Created"
				op.Responses["201"] = &created
			}
			op.Responses["default"] = &huma.Response{Description: "the error, its location, and how to fix it (RFC 9457)"}
			for code, r := range op.Responses {
				if status, err := strconv.Atoi(code); r.Content == nil &&
					(err != nil || status >= http.StatusBadRequest) {
					r.Content = problems
				}
			}
		}
	}
	for _, name := range []string{"Event", "Drift"} {
		if schema := doc.Components.Schemas.Map()[name]; schema != nil {
			for _, k := range spec.ObjectKinds() {
				schema.Properties["kind"].Enum = append(schema.Properties["kind"].Enum, string(k.Kind))
			}
		}
	}
	for _, unused := range []string{"ErrorModel", "ErrorDetail"} { // of huma, not used here
		delete(doc.Components.Schemas.Map(), unused)
	}
}
