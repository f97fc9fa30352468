package readiness

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
)

// formerMemberships returns the unicast instances whose active director does not send its adverts here. That happens to a host
// that was removed from the cluster while it was down: no director remembers a missed change for it.
func (f facts) formerMemberships() (instances []string) {
	for name, own := range f.own.VRRPInstances {
		omitsThisDirector := func(holder rules.Member) bool {
			return !slices.Contains(holder.Spec.UnicastPeers, own.Spec.UnicastSource)
		}
		if own.Spec.Unicasts() && slices.ContainsFunc(f.activeElsewhere(name), omitsThisDirector) {
			instances = append(instances, name)
		}
	}
	return instances
}
