package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// History is a Store that records who makes each change.
type History interface {
	UpdateAs(spec.Author, func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
	History(spec.HistoryFilter) (spec.History, error)
}

// update is Store.Update on behalf of the sender of a request.
func (a *api) update(ctx context.Context, decide decision) (spec.Desired, error) {
	if a.history == nil {
		return a.store.Update(decide)
	}
	return a.history.UpdateAs(authorOf(ctx), decide)
}

func authorOf(ctx context.Context) spec.Author {
	who := callerOf(ctx)
	request, _ := ctx.Value(requestKey{}).(string)
	return spec.Author{Caller: who.name, Source: who.source, Request: request}
}

func registerHistory(h huma.API, history History) {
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

		entries, err := history.History(*filter)
		return &output{entries}, err
	})
}
