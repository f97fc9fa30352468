package peers

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A command reads directors with the same requests as a Reader, but without a cache, and with the operator's credential and timeout.

// ReadCluster reads the status of some directors, and judges their services. It fails only if none responds.
func ReadCluster(ctx context.Context, directors []*client.Client) (*spec.Cluster, error) {
	all, err := readOnce(ctx, directors, requestStatus)

	cluster := &spec.Cluster{Directors: all, Serving: rules.Report(all)}
	if len(cluster.Reachable()) == 0 {
		return nil, err
	}

	if mayBeMoving(*cluster) || mayHaveLeft(cluster.Serving) {
		cluster.Directors = readAgain(ctx, all, func(i int) spec.ClusterDirector {
			one, _ := readOnce(ctx, directors[i:i+1], requestStatus) // after an error, the entry has no snapshot
			return one[0]
		})
		cluster.Serving = rules.Report(cluster.Directors)
	}
	return new(withRevocations(ctx, *cluster, func(i int) (Director, error) { return directors[i], nil })), nil
}

// ReadSnapshots returns one entry for each director, in order. The error names those whose entry has no snapshot.
func ReadSnapshots(ctx context.Context, directors []*client.Client) ([]spec.ClusterDirector, error) {
	return readOnce(ctx, directors)
}

// readOnce sends each director some requests, and then reads its snapshot. A dead director does not delay the others.
func readOnce(ctx context.Context, directors []*client.Client, first ...request) ([]spec.ClusterDirector, error) {
	all := make([]spec.ClusterDirector, len(directors))
	errs := make([]error, len(directors))

	var reading sync.WaitGroup
	for i, c := range directors {
		_, address, _ := strings.Cut(c.Endpoint(), "://")
		m := &member{name: address, endpoint: c.Endpoint(), open: func() (Director, error) { return c, nil }}
		requests := append(slices.Clone(first), m.snapshotRequest(Current))

		reading.Go(func() {
			all[i], errs[i] = m.query(ctx, requests...)
			if errs[i] != nil {
				all[i].Error, all[i].ErrorCode = reasonForOperator(errs[i]), contactFailure(errs[i])
			}
		})
	}
	reading.Wait()

	return all, errors.Join(errs...)
}

// reasonForOperator is reason without its advice on the agent's certificate, which is not the credential of a command.
func reasonForOperator(err error) string {
	if client.IsUnreachable(err) {
		return reason(err)
	}
	return err.Error()
}
