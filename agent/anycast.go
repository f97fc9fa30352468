package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newAnnouncer makes the part that announces anycast addresses.
func (a *Agent) newAnnouncer() *bgp.Announcer {
	var announcer *bgp.Announcer
	var speaker bgp.Speaker = bgp.NewMemory()
	if a.plane.newSpeaker != nil {
		speaker = a.plane.newSpeaker(func() { announcer.Trigger() })
	}
	announcer = bgp.NewAnnouncer(bgp.Config{
		Speaker: speaker, Routes: a.plane.links, Services: a.balancer, LastResort: a.balancer.LastResort, Scripts: a.checker,
		Prepared: a.preparedForOthers, OnJoining: a.judgeJoining, StartupHold: a.config.StartupHold, Publish: a.publish, Log: a.log,
		Recovered: a.balancer.Recovered, Unheard: a.plane.newSpeaker == nil,
	})
	return announcer
}

// preparedForOthers says why a connection that began at another director would not go on here yet, and when to ask again.
func (a *Agent) preparedForOthers() (reason string, again time.Duration) {
	for _, key := range []string{"net.ipv4.vs.sloppy_tcp", "net.ipv4.vs.schedule_icmp"} {
		if value, err := a.plane.settings.machine.Sysctl(key); err == nil && value == 0 { // old kernels lack the second one
			return key + " is not set yet", time.Second
		}
	}
	const learning = "this director is learning the open connections"
	connections := a.learner.State()
	if connections.Learning {
		return learning, connsync.Discovery / 5
	}
	if left := a.settings.Learning(); left > 0 && !connections.Learned { // no peer replays them
		return learning, left
	}
	return "", 0
}

// applyAnycast applies a change of an anycast address or a BGP peer: first the sysctls, then the announcements.
func (a *Agent) applyAnycast(ctx context.Context, key string) error {
	err := errors.Join(a.applyEverything(ctx, key), a.settings.Resync(ctx))
	a.announcer.Sync()
	return err
}

func (a *Agent) anycastStatus(context.Context, string) (status spec.Status) {
	status.BGPPeers, status.AnycastAddresses = a.announcer.Status()
	return status
}

func (a *Agent) anycastWarnings() spec.Warnings { return a.announcer.Warnings() }

func (a *Agent) tryAnycast(ctx context.Context, w trial.Write, _, after spec.Desired) (done func(), err error) {
	candidate := after.AnycastAddresses[w.Key]
	if w.TrackersMayFail {
		candidate.TrackScripts = nil
	}
	if w.DryRun {
		return nil, a.announcer.TryScripts(ctx, w.Key, candidate.TrackScripts)
	}
	return nil, a.announcer.TryAddress(ctx, w.Key, candidate)
}

func (a *Agent) tryPeer(ctx context.Context, w trial.Write, _, after spec.Desired) (done func(), err error) {
	if w.DryRun {
		return nil, nil
	}
	return a.announcer.TryPeer(ctx, w.Key, after.BGPPeers[w.Key])
}

func (a *Agent) destroyPeer(name string) (done func()) { return a.announcer.ExpectReplacement(name) }

func (a *Agent) validateAnycast(_ context.Context, v spec.AnycastAddress) spec.FieldErrors {
	return a.checkHooks(v.Notify)
}

// leaveAnycast withdraws the addresses before anything else stops.
func (a *Agent) leaveAnycast(ctx context.Context) {
	a.announcer.Leave(context.WithoutCancel(ctx))
}

// WithdrawDelay returns the longest time for which a stop waits after it has withdrawn the anycast addresses.
func (a *Agent) WithdrawDelay() (longest time.Duration) {
	for _, v := range a.store.Desired().AnycastAddresses {
		longest = max(longest, v.WithdrawDelay.Std())
	}
	return longest
}

// anycast gives the API the failover of anycast addresses.
type anycast struct{ *Agent }

// Failover implements httpapi.Failovers.
func (a anycast) Failover(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, longestFailover)
	defer cancel()
	return a.announcer.FailoverIf(ctx, name, func(state spec.AnycastState) error {
		if alone := lastOf(name, state, a.partners.Cluster(ctx).Directors[1:]); alone != "" {
			return &httpapi.Conflict{Reason: alone}
		}
		if lost := a.gate.Abandoned(ctx, name); lost != "" {
			return &httpapi.Conflict{Reason: fmt.Sprintf("no other director would serve %s, so this one keeps anycast address %q; "+
				"to withdraw it anyway, stop the agent", lost, name)}
		}
		return nil
	})
}

// longestFailover is less than a request may take.
const longestFailover = 90 * time.Second

// EndFailover implements httpapi.Failovers.
func (a anycast) EndFailover(name string) error {
	a.announcer.EndFailover(name)
	return nil
}

// lastOf says why an address would not be served as well without this director, which has it in that state, or "".
func lastOf(name string, state spec.AnycastState, others []spec.ClusterDirector) string {
	var why []string
	for _, d := range others {
		if d.Status == nil {
			why = append(why, fmt.Sprintf("%s cannot be queried: %s", d.Name, d.Error))
			continue
		}
		is, has := d.Status.AnycastAddresses[name]
		switch {
		case is.Failover && is.State.Serves():
			why = append(why, d.Name+" is failing over at the same time")
		case !is.Failover && (is.State == spec.AnycastAdvertised || is.State == state || has && !state.Serves()):
			return ""
		case !has:
			why = append(why, d.Name+" does not have it")
		default:
			why = append(why, fmt.Sprintf("%s: %s, %s", d.Name, is.State, is.Reason))
		}
	}
	if why == nil {
		why = []string{"no other director is known here: run terraform apply, or set partners in agent.hcl"}
	}
	return fmt.Sprintf("no other director would serve anycast address %q as well as this one, so it keeps the address (%s); to withdraw it anyway, stop the agent",
		name, strings.Join(why, "; "))
}

// validatePeer reports an interface or a source address that this host does not have.
func (a *Agent) validatePeer(_ context.Context, v spec.BGPPeer) spec.FieldErrors {
	if errs := v.LacksInterface(); errs != nil || !v.SourceAddress.IsValid() && v.Interface == "" || a.plane.interfaces == nil {
		return errs
	}
	interfaces, err := a.plane.interfaces()
	if err != nil {
		return spec.FieldErrors{{Detail: "cannot read this director's interfaces: " + err.Error()}}
	}
	if _, exists := interfaces[v.Interface]; v.Interface != "" && !exists {
		return spec.FieldErrors{{Pointer: "/interface", Detail: fmt.Sprintf("this director has no interface %q: use one of %s",
			v.Interface, strings.Join(slices.Sorted(maps.Keys(interfaces)), ", "))}}
	}
	if !v.SourceAddress.IsValid() {
		return nil
	}
	var own []netip.Addr
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			if p.Addr() == v.SourceAddress {
				return nil
			}
			own = append(own, p.Addr())
		}
	}
	return spec.FieldErrors{{Pointer: "/source_address", Detail: fmt.Sprintf("%s is not an address of this director, which has %v", v.SourceAddress, own)}}
}
