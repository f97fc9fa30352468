package apply

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file keeps the derived values current. They can change although their own object does not.

// derivedState is a state with its derived values, and the facts from which they follow.
type derivedState struct {
	spec.Desired
	values recommended.Values
	facts  recommended.Facts
}

func derive(stored spec.Desired, facts recommended.Facts) derivedState {
	running, values := recommended.Derive(stored, facts)
	return derivedState{running, values, facts}
}

// Derived returns the derived values of the running state.
func (a *Applier) Derived() recommended.Values { return a.running.Load().values }

// ReviewFacts signals that the facts about the director may have changed. It does not block.
func (a *Applier) ReviewFacts() { goroutine.Wake(a.factsInDoubt) }

func (a *Applier) followFacts(ctx context.Context) {
	a.followConntrack()

	running := a.running.Load()
	if hasRecommended(running.Desired) && !reflect.DeepEqual(running.facts, a.sys.Facts(running.Desired)) {
		_ = a.apply(ctx, dirty{facts: true}, false) // the components log their failures and retry
	}
}

func hasRecommended(d spec.Desired) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(d.VRRPInstances)), func(v spec.VRRPInstance) bool { return v.Recommended }) ||
		slices.ContainsFunc(slices.Collect(maps.Values(d.VirtualServers)), func(v spec.VirtualServer) bool { return v.Recommended })
}

// rederived returns the objects that stay, and whose derived values differ between two states.
func rederived(before, after derivedState) dirty {
	changed := dirty{instances: names{}, services: names{}}

	for name := range after.VRRPInstances {
		if _, existed := before.VRRPInstances[name]; existed && !reflect.DeepEqual(before.values.Instances[name], after.values.Instances[name]) {
			changed.instances[name] = true
		}
	}

	// on_failure also depends on the sysctls, and follow on the instances and the host. Any other value changes only with its
	// virtual server, or when everything is dirty.
	for name, v := range after.VirtualServers {
		if was, existed := before.VirtualServers[name]; existed && (was.OnFailure != v.OnFailure || was.Follow != v.Follow) {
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
	routes := s.Routes(d)
	survey := recommended.SurveyOf(d)
	differs = survey != n.survey

	known := n.interfaces
	if len(changed) == 0 || differs {
		n.interfaces = map[string]bool{}
	} else {
		d = d.Of(changed...)
	}
	n.survey = survey

	for _, sysctl := range recommended.InterfaceSysctls(d, routes, s.Settings.HasForceForwarding()) {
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
