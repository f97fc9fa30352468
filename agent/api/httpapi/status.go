package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type statusInput struct {
	// The function omitTraffic applies this to the response.
	OmitTraffic bool `query:"omit_traffic" doc:"leave the traffic objects empty: they are most of a large response"`
}

type statusOutput struct{ Body spec.Status }

type textOutput struct {
	Status      int
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func registerStatus(h huma.API, a *api) {
	huma.Register(h, huma.Operation{
		OperationID: "status", Method: http.MethodGet, Path: "/v1/status", Tags: []string{"director"},
		Summary: "Read the current status, including counters",
	}, func(ctx context.Context, _ *statusInput) (*statusOutput, error) {
		out := &statusOutput{Body: a.snapshots.ReadStatus(ctx)}

		var err error
		out.Body.Facts, err = a.config.Facts()
		if err != nil {
			a.log.Warn("cannot read some facts about this host", "error", err)
		}
		return out, nil
	})

	registerSnapshot(h, a)
	registerHealth(h, "livez", "Liveness: the process responds", func() error { return nil }, func() []string { return nil })
	registerHealth(h, "readyz", "Readiness: the director is working; any warnings follow ok, one per line",
		a.director.Ready, a.config.Warnings)
}

// registerHealth adds a health probe, which responds with 200 or 503 without authentication. Warnings do not make it 503: a
// disk that is full on all directors would otherwise take all of them out of service.
func registerHealth(h huma.API, id, summary string, check func() error, warnings func() []string) {
	words := map[string]*huma.MediaType{textType: {Schema: &huma.Schema{Type: huma.TypeString}}}
	huma.Register(h, huma.Operation{
		OperationID: id, Method: http.MethodGet, Path: "/" + id, Tags: []string{"director"}, Summary: summary,
		Responses: map[string]*huma.Response{"200": {Description: "yes", Content: words},
			"503": {Description: "not ready, with the reason", Content: words}},
	}, func(context.Context, *struct{}) (*textOutput, error) {
		out := &textOutput{Status: http.StatusOK, ContentType: textType + "; charset=utf-8", Body: []byte("ok\n")}
		if err := check(); err != nil {
			out.Status = http.StatusServiceUnavailable
			out.Body = []byte(err.Error() + "\n")
		} else {
			for _, w := range warnings() {
				out.Body = append(out.Body, "warning: "+w+"\n"...)
			}
		}
		return out, nil
	})
}
