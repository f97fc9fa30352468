package httpapi

import (
	"context"
	"iter"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tableReadTimeout bounds a read of the connection table, which takes quadratic time in the kernel.
const tableReadTimeout = 10 * time.Second

func registerConnectionTable(h huma.API, a *api, read func() iter.Seq[conntable.Entry]) {
	type output struct{ Body spec.Connections }
	reading := quota.NewPool(1, 1) // one read at a time for each credential
	huma.Register(h, huma.Operation{
		OperationID: "connections", Method: http.MethodGet, Path: "/v1/connections", Tags: []string{"director"},
		Summary: "Read the kernel's connection table, which maps clients to real servers",
	}, func(ctx context.Context, filter *spec.ConnectionFilter) (*output, error) {
		ctx, cancel := context.WithTimeout(ctx, tableReadTimeout)
		defer cancel()

		account := quota.AccountOf(ctx)
		if reading.Acquire(ctx, account, 1) != nil {
			return nil, newProblem(http.StatusServiceUnavailable, "other requests are reading the connection table: try again", nil)
		}
		defer reading.Release(account, 1)

		found, err := conntable.Query(ctx, read(), a.store.Desired(), *filter)
		if err != nil {
			return nil, newProblem(http.StatusUnprocessableEntity, err.Error(), nil)
		}
		return &output{found}, nil
	})
}
