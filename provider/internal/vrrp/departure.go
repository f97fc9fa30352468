package vrrp

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

type instanceChange = rollout.Change[spec.VRRPInstance]

// strands reports whether a former member that keeps its spec would no longer exchange adverts with all members, and so become
// active beside them.
func strands(left spec.VRRPInstance, after map[string]spec.VRRPInstance) bool {
	separated := false
	for _, member := range after {
		if left.Unicasts() && member.UnicastSource == left.UnicastSource {
			return false // the same host under another name, or a new one in its place
		}
		separated = separated || !exchangeAdverts(&left, &member)
	}
	return separated
}

func runsInstance(s *spec.Status, name string) bool {
	_, runs := s.VRRPInstances[name]
	return runs
}

// guardDeparture keeps the steps that delete the instance from dropping its VIPs. With failsOver, a director that is still
// active fails over first.
func guardDeparture(plan rollout.Plan, c instanceChange, failsOver bool) {
	before := func(ctx context.Context, d *cluster.Director) error {
		if !isActive(ctx, c, d) {
			return nil
		}

		if c.Cluster.Verify {
			if err := awaitSuccessor(ctx, c); err != nil {
				return err
			}
		}
		if failsOver {
			failOver(ctx, c, d)
		}
		return nil
	}

	for i := range plan.Steps {
		if plan.Steps[i].Deletes {
			plan.Steps[i].Before = before
		}
	}
}

// awaitSuccessor returns an error if every remaining member stays in fault. A new member may only be waiting for the first
// result of a tracker.
func awaitSuccessor(ctx context.Context, c instanceChange) error {
	var faults []string
	successor := wait.For{
		What:      "VRRP instance " + c.ID.Key + " to leave the fault state",
		Directors: cluster.Names(c.Keep), Limit: electionMargin, Poll: electionPoll,
	}

	err := successor.Until(ctx, func() (bool, error) {
		faults = nil
		states := currentStates(ctx, c, c.Keep)
		for _, name := range slices.Sorted(maps.Keys(states)) {
			if s := states[name]; s.State == spec.InstanceFault {
				faults = append(faults, name+": "+s.Reason)
			}
		}

		// A member that cannot be read may work, so only a known fault of every member counts.
		return len(faults) < len(c.Keep)+len(c.Skipped), nil
	})
	if err != nil {
		return fmt.Errorf("this director keeps VRRP instance %q, because it holds the VIPs and every remaining member is in "+
			"fault (%s): %w. Repair a member and apply again. %s", c.ID.Key, strings.Join(faults, "; "), err, diagnostic.VerifyHint)
	}
	return nil
}

// failOverFirst has an active director that loses the instance fail over, and reports whether there was one.
func failOverFirst(ctx context.Context, c instanceChange) (found bool) {
	for _, d := range c.Drop {
		if isActive(ctx, c, d) {
			failOver(ctx, c, d)
			found = true
		}
	}
	return found
}

// failOver moves the VIPs to a remaining member. Unlike a delete, a failover keeps the VIPs until the successor has announced them.
// If it fails, the delete forces the takeover.
func failOver(ctx context.Context, c instanceChange, d *cluster.Director) {
	isBackup := func(s spec.VRRPInstanceState) bool { return s.State == spec.InstanceBackup }
	remaining := slices.Collect(maps.Values(currentStates(ctx, c, c.Keep)))
	if !slices.ContainsFunc(remaining, isBackup) {
		return
	}

	if _, err := d.Client.Failover(ctx, d.KeyOf(c.ID)); err != nil {
		tflog.Warn(ctx, "failed to hand the VIPs over before the delete: "+err.Error())
	}
}

// byCurrentRole is Change.ByTraffic after a failover, which the shared snapshots do not show.
func byCurrentRole(ctx context.Context, c instanceChange) (idle, active []*cluster.Director) {
	states := currentStates(ctx, c, c.Keep)
	for _, d := range c.Keep {
		if states[d.Name].State == spec.InstanceActive {
			active = append(active, d)
		} else {
			idle = append(idle, d)
		}
	}
	return idle, active
}

func isActive(ctx context.Context, c instanceChange, d *cluster.Director) bool {
	return currentStates(ctx, c, []*cluster.Director{d})[d.Name].State == spec.InstanceActive
}

// currentStates reads the state of the instance on the directors that have it and respond, by name.
func currentStates(ctx context.Context, c instanceChange, directors []*cluster.Director) map[string]spec.VRRPInstanceState {
	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (spec.VRRPInstanceState, error) {
		object, err := d.Client.VRRPInstances().Get(ctx, d.KeyOf(c.ID))
		if err != nil {
			return spec.VRRPInstanceState{}, err
		}
		return object.Status.VRRPInstanceState, nil
	}).Values()
}
