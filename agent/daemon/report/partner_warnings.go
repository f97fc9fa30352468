package report

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (r *Reporter) connectionSyncWarnings() (all spec.Warnings) {
	settings := r.Store.Desired().IPVSSettings
	state := r.Learner.State()
	if settings == nil || settings.ConnectionSync == nil {
		return nil
	}

	v := settings.ConnectionSync
	object := spec.Subject{Name: "connection_sync"}
	blocked := spec.Warning{
		Code: spec.WarningSyncBlocked, Object: object,
		Message: "this director's firewall drops sync messages, so a failover would break open connections",
		Fix:     fmt.Sprintf("allow UDP to %s port %d on %s, in and out", v.Group, v.Port, v.Interface),
	}
	if state.BlockedIn || state.BlockedOut {
		all = append(all, blocked)
	} else if partner := r.Monitor.Silent(); partner != "" {
		blocked.Message = fmt.Sprintf("the sync messages of director %s do not arrive, so a failover would break open connections", partner)
		blocked.Fix = fmt.Sprintf("allow multicast UDP to %s port %d in its firewall and in the network on %s", v.Group, v.Port, v.Interface)
		all = append(all, blocked)
	}

	if state.ConntrackError != nil {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBlocked, Object: spec.Subject{Name: "conntrack"},
			Message: "cannot copy source NAT ports, so a failover would break open connections: " + state.ConntrackError.Error(),
			Fix:     "raise net.netfilter.nf_conntrack_max if the table is full, and check that the module nf_conntrack_netlink can load",
		})
	}

	if state.Behind {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBehind, Object: object,
			Message: "connection sync is behind because connections arrive faster than they are copied, so a failover would break some",
			Fix:     "it catches up when the load drops; if this recurs, give the directors more CPU",
		})
	}

	if state.Overflowed {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncIncomplete, Object: object,
			Message: fmt.Sprintf("there are more than %d open connections or %d UDP flows, so a director that reboots does not learn "+
				"all idle ones", connsync.MaxRecords, connsync.MaxRecords/2),
			Fix: "set preempt = false so that it stays backup",
		})
	}

	return all
}

func (r *Reporter) staleWarnings() (all spec.Warnings) {
	if remembered := r.Monitor.Missed(); remembered != nil {
		own := spec.NewSnapshot(r.Store.Desired(), spec.Status{})
		own.Partners = r.Partners.Told()
		if missed := own.Missed(remembered); missed != nil {
			all = append(all, spec.Warning{
				Code: spec.WarningStale, Fix: serving.FixMissed("this director", missed), Step: serving.StepMissed(missed),
				Message: "this director has missed changes to " + spec.DescribeMissed(missed) + ", so it takes traffic only if the others fail",
			})
		}
	}

	byDirector := map[string][]spec.MissedChange{}
	for _, m := range r.Store.Desired().MissedChanges() {
		byDirector[m.Director] = append(byDirector[m.Director], m)
	}
	for _, name := range slices.Sorted(maps.Keys(byDirector)) {
		step := serving.StepMissed(byDirector[name]).On(name)
		step.Condition = "when it is back"
		all = append(all, spec.Warning{
			Code: spec.WarningPeerStale, Object: spec.Subject{Name: name}, Fix: "when it is back, " + serving.FixMissed(name, byDirector[name]),
			Message: fmt.Sprintf("director %s has missed changes to %s", name, spec.DescribeMissed(byDirector[name])), Step: step,
		})
	}

	return all
}
