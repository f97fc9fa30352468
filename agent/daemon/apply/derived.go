package apply

import (
	"context"
	"reflect"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file keeps the derived values current. They can change although their own object does not.

// derive returns the running form of a state, and the objects that stay and get other derived values. The caller holds passing.
func (a *Applier) derive(s step, withheld []string) (recommended.Derivation, dirty) {
	before := a.running.Load()
	staged := without(staging.Effective(s.state), withheld)

	// A stage replaces objects that no commit names, and so does its end.
	changes := recommended.Changes{Services: s.sinceLast.services.list(), Instances: len(s.sinceLast.instances) > 0 || s.sinceLast.facts}
	changes.Other = s.all || s.sinceLast.all || len(staged.Stages)+len(before.Stages) > 0

	after, rederived := a.deriver.Update(staged, a.sys.Facts(staged), changes)
	return after, differences(before.Derivation, after, rederived)
}

// Derived returns the derived values of the running state.
func (a *Applier) Derived() recommended.Values { return a.running.Load().Values }

// Survey returns what the running virtual servers need from the sysctls.
func (a *Applier) Survey() recommended.Survey { return a.running.Load().Survey }

// ReviewFacts signals that the facts about the director may have changed. It does not block.
func (a *Applier) ReviewFacts() { goroutine.Wake(a.factsInDoubt) }

func (a *Applier) followFacts(ctx context.Context) {
	a.followConntrack()

	running := a.running.Load()
	if hasRecommended(running.Desired) && !reflect.DeepEqual(running.Facts, a.sys.Facts(running.Desired)) {
		_ = a.apply(ctx, dirty{facts: true}, false) // the components log their failures and retry
	}
}

func hasRecommended(d spec.Desired) bool {
	for _, v := range d.VRRPInstances {
		if v.Recommended {
			return true
		}
	}
	for _, v := range d.VirtualServers {
		if v.Recommended {
			return true
		}
	}
	return false
}

func differences(before, after recommended.Derivation, candidates recommended.Rederived) dirty {
	changed := dirty{instances: names{}, services: names{}}

	for _, name := range candidates.Instances {
		if _, existed := before.VRRPInstances[name]; existed && !reflect.DeepEqual(before.Values.Instances[name], after.Values.Instances[name]) {
			changed.instances[name] = true
		}
	}

	// on_failure also depends on the sysctls, and follow on the instances and the host. Any other value changes only with its
	// virtual server, or when everything is dirty.
	for _, name := range candidates.Services {
		was, existed := before.VirtualServers[name]
		is, exists := after.VirtualServers[name]
		if existed && exists && (was.OnFailure != is.OnFailure || was.Follow != is.Follow) {
			changed.services[name] = true
		}
	}
	return changed
}

// sysctlNeeds is what recommended virtual servers were last known to need.
type sysctlNeeds struct {
	survey recommended.Survey
	// interfaces has the names of the interfaces' sysctls. Only a full pass forgets any.
	interfaces map[string]bool
}

// update takes in some virtual servers or, without names, all. It reports whether the sysctls have to change.
func (n *sysctlNeeds) update(s *system.System, d spec.Desired, changed []string) (differs bool) {
	survey := s.Survey()
	differs = survey != n.survey

	known := n.interfaces
	if len(changed) == 0 || differs {
		n.interfaces = map[string]bool{}
	} else {
		d = d.Of(changed...)
	}
	n.survey = survey

	for _, sysctl := range recommended.InterfaceSysctls(d, s.Host, s.Settings.HasForceForwarding()) {
		differs = differs || !known[sysctl.Name]
		n.interfaces[sysctl.Name] = true
	}
	return differs
}

// syncSysctls applies the sysctls before the servers that need them get clients.
func (a *Applier) syncSysctls() {
	ctx, cancel := context.WithTimeout(context.Background(), system.FollowTimeout)
	defer cancel()
	a.sys.Settings.SyncFollowers(ctx)
}

// noteSharing wakes the settings when a pass of the balancer has shown whether other programs use IPVS.
func (a *Applier) noteSharing() {
	if shares := a.sys.Balancer.MayShareTable(); a.sharesTable.Swap(shares) != shares {
		a.sys.Wake(system.SysctlNeedChanged)
	}
}
