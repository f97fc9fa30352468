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
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// successorWait is how long a planned failover waits for a director that is still getting ready.
const successorWait = 15 * time.Second

// AwaitSuccessor returns why a planned failover of an instance would cost traffic, or "". Missing information does not
// block a failover.
func (g *Gate) AwaitSuccessor(ctx context.Context, instance string) string {
	for deadline := time.Now().Add(successorWait); ; {
		reason, mayPass := g.facts(ctx).withoutSuccessor(instance)
		if !mayPass || time.Now().After(deadline) || !goroutine.Sleep(ctx, minPoll) {
			return reason
		}
	}
}

// withoutSuccessor returns why no director can take an instance over without loss, and whether waiting may help.
func (f facts) withoutSuccessor(instance string) (reason string, mayPass bool) {
	r := f.rank(spec.KindVRRPInstance.Named(instance))
	own, _ := r.own()
	backups := r.others(func(s standing) bool { return s.Status.State == spec.InstanceBackup })
	isBetter := func(s standing) bool {
		rescued, _ := r.rescue(s, own)
		return rescued != "" || own.failsUnlike(s.member) && serving.Lost(f.own, s.director, r.vips) == ""
	}
	switch {
	case !own.holds, slices.ContainsFunc(backups, isBetter):
		return "", false
	case f.unsyncedPeers() != "":
		return f.unsyncedPeers(), true
	case len(f.others.Unreachable()) > 0:
		return "", false
	}
	for _, s := range backups { // without any, the election shows that no router takes over
		obstacle := r.obstacleTo(s)
		switch obstacle.Director = s.name; {
		case obstacle.Verdict == "":
			return "", false
		case reason == "" || obstacle.Verdict == serving.Unknown:
			reason, mayPass = obstacle.String(), obstacle.Verdict == serving.Unknown
		}
	}
	return reason, mayPass
}

// unsyncedPeers returns why the other directors may lack the open connections, or "".
func (f facts) unsyncedPeers() string {
	switch silent := f.silentPeer(); {
	case f.connections.PeersBehind:
		return "no other director has learned the open connections"
	case silent != "":
		return "no sync messages arrive from director " + silent + ", so it may lack the open connections"
	}
	return ""
}

// obstacleTo returns why another director cannot take this one's traffic without loss, or the zero value.
func (r ranking) obstacleTo(successor standing) serving.Answer {
	own, _ := r.own()
	lack := successor.trails(own)
	switch problem := serving.SyncProblem(successor.director); {
	case lack.Verdict != "":
		return lack
	case problem != "":
		return serving.Answer{Verdict: serving.No, Detail: problem}
	case serving.Unchecked(successor.director, r.vips):
		return serving.Answer{Verdict: serving.Unknown, Detail: "its first health checks have not finished"}
	case successor.Status.Reason != "":
		return serving.Answer{Verdict: serving.Unknown, Detail: successor.Status.Reason}
	}
	return serving.Answer{}
}

// WithdrawalObstacle returns why no other director would serve an anycast address as well as this one, or "". state is what
// this director did before it began to leave.
func (g *Gate) WithdrawalObstacle(ctx context.Context, address string, state spec.AnycastState) string {
	f := g.facts(ctx)
	r := f.rank(spec.KindAnycastAddress.Named(address))
	own, _ := r.own()
	var reasons []string
	for _, name := range slices.Sorted(maps.Keys(f.others)) {
		if f.others[name] == nil {
			reasons = append(reasons, name+" cannot be queried: see lvs-agent status --cluster")
		} else if reason := withdrawalObstacle(r.others(func(s standing) bool { return s.name == name }), own, r.vips, state); reason != "" {
			reasons = append(reasons, name+reason)
		} else {
			return ""
		}
	}
	return cmp.Or(strings.Join(reasons, "; "), "no other director is known here: run terraform apply, or set partners in agent.hcl")
}

// withdrawalObstacle completes a sentence about one other director, which is in the list if it has the address.
func withdrawalObstacle(found []standing, own standing, vips []netip.Addr, state spec.AnycastState) string {
	if len(found) == 0 {
		return " does not have it"
	}
	for _, vip := range vips {
		switch is, has := anycastState(found[0].director, vip); {
		case !has:
			return " does not have " + vip.String()
		case is.Failover && is.State.Serves():
			return " is failing over at the same time"
		case is.Failover || is.State != spec.AnycastAdvertised && is.State != state && state.Serves():
			return fmt.Sprintf(": %s, %s", is.State, is.Reason)
		}
	}
	if found[0].Outdated = ""; state.Serves() && found[0].trails(own).Verdict != "" {
		return ": " + found[0].trails(own).Detail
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
