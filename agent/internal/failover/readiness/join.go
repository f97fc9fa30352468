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
// urgent means that the holder is failing, so the move does not wait for the newest connections.
func (f facts) preemption(instance string, waited time.Duration) (reason string, urgent bool) {
	object := spec.KindVRRPInstance.Named(instance)
	r := f.rank(object)
	own, exists := r.own()
	if !exists {
		return "the instance is being changed", false
	}

	// Without the holder's snapshot there is nothing to compare with, so this director judges only itself.
	holders := r.holders()
	if len(holders) == 0 {
		// The holder may be failing, and waiting longer does not open the firewall.
		if f.connections.BlockedIn && f.lasted(condition{candidate: object}) >= maxUncertain {
			f.connections = connsync.State{}
		}
		return cmp.Or(f.unsynced(waited), f.filling(waited), f.recovering(instance, waited)), false
	}

	// Readiness never protects a failing holder. One that normally has the higher priority can be preempted only because
	// it has lost some, even if its snapshot does not show that yet.
	holderLostPriority := holders[0].bestPriority() >= own.bestPriority()
	if holderLostPriority || holders[0].failsUnlike(own.member) {
		// A director that has missed a change may merely lack the failing tracker, so its move is not urgent.
		return "", own.Outdated == ""
	}
	if f.endsOutage(object, r) {
		return "", true
	}

	return cmp.Or(f.unsynced(waited), serving.SyncProblem(f.own), f.compare(r, waited)), false
}

// announcementObstacle returns why an anycast address may not be announced yet, or "". Connections do not depend on sync
// here, because all directors hash them to the same server.
func (f facts) announcementObstacle(name string, waited time.Duration) string {
	object := spec.KindAnycastAddress.Named(name)
	r := f.rank(object)
	if len(r.holders()) > 0 {
		if f.endsOutage(object, r) {
			return ""
		}
		return f.compare(r, waited)
	}

	someUnreachable := len(f.others.Unreachable()) > 0
	switch {
	case !someUnreachable && len(f.others) > 0:
		// No director announces the address, so there is no traffic to protect.
		return ""
	case waited < maxUncertain && serving.Unchecked(f.own, r.vips):
		return "its first health checks have not finished"
	case someUnreachable:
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
	mayWaitForChecks := waited < maxUncertain

	// deficitObstacle judges a failed takeover, which does not count against a failing holder.
	own.FailedTakeover = ""

	for _, holder := range r.holders() {
		lack := own.Trails(holder.Shortfall)
		if lack.Verdict == serving.No {
			return lack.Detail
		}

		// Only a definite shortfall keeps a director waiting without a limit.
		if !mayWaitForChecks {
			continue
		}
		if lack.Verdict == serving.Unknown {
			return lack.Detail
		}
		if difference := serving.Unsettled(holder.director, f.own, r.vips); difference != "" {
			return difference
		}
	}

	return f.incomplete(r)
}

// incomplete returns what a holder has, and the first apply to this director has not added yet. Nothing records what a
// reinstalled director lacks, so it compares itself with the holders for a while after its last write.
func (f facts) incomplete(r ranking) string {
	if f.sinceFilled >= maxBusy {
		return ""
	}

	// A difference that may be intended counts only while the apply is still writing.
	stillWriting := f.sinceFilled < fillPause
	for _, vip := range r.vips {
		gap := f.cluster().Gap(self, vip)
		counts := stillWriting || !gap.Intended
		if gap.What != "" && counts {
			return "no apply has added " + gap.What + " here yet"
		}
	}

	return ""
}

// unsynced returns why this director lacks the open connections, or "".
func (f facts) unsynced(waited time.Duration) string {
	c := f.connections
	learning := c.Learning && waited < maxBusy
	searchingForPeers := c.Alone && waited < peerSearch

	switch silent := f.silentPartner(); {
	case c.BlockedIn:
		return "this director's firewall drops connection sync, so open connections would break"
	case learning, searchingForPeers:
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
		v := service.Spec
		mayUseInstance := v.FirewallMark != 0 || v.Follow == instance || slices.Contains(vips, v.Address)
		if !mayUseInstance {
			continue
		}

		switch can := serving.CanServe(own, name); can.Reason {
		case serving.ChecksFail, serving.ChecksPending, serving.FailOpen, serving.BackupServers, serving.SorryServer:
			if waited < min(recoveryTime(service), maxUncertain) {
				return fmt.Sprintf("virtual server %s: %s", name, can.Detail)
			}
		}

		applyMayContinue := f.sinceFilled < maxUncertain && waited < maxBusy
		if len(service.RealServers) == 0 && applyMayContinue {
			return "no apply has added a real server to virtual server " + name + " here yet"
		}
	}

	return ""
}
