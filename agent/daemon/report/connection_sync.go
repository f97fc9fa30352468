package report

import (
	"cmp"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var syncObject = spec.Subject{Name: "connection_sync"}

func (r *Reporter) connectionSyncWarnings() (all spec.Warnings) {
	settings := r.Store.Desired().IPVSSettings
	state := r.Learner.State()
	if settings == nil || settings.ConnectionSync == nil {
		return nil
	}

	v := settings.ConnectionSync
	blocked := spec.Warning{
		Code: spec.WarningSyncBlocked, Object: syncObject,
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

	return append(all, copyingWarnings(state)...)
}

// copyingWarnings returns the problems that both transports can have.
func copyingWarnings(state connsync.State) (all spec.Warnings) {
	if state.ConntrackError != nil {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBlocked, Object: spec.Subject{Name: "conntrack"},
			Message: "cannot copy conntrack entries, so a failover would break open connections: " + state.ConntrackError.Error(),
			Fix:     "raise net.netfilter.nf_conntrack_max if the table is full, and check that the module nf_conntrack_netlink can load",
		})
	}

	if state.Behind {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncBehind, Object: syncObject,
			Message: "connection sync is behind because connections arrive faster than they are copied, so a failover would break some",
			Fix:     "it catches up when the load drops; if this recurs, give the directors more CPU",
		})
	}

	if state.Overflowed {
		all = append(all, spec.Warning{
			Code: spec.WarningSyncIncomplete, Object: syncObject,
			Message: fmt.Sprintf("there are more than %d open connections or %d UDP flows, so a director that reboots does not learn "+
				"all idle ones", connsync.MaxRecords, connsync.MaxRecords/2),
			Fix: "set preempt = false so that it stays backup",
		})
	}

	return all
}

// derivedSync returns nil if no virtual server needs it.
func (r *Reporter) derivedSync() *spec.DerivedSyncState {
	d := r.Learner.Derived()
	if !d.Needed {
		return nil
	}

	reason := "a recommended virtual server is on a VRRP instance"
	if !d.HasPartners {
		reason = noPartners
	}
	return &spec.DerivedSyncState{Offered: d.Offered, Partners: d.Partners, Reason: cmp.Or(d.Obstacle, reason)}
}

const noPartners = "no other director is known"

// derivedSyncWarnings uses no code that keeps a VIP from moving. Only sync that has worked raises an alarm.
func (r *Reporter) derivedSyncWarnings() (all spec.Warnings) {
	d := r.Learner.Derived()
	if !d.Needed {
		return nil
	}

	switch {
	case d.HasPartners && d.Obstacle != "":
		all = append(all, unsynced("", d.Obstacle, d.Stopped))
	case !d.HasPartners && r.hearsOtherRouters():
		all = append(all, unsynced("", noPartners, false))
	}
	for _, i := range d.Interruptions {
		all = append(all, unsynced(" from director "+i.Partner, i.Reason, i.Worked))
	}

	for _, w := range copyingWarnings(r.Learner.State()) {
		// A full cache is the normal state of a busy name server, and the live records still pass.
		if w.Code == spec.WarningSyncIncomplete {
			w.Code, w.Fix = spec.WarningSyncUnavailable, ""
		} else {
			w.Code = spec.WarningSyncImpaired
		}
		all = append(all, w)
	}
	return all
}

func unsynced(from, reason string, hasWorked bool) spec.Warning {
	code, what := spec.WarningSyncUnavailable, "is not available"
	if hasWorked {
		code, what = spec.WarningSyncImpaired, "has stopped"
	}
	return spec.Warning{
		Code: code, Object: syncObject,
		Message: fmt.Sprintf("connection sync%s %s, so a failover breaks open connections: %s", from, what, reason),
	}
}

// hearsOtherRouters tells a director beside keepalived from a single one, which has no failover.
func (r *Reporter) hearsOtherRouters() bool {
	for _, status := range r.Engine.Status() {
		if status.AdvertsReceived > 0 {
			return true
		}
	}
	return false
}
