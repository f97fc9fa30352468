package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides when a director may take traffic from a working one: by preemption, or by announcing an anycast address.

// preemption returns why an instance may not preempt yet, or "".
// urgent means that the holder is failing, so the move does not wait for a handover.
func (f facts) preemption(instance string, waited time.Duration) (reason string, urgent bool) {
	object := spec.KindVRRPInstance.Named(instance)
	r := f.rank(object)
	own, exists := r.own()
	holders := r.holders()
	switch {
	case !exists:
		return "the instance is being changed", false
	case len(holders) == 0:
		if f.connections.BlockedIn && f.lasted(condition{candidate: object}) >= maxUncertain {
			f.connections = connsync.State{} // the holder may be failing, and waiting does not open the firewall
		}
		return cmp.Or(f.unsynced(waited), f.filling(waited), f.recovering(instance, waited)), false
	case holders[0].bestPriority() >= own.bestPriority(), holders[0].failsUnlike(own.member):
		// In the first case the holder has lost priority, even if its snapshot does not show it yet. A director that has
		// missed a change may only lack the failing tracker.
		return "", own.Outdated == ""
	case f.endsOutage(object, r):
		return "", true
	}
	return cmp.Or(f.unsynced(waited), serving.SyncProblem(f.own), f.compare(r, waited)), false
}

// announcementObstacle returns why an anycast address may not be announced yet, or "". Connections do not depend on sync
// here, because all directors hash them to the same server.
func (f facts) announcementObstacle(name string, waited time.Duration) string {
	object := spec.KindAnycastAddress.Named(name)
	r := f.rank(object)
	switch unknown := len(f.others.Unreachable()) > 0; {
	case len(r.holders()) > 0 && f.endsOutage(object, r):
		return ""
	case len(r.holders()) > 0:
		return f.compare(r, waited)
	case !unknown && len(f.others) > 0:
		return ""
	case waited < maxUncertain && serving.Unchecked(f.own, r.vips):
		return "its first health checks have not finished"
	case unknown:
		return f.filling(waited)
	}
	return ""
}

// endsOutage reports whether this director has been able to serve a service for a while, and no holder has.
func (f facts) endsOutage(object spec.Subject, r ranking) bool {
	own, _ := r.own()
	service, settle := r.rescue(own, r.holders()...)
	return service != "" && f.lasted(condition{object, service}) >= settle
}

// compare returns what a holder has or serves, and this director does not.
func (f facts) compare(r ranking, waited time.Duration) string {
	own, _ := r.own()
	for _, holder := range r.holders() {
		if lack := own.trails(holder); lack.Verdict == serving.No || lack.Verdict == serving.Unknown && waited < maxUncertain {
			return lack.Detail
		}
		if difference := serving.Unsettled(holder.director, f.own, r.vips); difference != "" && waited < maxUncertain {
			return difference
		}
	}
	if f.sinceFilled >= maxBusy {
		return ""
	}
	for _, vip := range r.vips {
		if gap := f.cluster().Gap(self, vip); gap.What != "" && (!gap.Intended || f.sinceFilled < fillPause) {
			return "no apply has added " + gap.What + " here yet"
		}
	}
	return ""
}

// unsynced returns why this director lacks the open connections, or "".
func (f facts) unsynced(waited time.Duration) string {
	c := f.connections
	switch silent := f.silentPeer(); {
	case c.BlockedIn:
		return "this director's firewall drops connection sync, so open connections would break"
	case waited < maxBusy && c.Learning, c.Alone && waited < peerSearch:
		return "this director is learning the open connections"
	case silent != "":
		return fmt.Sprintf("the connection sync of director %s does not arrive, so open connections would break", silent)
	}
	return ""
}

// filling is the rule for a first apply while the holder cannot be read.
func (f facts) filling(waited time.Duration) string {
	if f.sinceFilled < fillPause && waited < maxBusy {
		return "an apply is still adding this director's services"
	}
	return ""
}

// recovering returns a service whose checks have not had the time to pass since the active router's first advert. They fail
// as long as the link is down, and the active router may be serving. It also returns a service that a slow first apply has
// not given a server yet.
func (f facts) recovering(instance string, waited time.Duration) string {
	own := f.own
	vips := own.VRRPInstances[instance].Spec.VIPs()
	for _, name := range slices.Sorted(maps.Keys(own.VirtualServers)) {
		service := own.VirtualServers[name]
		if v := service.Spec; v.FirewallMark == 0 && v.Follow != instance && !slices.Contains(vips, v.Address) {
			continue
		}
		switch can := serving.CanServe(own, name); can.Reason {
		case serving.ChecksFail, serving.ChecksPending, serving.FailOpen, serving.BackupServers, serving.SorryServer:
			if waited < min(recoveryTime(service), maxUncertain) {
				return fmt.Sprintf("virtual server %s: %s", name, can.Detail)
			}
		}
		if len(service.RealServers) == 0 && f.sinceFilled < maxUncertain && waited < maxBusy {
			return "no apply has added a real server to virtual server " + name + " here yet"
		}
	}
	return ""
}
