package lifecycle

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// restoreMaintenance drains the real servers that a director has just got, if all other directors have them in
// maintenance. A drain is not part of the configuration, so a reinstalled or added director would not know of it.
func (r *clusterResource[Spec, State, M]) restoreMaintenance(ctx context.Context, d *cluster.Director, m M) error {
	if r.kind.Drains == nil {
		return nil
	}

	directors, _ := r.cluster.Find(m.Placement().DirectorNames())
	before := cluster.Snapshots(ctx, directors).Values()
	if before[d.Name] == nil {
		return nil
	}

	var servers []string
	for _, s := range before {
		servers = append(servers, r.kind.serversOf(s, m.Key())...)
	}
	servers = slices.DeleteFunc(servers, func(key string) bool { return !isNewInMaintenance(before, d.Name, key) })
	slices.Sort(servers)

	var errs []error
	for _, key := range slices.Compact(servers) {
		// The server is not found if the write has omitted it.
		if _, err := d.Client.Drain(ctx, key, client.SomeDirectors); !client.IsStatus(err, http.StatusNotFound) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// isNewInMaintenance reports whether a director lacks a real server that is drained on every director that has it.
func isNewInMaintenance(snapshots map[string]*spec.Snapshot, director, key string) (drained bool) {
	service, address, _ := strings.Cut(key, "/")
	for name, s := range snapshots {
		server, has := s.VirtualServers[service].RealServers[address]
		if !has {
			continue
		}
		if name == director || server.Status.Drain == nil {
			return false
		}
		drained = true
	}
	return drained
}
