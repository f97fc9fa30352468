package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
)

const (
	connectionSyncPath = "/v1/connection-sync"
	byteStream         = "application/octet-stream"
)

// registerConnectionSync lets any reader get what /v1/connections shows too. Records flow only to the reader, so no credential can
// add a connection here.
func registerConnectionSync(h huma.API, a *api, open func() (*connsync.Stream, error)) {
	huma.Register(h, huma.Operation{
		OperationID: "connection-sync", Method: http.MethodGet, Path: connectionSyncPath, Tags: []string{"director"},
		Summary:     "Stream the connections of the recommended virtual servers; partners use it",
		Description: "The format is private to the agents.",
		Responses: map[string]*huma.Response{
			"200": {Description: "OK", Content: map[string]*huma.MediaType{byteStream: {Schema: &huma.Schema{Type: huma.TypeString, Description: "frames of sync messages"}}}},
			"409": {Description: "this director derives no connection sync"},
			"503": {Description: "too many requests are waiting: retry after Retry-After"},
		},
	}, func(ctx context.Context, _ *struct{}) (*huma.StreamResponse, error) {
		frames, err := open()
		if err != nil {
			return nil, newProblem(http.StatusConflict, err.Error()+": see derived_sync in /v1/status", nil)
		}

		leave, err := a.waiters.enter(ctx)
		if err != nil {
			return nil, err
		}

		return &huma.StreamResponse{Body: func(c huma.Context) {
			defer leave()
			r, w := humago.Unwrap(c)
			sendFrames(w, r, frames)
		}}, nil
	})
}

// sendFrames returns when the session ends, the reader disconnects or stalls, or the server shuts down.
func sendFrames(w http.ResponseWriter, r *http.Request, frames *connsync.Stream) {
	ctx, done := httpserver.UntilShutdown(r.Context())
	defer done()

	setStreamHeaders(w, byteStream)
	control := http.NewResponseController(w)
	if r.Method == http.MethodHead || sendNow(w, control, nil) != nil {
		return
	}

	for {
		batch := frames.Next(ctx)
		if batch == nil || sendNow(w, control, batch) != nil {
			return
		}
	}
}
