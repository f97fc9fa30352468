package readiness

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// successorWait is how long a planned failover waits for a director that is still getting ready.
const successorWait = 15 * time.Second

// AwaitSuccessor returns why a planned failover of an instance would cost traffic, or "". It judges only the directors
// that it can read. The cause is Failover or Shutdown.
func (g *Gate) AwaitSuccessor(ctx context.Context, instance string, cause rules.Cause) string {
	f := g.awaitReadyBackup(ctx, instance)
	reason, _ := f.withoutSuccessor(instance)
	if _, exists := f.own.VRRPInstances[instance]; !exists {
		return reason
	}

	// A shutdown settles for less only if no backup is fully ready.
	c := f.request(instance, rules.Failover)
	if reason != "" && cause == rules.Shutdown {
		c = f.request(instance, rules.Shutdown)
	}

	if reason != "" && !c.isDue() {
		return reason
	}
	g.successors.note(instance, c)
	return ""
}

// awaitReadyBackup returns the facts once a failover may proceed, or once waiting longer does not help.
func (g *Gate) awaitReadyBackup(ctx context.Context, instance string) facts {
	deadline := time.Now().Add(successorWait)
	var writes backlog
	for {
		f := g.facts(ctx)
		f.lagging = rules.Lag{instance: writes.lagging(ctx, f, instance, g.Scripts)}

		_, mayPass := f.withoutSuccessor(instance)
		if !mayPass || time.Now().After(deadline) || !goroutine.Sleep(ctx, minPoll) {
			return f
		}
	}
}

// request returns the decision on a move that the holder of an instance has been asked for.
func (f facts) request(instance string, cause rules.Cause) choice {
	q := f.question(cause, spec.KindVRRPInstance.Named(instance), 0)
	backups := slices.DeleteFunc(q.ranking.Candidates(), isNoBackup)

	return choose(backups, func(s rules.Standing) rules.Decision { return rules.Decide(f.caseOf(q, s)) })
}

// withoutSuccessor returns why no director can take an instance over without loss, and whether waiting may help.
func (f facts) withoutSuccessor(instance string) (reason string, mayPass bool) {
	if f.own.VRRPInstances[instance].Status.State != spec.InstanceActive {
		return "", false
	}

	// An unreachable director may be down, so it does not make up for a backup that is not ready. Without any known backup,
	// the election shows whether a router takes over.
	c := f.request(instance, rules.Failover)
	switch {
	case c.Outcome == rules.Move:
		return "", false
	case c.Rule == "", c.Rule == spec.RuleUnsynced && c.Outcome == rules.Wait:
		return f.unsyncedPeers(), f.unsyncedPeers() != ""
	case c.Rule == spec.RuleFailedTakeover:
		c.Detail += "; " + spec.FixFailedTakeover(instance)
	}
	return "director " + c.successor.Name + ": " + c.Detail, c.Outcome == rules.Wait
}

// unsyncedPeers returns why the other directors may lack the open connections, or "".
func (f facts) unsyncedPeers() string {
	switch silent := f.silentPartner(); {
	case f.connections.PeersBehind:
		return "no other director has learned the open connections"
	case silent != "":
		return "no sync messages arrive from director " + silent + ", so it may lack the open connections"
	}
	return ""
}

// WithdrawalObstacle returns why no other director would serve an anycast address as well as this one, or "". state is what
// this director did before it began to leave.
func (g *Gate) WithdrawalObstacle(ctx context.Context, address string, state spec.AnycastState) string {
	f := g.facts(ctx)
	r := f.rank(spec.KindAnycastAddress.Named(address))

	var reasons []string
	for _, name := range slices.Sorted(maps.Keys(f.others)) {
		if f.others[name] == nil {
			reasons = append(reasons, name+" cannot be queried: see lvs-agent status --cluster")
			continue
		}

		reason := withdrawalObstacle(r, name, state)
		if reason == "" {
			return ""
		}
		reasons = append(reasons, name+reason)
	}

	return cmp.Or(strings.Join(reasons, "; "), "no other director is known here: run terraform apply, or set partners in agent.hcl")
}

// withdrawalObstacle completes a sentence that begins with a partner's name, or returns "" if that partner can take over.
func withdrawalObstacle(r rules.Ranking, partner string, ownState spec.AnycastState) string {
	found := r.Others(func(s rules.Standing) bool { return s.Name == partner })
	if len(found) == 0 {
		return " does not have it"
	}
	successor := found[0]

	for _, vip := range r.VIPs {
		theirs, has := anycastState(successor.Director, vip)
		announcesLess := ownState.Serves() && theirs.State != spec.AnycastAdvertised && theirs.State != ownState

		switch {
		case !has:
			return " does not have " + vip.String()
		case theirs.Failover && theirs.State.Serves():
			return " is failing over at the same time"
		case theirs.Failover, announcesLess:
			return fmt.Sprintf(": %s, %s", theirs.State, theirs.Reason)
		}
	}

	// A director without traffic has none to lose.
	if !ownState.Serves() {
		return ""
	}

	// Only the services count here. A missed change does not block a withdrawal.
	successor.Outdated = ""
	own, _ := r.Own()
	if lack := successor.Trails(own.Shortfall); lack.Verdict != "" {
		return ": " + lack.Detail
	}
	return ""
}

func anycastState(s *spec.Snapshot, vip netip.Addr) (_ spec.AnycastAddressState, has bool) {
	for _, a := range s.AnycastAddresses {
		if slices.Contains(a.Spec.Addresses, vip) {
			return a.Status, true
		}
	}
	return spec.AnycastAddressState{}, false
}
