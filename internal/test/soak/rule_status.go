package soak

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// statusIsWanted checks that the API reports a healthy site as healthy.
func statusIsWanted() rule {
	return rule{
		name: "status", description: "the API says that all is well: roles, services, servers, and no drift",
		settles: func(ctx context.Context, s *site) string {
			for _, name := range directors() {
				snapshot, err := s.directors[name].snapshot(ctx)
				if err != nil {
					return err.Error()
				}
				if wrong := statusProblem(name, snapshot); wrong != "" {
					return name + ": " + wrong
				}
			}
			return ""
		},
	}
}

func statusProblem(name string, snapshot spec.Snapshot) string {
	for _, r := range virtualRouters() {
		want := spec.InstanceBackup
		if r.preferred() == name {
			want = spec.InstanceActive
		}
		if state := snapshot.VRRPInstances[r.name].Status; state.State != want || state.Reason != "" {
			return fmt.Sprintf("instance %s is %s (%s), want %s", r.name, state.State, state.Reason, want)
		}
		service := snapshot.VirtualServers[r.name]
		if service.Status.State != spec.ServiceUp {
			return fmt.Sprintf("virtual server %s is %s: %s", r.name, service.Status.State, service.Status.Reason)
		}
		for address, server := range service.RealServers {
			if !server.Status.Healthy {
				return fmt.Sprintf("real server %s is not healthy: %s", address, server.Status.Reason)
			}
		}
	}
	for _, d := range snapshot.Drift {
		if d.Repaired.IsZero() {
			return fmt.Sprintf("drift: %+v", d)
		}
	}
	return ""
}

// snapshot reads what the director has.
func (d *node) snapshot(ctx context.Context) (snapshot spec.Snapshot, err error) {
	status, response, err := d.Call(ctx, http.MethodGet, "/v1/snapshot", "")
	if err != nil {
		return snapshot, err
	}
	if status != http.StatusOK {
		return snapshot, fmt.Errorf("the snapshot of %s was answered %d: %s", d.Host.Name(), status, response)
	}
	return snapshot, spec.DecodeAnswer(strings.NewReader(response), &snapshot)
}
