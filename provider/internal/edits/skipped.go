package edits

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Skips reports the updates that Terraform skips to the directors. The zero value is ready to use.
//
// An apply plans each update again, and skips one that changes nothing. Until the first write, that looks like a plan with
// -refresh=false, which must have no effect. So the reports wait for that write, and precede it.
type Skips struct {
	// mu is held while the waiting reports are sent.
	mu       longlock.Mutex
	applying bool
	waiting  map[*cluster.Director][]spec.SkippedUpdate
}

// Add takes a resource that was planned without a refresh and without a change. It returns the directors' responses, if any.
func (s *Skips) Add(ctx context.Context, origin client.Origin, directors []*cluster.Director, u spec.SkippedUpdate,
) cluster.Outcomes[spec.SkippedUpdatesResponse] {
	if s.postpone(directors, u) {
		return nil
	}

	request := spec.SkippedUpdates{Updates: []spec.SkippedUpdate{u}, Run: origin.Run, Workspace: origin.Workspace, CanWrite: true}
	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (spec.SkippedUpdatesResponse, error) {
		return reportSkips(ctx, d, request)
	})
}

func (s *Skips) postpone(directors []*cluster.Director, u spec.SkippedUpdate) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.applying {
		return false
	}

	if s.waiting == nil {
		s.waiting = map[*cluster.Director][]spec.SkippedUpdate{}
	}
	for _, d := range directors {
		s.waiting[d] = append(s.waiting[d], u)
	}
	return true
}

// BeforeWrite sends the reports that have waited, and returns the errors by director.
func (s *Skips) BeforeWrite(ctx context.Context, origin client.Origin) map[string]error {
	s.mu.Lock()
	defer s.mu.Unlock()

	waiting := s.waiting
	s.applying, s.waiting = true, nil

	return cluster.InParallel(ctx, slices.Collect(maps.Keys(waiting)), func(ctx context.Context, d *cluster.Director) (none struct{}, _ error) {
		for updates := range slices.Chunk(waiting[d], spec.MaxSkippedUpdates) {
			if _, err := reportSkips(ctx, d, spec.SkippedUpdates{Updates: updates, Run: origin.Run, Workspace: origin.Workspace}); err != nil {
				return none, err
			}
		}
		return none, nil
	}).Errs()
}

// reportSkips omits a director on which no plan can make one write wait for another.
func reportSkips(ctx context.Context, d *cluster.Director, request spec.SkippedUpdates) (spec.SkippedUpdatesResponse, error) {
	s, err := d.Snapshot(ctx)
	if err != nil {
		return spec.SkippedUpdatesResponse{}, nil //nolint:nilerr // a write reports the director, or skips it
	}

	mayWait := s.MovesVIPs
	for _, service := range s.VirtualServers {
		mayWait = mayWait || service.EditPlanned
	}
	if !mayWait {
		return spec.SkippedUpdatesResponse{}, nil
	}
	return d.Client.SkipUpdates(ctx, request)
}
