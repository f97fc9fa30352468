package readiness

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// peerSearch is enough to discover a peer's agent, or to see that the firewall drops its messages.
	peerSearch = connsync.Discovery + 700*time.Millisecond
	// streamSearch is enough to replace a partner's stream that has stalled while the link was down.
	streamSearch = 10 * time.Second
	// self is this director's key in a serving.Cluster. No director has an empty name.
	self = ""
)

// facts are the input of one evaluation.
type facts struct {
	// sinceFilled is the time since the last write of the first apply to this director.
	sinceFilled time.Duration
	connections connsync.State
	own         *spec.Snapshot
	others      serving.Cluster
	// shortfall judges a director. It is built on first use if it is nil.
	shortfall func(director string, vips []netip.Addr) serving.Shortfall
	// judge is nil too, unless it is shared.
	judge *serving.Judge
	// lasted records that a condition is true now, and returns for how long it has been.
	lasted func(condition) time.Duration
	// lagging has only the instances whose lag was measured.
	lagging rules.Lag
	// holdDowns is nil for a decision that they do not delay.
	holdDowns *holdDowns
	// blockingHook is that of Config. It is set only for a preemption.
	blockingHook func(instance string) string
	// resigned has the groups that have already been given up for the present stop of their service.
	resigned map[spec.Subject]bool
	// awaitsTrackers is set only for a resumption, and terms only for a yield.
	awaitsTrackers bool
	terms          terms
}

func (f facts) cluster() serving.Cluster {
	cluster := serving.Cluster{self: f.own}
	maps.Copy(cluster, f.others)
	return cluster
}

// withOwn returns the facts with a newer snapshot of this director.
func (f facts) withOwn(own *spec.Snapshot) facts {
	f.own, f.shortfall, f.judge = own, nil, nil
	return f
}

// rank returns the ranking for one of this director's VRRP instances or anycast addresses.
func (f facts) rank(object spec.Subject) rules.Ranking {
	cluster := f.cluster()
	if f.shortfall == nil {
		f.shortfall = cluster.Shortfalls()
	}
	return rules.Rank(cluster, self, object, f.shortfall)
}

// Sources are where facts come from.
type Sources struct {
	// Self returns this director's snapshot, and Others those of the others, with nil for one that does not respond.
	Self   func(context.Context) *spec.Snapshot
	Others func(context.Context) serving.Cluster
	// OthersUntil is Others, but may return as soon as some responses are enough.
	OthersUntil func(_ context.Context, enough func(serving.Cluster) bool) serving.Cluster
	// Connections returns the state of connection sync.
	Connections func() connsync.State
}

func (s Sources) facts(ctx context.Context) facts {
	queryCtx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	others := s.Others(queryCtx)
	f := facts{others: others, own: s.Self(ctx), connections: s.Connections(), sinceFilled: rules.MaxBusy}
	f.shortfall, f.judge = f.cluster().Shortfalls(), f.cluster().NewJudge()
	return f
}

// untilSuccessors returns sources that stop waiting for directors once all of some objects have a successor by yield_on.
// Otherwise a third director without power would prolong the outage.
func (s Sources) untilSuccessors(objects []spec.Subject) Sources {
	return s.until(func(partial facts) bool { return !slices.ContainsFunc(objects, partial.lacksRescue) })
}

// until returns sources that stop waiting for directors once the responses so far are enough.
func (s Sources) until(enough func(partial facts) bool) Sources {
	s.Others = func(ctx context.Context) serving.Cluster {
		return s.OthersUntil(ctx, func(others serving.Cluster) bool {
			partial := facts{own: s.Self(ctx), others: others, lasted: func(condition) time.Duration { return 0 }}
			return enough(partial)
		})
	}
	return s
}

// silentPartner returns a director that shares a VIP and the multicast group of connection sync with this one, if no agent
// sends hellos on that group.
func (f facts) silentPartner() string {
	own := connectionSyncOf(f.own)
	if !f.connections.Alone || own == nil {
		return ""
	}

	for _, name := range slices.Sorted(maps.Keys(f.others)) {
		s := f.others[name]
		theirs := connectionSyncOf(s)
		if theirs == nil {
			continue
		}

		sameGroup := theirs.Group == own.Group && theirs.Port == own.Port && theirs.SyncID == own.SyncID
		if sameGroup && overlap(vipsOf(s), vipsOf(f.own)) {
			return name
		}
	}

	return ""
}

// isOfferedSync reports whether a director that shares a VIP with this one offers derived sync.
func (f facts) isOfferedSync() bool {
	for _, s := range f.others {
		offers := s != nil && s.DerivedSync != nil && s.DerivedSync.Offered
		if offers && overlap(vipsOf(s), vipsOf(f.own)) {
			return true
		}
	}
	return false
}

// connectionSyncOf returns nil for a director that is unreachable or has no connection sync.
func connectionSyncOf(s *spec.Snapshot) *spec.ConnectionSync {
	if s == nil || s.IPVSSettings == nil {
		return nil
	}
	return s.IPVSSettings.Spec.ConnectionSync
}

func overlap(a, b []netip.Addr) bool {
	return slices.ContainsFunc(a, func(address netip.Addr) bool { return slices.Contains(b, address) })
}

func vipsOf(s *spec.Snapshot) (all []netip.Addr) {
	for _, v := range s.VRRPInstances {
		all = append(all, v.Spec.VIPs()...)
	}
	for _, v := range s.AnycastAddresses {
		all = append(all, v.Spec.Addresses...)
	}
	return all
}
