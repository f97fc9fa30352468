package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// update is Store.Update on behalf of the sender of a request.
func (a *api) update(ctx context.Context, decide decision) (spec.Desired, error) {
	return a.store.UpdateAs(authorOf(ctx), decide)
}

func authorOf(ctx context.Context) spec.Author {
	who := callerOf(ctx)
	request, _ := ctx.Value(requestKey{}).(string)
	return spec.Author{Caller: who.name, Source: who.source, Request: request}
}

func registerHistory(h huma.API, store Store) {
	type output struct{ Body spec.History }
	reading := quota.NewPool(1, 1) // a read may decode the whole history, so each credential gets one at a time
	huma.Register(h, huma.Operation{
		OperationID: "history", Method: http.MethodGet, Path: "/v1/history", Tags: []string{"director"},
		Summary: "Read the change history: who changed which field on this director, the old and new values, and when",
	}, func(ctx context.Context, filter *spec.HistoryFilter) (*output, error) {
		account := quota.AccountOf(ctx)
		if err := reading.Acquire(ctx, account, 1); err != nil {
			return nil, err
		}
		defer reading.Release(account, 1)

		entries, err := store.History(*filter)
		return &output{entries}, err
	})
}
