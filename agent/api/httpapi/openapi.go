package httpapi

import (
	"encoding"
	"net/http"
	"reflect"
	"strconv"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const textType = "text/plain"

// documentFormats has the encodings of the OpenAPI document, by the suffix of their path.
var documentFormats = map[string]struct {
	mediaType string
	encode    func(*huma.OpenAPI) ([]byte, error)
}{
	".json":     {"application/openapi+json", (*huma.OpenAPI).MarshalJSON},
	".yaml":     {"application/openapi+yaml", (*huma.OpenAPI).YAML},
	"-3.0.json": {"application/openapi+json", (*huma.OpenAPI).Downgrade},
	"-3.0.yaml": {"application/openapi+yaml", (*huma.OpenAPI).DowngradeYAML},
}

// serveOpenAPI builds the document on its first request. Its schemas would otherwise slow every start and use memory. huma's own
// routes for it cache the encodings without a lock.
func serveOpenAPI(mux *http.ServeMux, a *api) {
	document := sync.OnceValue(func() *huma.OpenAPI {
		h := humago.New(http.NewServeMux(), humaConfig(a.config.Version))
		register(h, a)
		completeOpenAPI(h.OpenAPI())
		return h.OpenAPI()
	})

	for suffix, format := range documentFormats {
		encoded := sync.OnceValues(func() ([]byte, error) { return format.encode(document()) })

		mux.HandleFunc("GET "+openAPIPath+suffix, func(w http.ResponseWriter, _ *http.Request) {
			body, err := encoded()
			if err != nil {
				problem.Write(w, http.StatusInternalServerError, err.Error())
				return
			}

			w.Header().Set("Content-Type", format.mediaType)
			_, _ = w.Write(body) // fails only if the client has left
		})
	}
}

func withoutDocument(config huma.Config) huma.Config {
	config.Components.Schemas = parameterSchemas{config.Components.Schemas}
	return config
}

// parameterSchemas omits the schemas of bodies. huma validates only parameters, and internal/spec the bodies.
type parameterSchemas struct{ huma.Registry }

func (r parameterSchemas) Schema(t reflect.Type, allowRef bool, hint string) *huma.Schema {
	isText := reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) // such as a time
	isObject := t.Kind() == reflect.Struct && !isText
	if isObject || t.Kind() == reflect.Pointer || t.Kind() == reflect.Map {
		return &huma.Schema{Type: huma.TypeObject}
	}
	return r.Registry.Schema(t, allowRef, hint)
}

// completeOpenAPI adds to the OpenAPI document what huma does not know: the error responses, the 201 of a create, the kinds
// of objects, and the routes that bypass huma.
func completeOpenAPI(doc *huma.OpenAPI) {
	documentPlainRoutes(doc)
	documentResponses(doc)
	documentKinds(doc)

	// This API never responds with huma's error types.
	for _, unused := range []string{"ErrorModel", "ErrorDetail"} {
		delete(doc.Components.Schemas.Map(), unused)
	}
}

func documentPlainRoutes(doc *huma.OpenAPI) {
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
}

func documentResponses(doc *huma.OpenAPI) {
	problems := map[string]*huma.MediaType{problem.MediaType: {Schema: doc.Components.Schemas.Schema(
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
				status, err := strconv.Atoi(code)
				isError := err != nil || status >= http.StatusBadRequest
				if isError && r.Content == nil {
					r.Content = problems
				}
			}
		}
	}
}

func documentKinds(doc *huma.OpenAPI) {
	for _, name := range []string{"Event", "Drift"} {
		if schema := doc.Components.Schemas.Map()[name]; schema != nil {
			for _, k := range spec.ObjectKinds() {
				schema.Properties["kind"].Enum = append(schema.Properties["kind"].Enum, string(k.Kind))
			}
		}
	}
}
