package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// writableTimeout is less than the default timeout of a client, so that the client gets the reason.
const writableTimeout = 20 * time.Second

// registerWritable adds the route that a client calls before a change that all directors must get within moments.
func registerWritable(h huma.API, a *api) {
	huma.Register(h, huma.Operation{
		OperationID: "writable", Method: http.MethodGet, Path: "/v1/writable", DefaultStatus: http.StatusNoContent, Tags: []string{"director"},
		Summary: "Respond once a test write has reached the disk, or with 500 after 20 seconds; requires the write scope",
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		if who := callerOf(ctx); !who.writesAll() {
			return nil, newProblem(http.StatusForbidden,
				fmt.Sprintf("%s may not test the disk: use a token or a certificate with the scope write", who.name), nil)
		}

		return nil, a.errorBeforeStore(awaitSync(ctx, a.store), "test the disk")
	})
}

func awaitSync(ctx context.Context, store Store) error {
	synced := make(chan error, 1)
	go func() { synced <- store.Sync() }()

	select {
	case err := <-synced:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(writableTimeout):
		return fmt.Errorf("a write to the state directory has not completed in %s: repair its disk and try again", writableTimeout)
	}
}
