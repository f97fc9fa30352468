package serving

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Fenced returns the fenced real servers that a director still has, although it has missed their removal or demotion.
func (c Cluster) Fenced(director string) (keys []string) {
	own := c[director]
	for _, other := range c.names() {
		if other == director || c[other] == nil {
			continue
		}
		for _, change := range own.Missed(c[other].RecordsFor(own)) {
			keys = append(keys, fencedBy(change, own, c[other])...)
		}
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

// fencedBy returns the fenced real servers of a stale director that a missed change has removed or demoted on a current one.
func fencedBy(change spec.MissedChange, stale, current *spec.Snapshot) (keys []string) {
	changesServers := change.Kind == spec.KindRealServer || change.Kind == spec.KindRealServerGroup
	deletesService := change.Kind == spec.KindVirtualServer && change.Deleted
	if !changesServers && !deletesService {
		return nil
	}

	name, onlyServer, _ := strings.Cut(change.Key, "/")
	here, there := stale.VirtualServers[name], current.VirtualServers[name]
	for address, server := range here.RealServers {
		affected := onlyServer == "" || onlyServer == address
		if !affected {
			continue
		}
		if !here.Spec.Fences(server.Spec) && !there.Spec.Fences(server.Spec) {
			continue
		}

		// A deleted server has the zero spec, and therefore weight 0.
		before, after := server.Spec, there.RealServers[address].Spec
		removed := before.Weight > 0 && after.Weight == 0
		demoted := !before.Backup && after.Backup
		if removed || demoted {
			keys = append(keys, name+"/"+address)
		}
	}

	return keys
}
