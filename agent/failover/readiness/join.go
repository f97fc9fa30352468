package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file asks the table when a director may take traffic from a working one: by preemption, or by announcing an anycast address.

// preemption returns the decision on an instance that wants to preempt.
func (f facts) preemption(instance string, waited time.Duration) rules.Decision {
	object := spec.KindVRRPInstance.Named(instance)
	q := f.question(rules.Preemption, object, waited)
	_, exists := q.ranking.Own()
	switch {
	case !exists:
		return rules.Decision{Outcome: rules.Wait, Ruling: spec.Ruling{Detail: "the instance is being changed"}}
	case len(q.ranking.Holders()) > 0:
		return f.join(q)
	}

	// The holder may be failing, and waiting longer does not open the firewall.
	if f.connections.BlockedIn && f.lasted(condition{candidate: object}) >= rules.MaxUncertain {
		f.connections = connsync.State{}
	}

	return rules.Decide(f.timed(object, f.caseOf(q, rules.Standing{})))
}

// join decides against each readable holder. This director has to wait for any one of them.
func (f facts) join(q question) rules.Decision {
	var cases []rules.Case
	for _, holder := range q.ranking.Holders() {
		cases = append(cases, f.caseOf(q, holder))
	}

	// A failure of some anycast directors is no outage, so its time counts only while all of them have one.
	someServe := slices.ContainsFunc(cases, func(c rules.Case) bool { return c.Grounds() == "" })

	var all []rules.Decision
	for _, c := range cases {
		if !someServe {
			c = f.timed(q.object, c)
		}
		all = append(all, rules.Decide(c))
	}
	return slices.MinFunc(all, func(a, b rules.Decision) int { return cmp.Compare(a.Outcome, b.Outcome) })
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
	q := f.question(rules.Preemption, spec.KindAnycastAddress.Named(name), waited)
	if len(q.ranking.Holders()) > 0 {
		return obstacleIn(f.join(q))
	}

	someUnreachable := len(f.others.Unreachable()) > 0
	switch {
	case !someUnreachable && len(f.others) > 0:
		// No director announces the address, so there is no traffic to protect.
		return ""
	case waited < rules.MaxUncertain && serving.Unchecked(f.own, serving.ServicesOn(f.own, q.ranking.VIPs)):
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
	judge := cmp.Or(f.judge, f.cluster().NewJudge())
	for _, vip := range r.VIPs {
		gap := judge.Gap(self, vip)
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

	// Derived sync waits briefly, and only for a director that has the connections to give. It may begin long after the
	// preemption, with the apply that a director has missed.
	if c.Derived {
		waited = min(waited, c.Age)
		learning = c.Learning && waited < rules.MaxUncertain
		searchingForPeers = waited < streamSearch && (c.JustLostPeers || c.Alone && f.isOfferedSync())
	}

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
