package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file asks the table when a director may take traffic from a working one: by preemption, or by announcing an anycast address.

// preemption returns the decision on an instance that wants to preempt.
func (f facts) preemption(instance string, waited time.Duration) rules.Decision {
	object := spec.KindVRRPInstance.Named(instance)
	r := f.rank(object)
	own, exists := r.Own()
	switch {
	case !exists:
		return rules.Decision{Outcome: rules.Wait, Ruling: spec.Ruling{Detail: "the instance is being changed"}}
	case len(r.Holders()) > 0:
		return f.join(object, r, waited)
	}

	// The holder may be failing, and waiting longer does not open the firewall.
	if f.connections.BlockedIn && f.lasted(condition{candidate: object}) >= rules.MaxUncertain {
		f.connections = connsync.State{}
	}

	c := f.joining(object, own, waited)
	c.Incomplete = cmp.Or(f.filling(waited), f.recovering(instance, waited))
	return rules.Decide(f.timed(object, c))
}

// join decides against each readable holder. This director has to wait for any one of them.
func (f facts) join(object spec.Subject, r rules.Ranking, waited time.Duration) rules.Decision {
	own, _ := r.Own()
	c := f.joining(object, own, waited)
	c.Incomplete = f.incomplete(r)
	if object.Kind == spec.KindVRRPInstance {
		c.Lagging = f.lagging[object.Name][self]
	}

	// A failure of some anycast directors is no outage, so its time counts only while all of them have one.
	someServe := slices.ContainsFunc(r.Holders(), func(holder rules.Standing) bool {
		return rules.Case{Cause: c.Cause, Holder: holder, Candidate: own}.Grounds() == ""
	})

	var all []rules.Decision
	for _, c.Holder = range r.Holders() {
		if !someServe {
			c = f.timed(object, c)
		}
		all = append(all, rules.Decide(c))
	}
	return slices.MinFunc(all, func(a, b rules.Decision) int { return cmp.Compare(a.Outcome, b.Outcome) })
}

func (f facts) joining(object spec.Subject, own rules.Standing, waited time.Duration) rules.Case {
	_, holdDown := f.holdDowns.ends(groupOf(f.own, object))
	return rules.Case{Cause: rules.Preemption, Candidate: own, Waited: waited, HoldDown: holdDown, Unsynced: f.unsynced(waited)}
}

// obstacleIn returns why a decision is no move, or "".
func obstacleIn(d rules.Decision) string {
	if d.Outcome == rules.Move {
		return ""
	}
	return cmp.Or(d.Detail, string(d.Rule))
}

// announcementObstacle returns why an anycast address may not be announced yet, or "".
func (f facts) announcementObstacle(name string, waited time.Duration) string {
	object := spec.KindAnycastAddress.Named(name)
	r := f.rank(object)
	if len(r.Holders()) > 0 {
		return obstacleIn(f.join(object, r, waited))
	}

	someUnreachable := len(f.others.Unreachable()) > 0
	switch {
	case !someUnreachable && len(f.others) > 0:
		// No director announces the address, so there is no traffic to protect.
		return ""
	case waited < rules.MaxUncertain && serving.Unchecked(f.own, r.VIPs):
		return "its first health checks have not finished"
	case someUnreachable:
		return f.filling(waited)
	}
	return ""
}

// incomplete returns what a holder has, and the first apply to this director has not added yet. Nothing records what a
// reinstalled director lacks, so it compares itself with the holders for a while after its last write.
func (f facts) incomplete(r rules.Ranking) string {
	if f.sinceFilled >= rules.MaxBusy {
		return ""
	}

	// A difference that may be intended counts only while the apply is still writing.
	stillWriting := f.sinceFilled < rules.FillPause
	for _, vip := range r.VIPs {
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
	learning := c.Learning && waited < rules.MaxBusy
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
	if f.sinceFilled < rules.FillPause && waited < rules.MaxBusy {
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
			if waited < min(rules.RecoveryTime(service), rules.MaxUncertain) {
				return fmt.Sprintf("virtual server %s: %s", name, can.Detail)
			}
		}

		applyMayContinue := f.sinceFilled < rules.MaxUncertain && waited < rules.MaxBusy
		if len(service.RealServers) == 0 && applyMayContinue {
			return "no apply has added a real server to virtual server " + name + " here yet"
		}
	}

	return ""
}
