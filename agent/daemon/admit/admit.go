// Package admit decides whether this director accepts a write: it validates the object against the host, and runs its trial.
// It also finds the warnings about a write that depend on the host.
package admit

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Admitter decides about writes.
type Admitter struct {
	*system.System

	// requested is the last request for the IPVS settings, or nil.
	requested atomic.Pointer[settingsRequest]
	// slowProbes counts the recent probes of first servers that had to wait.
	slowProbes atomic.Int32
}

// NewVerifier returns the verifier for System.Verifier. flush returns when all commits are applied.
func (a *Admitter) NewVerifier(flush func(context.Context)) *trial.Verifier {
	return &trial.Verifier{
		Store:             flushingStore{a.Store, flush},
		Checks:            a.Checker,
		Services:          services{a.Balancer, a.Host},
		Instances:         a.Engine,
		Links:             a.Host.Links,
		AddressConflict:   a.Host.AddressConflict,
		IsLocal:           a.Host.IsLocal,
		Forwarding:        a.forwarding,
		DerivesForwarding: a.DerivesForwarding,
		ForwardsResponses: a.forwardsResponses,
		Dropped:           a.dropped,
		Log:               a.Log,
		Unforwardable: func(ctx context.Context, d spec.Desired) error {
			return a.Host.Unforwardable(ctx, d, a.Rules.OwnsConntrack())
		},
		UnforwardableForClients: func(ctx context.Context, d spec.Desired) error {
			directors := slices.Collect(maps.Keys(a.DirectorAddresses()))
			return a.Host.Unforwardable(ctx, d, a.Rules.OwnsConntrack(), directors...)
		},
	}
}

// services omits the connections that were reset, which get no more packets. A witness leaves some on an idle service.
type services struct {
	*balance.Balancer
	host *host.Host
}

// resetSample is how many entries of the connection table are searched for them.
const resetSample = 3000

func (s services) Connections(ctx context.Context, name string) (map[netip.AddrPort]uint64, error) {
	counts, err := s.Balancer.Connections(ctx, name)
	status, _ := s.ServiceStatus(name)
	if err != nil || s.host.Connections == nil {
		return counts, err
	}

	endpoint := netip.AddrPortFrom(status.Identity.Address, uint16(status.Identity.Port))
	read := 0
	for e := range s.host.Connections() {
		read++
		if read > resetSample {
			break
		}

		if e.State == "CLOSE" && e.Virtual == endpoint && counts[e.Server] > 0 {
			counts[e.Server]--
		}
	}
	return counts, nil
}

// flushingStore waits until an update is applied, because a response may report the end of a stage.
type flushingStore struct {
	*store.Store
	flush func(context.Context)
}

func (s flushingStore) Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	defer s.flush(context.Background())
	return s.Store.Update(decide)
}

// Admit decides about a write before it is stored: first for the services that it affects, then for BGP.
func (a *Admitter) Admit(ctx context.Context, w trial.Write) (trial.Admission, error) {
	if err := a.checkKeepalived(w); err != nil {
		return trial.Admission{}, err
	}

	if err := a.checkIPv6NAT(w); err != nil {
		return trial.Admission{}, err
	}

	a.prepareVIPMove(ctx, w)

	admission, err := a.Verifier.Admit(ctx, w)
	if err != nil {
		return admission, err
	}

	a.noteSettings(w)
	a.announcePriority(ctx, w)
	if !w.Verify {
		return admission, nil
	}

	switch w.Kind {
	case spec.KindAnycastAddress:
		return a.admitAnycast(ctx, w, admission)
	case spec.KindBGPPeer:
		return a.admitPeer(ctx, w, admission)
	}
	return admission, nil
}

// checkKeepalived compares a write with the keepalived that may run on this host.
func (a *Admitter) checkKeepalived(w trial.Write) error {
	switch {
	case w.Deletes:
		return nil
	case !w.DryRun:
		unchecked, err := a.Host.Keepalived.Admit(w.Kind.Named(w.Key), a.Store.Desired(), w.Preview)
		for _, warning := range unchecked {
			a.Log.Warn(warning.String(), "code", string(warning.Code))
		}
		return err
	case w.Kind == spec.KindVRRPInstance && w.MayCompareSecrets:
		return a.Host.Keepalived.CheckPassword(w.Key, a.Store.Desired(), w.Preview)
	}
	return nil
}

// admitAnycast adds the trial of an anycast address to its admission. A delete is an explicit request, and has none.
func (a *Admitter) admitAnycast(ctx context.Context, w trial.Write, admission trial.Admission) (trial.Admission, error) {
	if w.Deletes {
		return admission, nil
	}

	return admission.And(a.Store.Desired(), w, func(_, after spec.Desired) (func(), error) {
		return nil, a.tryAnycast(ctx, w, after)
	})
}

// admitPeer adds the trial of a BGP peer to its admission. A deleted peer may be half of a replacement, unless it only
// leaves this director.
func (a *Admitter) admitPeer(ctx context.Context, w trial.Write, admission trial.Admission) (trial.Admission, error) {
	leavesDirector := w.Deletes && w.Cascade
	if w.DryRun || leavesDirector {
		return admission, nil
	}

	return admission.And(a.Store.Desired(), w, func(_, after spec.Desired) (func(), error) {
		if w.Deletes {
			return a.Announcer.ExpectReplacement(w.Key), nil
		}
		return a.Announcer.TryPeer(ctx, w.Key, after.BGPPeers[w.Key])
	})
}

func (a *Admitter) tryAnycast(ctx context.Context, w trial.Write, after spec.Desired) error {
	candidate := after.AnycastAddresses[w.Key]
	if w.TrackersMayFail {
		candidate.TrackScripts = nil
	}

	if w.DryRun {
		return a.Announcer.TryScripts(ctx, w.Key, candidate.TrackScripts)
	}
	return a.Announcer.TryAddress(ctx, w.Key, candidate)
}

func (a *Admitter) forwarding(family spec.Family, v *spec.IPVSSettings) (now, then bool) {
	if !a.Host.Forwards {
		return true, true
	}
	return a.Settings.Forwarding(family, v)
}

func (a *Admitter) forwardsResponses(d spec.Desired, service string) bool {
	forwardingFrom := a.ForwardingFrom(d)
	isDropped := func(server netip.Addr) bool { return forwardingFrom(server) != system.ForwardingOn }
	return !slices.ContainsFunc(recommended.NATServers(d, service), isDropped)
}

// dropped returns why the firewall would let no connection of a virtual server work, or "".
func (a *Admitter) dropped(d spec.Desired, service string) string {
	director, filtered := a.FirewallNeeds(a.Running())
	if !filtered {
		return ""
	}

	v := d.VirtualServers[service]
	if v.SourceNAT != nil || !director.Tracks && a.willDeriveConntrack(d) {
		director.Tracks = true
		director.Translates = true
	}

	drop := a.Firewall.Check(director, flows.Service{Name: service, Spec: v, Servers: d.RealServers[service]})
	if drop.Total {
		return drop.Reason
	}
	return ""
}

func (a *Admitter) willDeriveConntrack(d spec.Desired) bool {
	isConfigured := d.IPVSSettings != nil && d.IPVSSettings.Sysctls != nil && d.IPVSSettings.Sysctls.Conntrack != nil
	needs, obstacle := a.FirewallNeedsConntrack(d)
	return needs && obstacle == "" && !isConfigured
}

// prepareVIPMove delays a write that moves a VIP without the readiness gate, until the directors share their newest connections.
// They keep sharing them until a new instance can have won its election.
func (a *Admitter) prepareVIPMove(ctx context.Context, w trial.Write) {
	if w.DryRun || w.Kind != spec.KindVRRPInstance {
		return
	}

	before := a.Store.Desired().VRRPInstances[w.Key]
	givesVIPs := a.stepsDown(w, before) && a.Engine.States()[w.Key] == spec.InstanceActive
	takesVIP := slices.ContainsFunc(w.SharedVIPs, func(vip netip.Addr) bool {
		return !slices.Contains(before.VIPs(), vip) && !a.Host.IsLocal(vip)
	})

	if givesVIPs || takesVIP {
		time.AfterFunc(vipMoveWindow, a.Learner.AwaitMove(ctx))
	}
}

// announcePriority keeps the backups from mistaking a write that lowers the holder's priority for a failure.
func (a *Admitter) announcePriority(ctx context.Context, w trial.Write) {
	if w.DryRun || w.Deletes || w.Kind != spec.KindVRRPInstance {
		return
	}

	after, err := w.Preview(a.Store.Desired())
	if err != nil {
		return
	}

	if priority, isLower := a.Engine.LoweredPriority(w.Key, after.VRRPInstances[w.Key].Priority); isLower {
		a.Priorities.Announce(ctx, w.Key, priority)
	}
}

// stepsDown reports whether a write of a VRRP instance may make another director take over from this one.
func (a *Admitter) stepsDown(w trial.Write, before spec.VRRPInstance) bool {
	// The other members stay if only this director leaves the instance.
	if w.Deletes {
		return w.Cascade
	}

	if maySync := a.Store.Desired().IPVSSettings != nil || a.Learner.State().Derived; !maySync {
		return false
	}

	// A backup that misses the announcement treats a lower priority as a failure, and does not wait.
	after, err := w.Preview(a.Store.Desired())
	return err == nil && after.VRRPInstances[w.Key].Priority < before.Priority
}

// vipMoveWindow covers an election with adverts that are up to 4 s apart, together with the lease of the connection sync.
const vipMoveWindow = 15 * time.Second
