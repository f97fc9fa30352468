package model

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// convergenceTimeout covers an anycast director that learns connections for 45 s before it announces.
const convergenceTimeout = 70 * time.Second

// abandonedStage is how long a director waits for the rest of a staged change.
const abandonedStage = 10 * time.Minute

// longestFlapping is the documented limit for which, with yield_on, a VIP stays away from a director whose proxy or network
// has failed repeatedly.
const longestFlapping = 8 * time.Minute

// networkDamping returns how long the directors say that they still wait after repeated network failures.
func (r *runner) networkDamping(ctx context.Context) (longest time.Duration) {
	for _, d := range r.directors {
		if !d.serves() {
			continue
		}

		snapshot, _ := d.snapshot(ctx) // the comparison reports a director that does not respond
		for _, instance := range snapshot.VRRPInstances {
			longest = max(longest, time.Until(instance.Status.Network.FlappingUntil))
		}
	}
	return min(longest, longestFlapping)
}

// eventually repeats a check, ever less often, until it passes or the time is over.
func eventually(ctx context.Context, limit time.Duration, check func() error) error {
	for start := time.Now(); ; time.Sleep(250*time.Millisecond + time.Since(start)/8) {
		late := time.Since(start) > limit
		if err := check(); err == nil || late || ctx.Err() != nil {
			return err
		}
	}
}

// compare returns the first difference between a configuration and the running directors, their kernels and the routers.
func (r *runner) compare(ctx context.Context, c edit.Config) error {
	if err := r.compareVIPs(c); err != nil {
		return err
	}
	var snapshots []spec.Snapshot
	for _, d := range r.directors {
		if !d.serves() {
			continue
		}
		if err := d.compareTable(c); err != nil {
			return err
		}
		snapshot, err := d.snapshot(ctx)
		if err != nil {
			return err
		}
		if err := errors.Join(differ("objects on "+d.name, objects(snapshot), c.Objects(d.name)), pending(snapshot, r.hasReplica(d))); err != nil {
			return err
		}
		snapshots = append(snapshots, snapshot)
		if id := c.RouterID(d.name); id != "" {
			if ok, err := r.site.Routers()[0].HasSession(ctx, id); !ok {
				return errors.Join(fmt.Errorf("r1 has no session with router ID %s", id), err)
			}
		}
	}
	return electionsDecided(snapshots)
}

func differ(what string, got, want []string) error {
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		return fmt.Errorf("%s: %q, want %q", what, got, want)
	}
	return nil
}

// compareVIPs checks that one director holds each VIP, or that the routers forward it to all that can serve it.
func (r *runner) compareVIPs(c edit.Config) error {
	var carriers []string
	for _, d := range r.directors {
		if d.serves() && slices.Contains(c.Carriers(), d.name) {
			carriers = append(carriers, d.name)
		}
	}
	for _, service := range c.Targets() {
		vip := service.Endpoint.Addr()
		if holders, err := r.holders(vip); err != nil || r.topology != edit.Anycast && len(holders) != 1 {
			return errors.Join(err, fmt.Errorf("%s is on %q, want one director", vip, holders))
		}
		for i, router := range r.site.Routers() {
			hops, err := router.NextHops(vip)
			if err := errors.Join(err, differ(fmt.Sprintf("next hops on r%d", i+1), hops, carriers)); err != nil {
				return err
			}
		}
	}
	return nil
}

// objects lists a snapshot in the form of edit.Config.Objects.
func objects(s spec.Snapshot) []string {
	all := slices.Concat(prefixed("vrrp_instance ", s.VRRPInstances), prefixed("check_script ", s.CheckScripts),
		prefixed("bgp_peer ", s.BGPPeers), prefixed("anycast_address ", s.AnycastAddresses), prefixed("virtual_server ", s.VirtualServers))
	for name, service := range s.VirtualServers {
		all = append(all, prefixed("real_server "+name+"/", service.RealServers)...)
	}
	if s.IPVSSettings != nil {
		all = append(all, "ipvs_settings")
	}
	return all
}

func prefixed[V any](prefix string, m map[string]V) (keys []string) {
	for key := range m {
		keys = append(keys, prefix+key)
	}
	return keys
}

// pending returns an error while a director has an instance that takes no part in elections, a session that is not up,
// drift or a staged change. The instance of a director with a replica has to be in fault instead.
func pending(s spec.Snapshot, hasReplica bool) error {
	if len(s.Drift) > 0 {
		return fmt.Errorf("the kernel of %s differs: %+v", s.Name, s.Drift[0])
	}
	for name, service := range s.VirtualServers {
		if !service.Status.StagedUntil.IsZero() {
			return fmt.Errorf("virtual server %s on %s is staged", name, s.Name)
		}
	}
	for name, instance := range s.VRRPInstances {
		state := instance.Status.State
		expected := state == spec.InstanceActive || state == spec.InstanceBackup
		if hasReplica {
			expected = state == spec.InstanceFault
		}

		if !expected || strings.HasPrefix(instance.Status.Reason, "held back") {
			return fmt.Errorf("VRRP instance %s on %s is in state %s: %s", name, s.Name, state, instance.Status.Reason)
		}
	}
	for name, peer := range s.BGPPeers {
		if peer.Status.State != spec.PeerEstablished {
			return fmt.Errorf("BGP peer %s on %s is %s: %s", name, s.Name, peer.Status.State, peer.Status.Reason)
		}
	}
	return nil
}

// electionsDecided returns an error while a backup is about to take over.
func electionsDecided(snapshots []spec.Snapshot) error {
	for _, s := range snapshots {
		for name, backup := range s.VRRPInstances {
			for _, peer := range snapshots {
				active := peer.VRRPInstances[name].Status
				higher := backup.Status.EffectivePriority > active.EffectivePriority
				switch {
				case active.State != spec.InstanceActive:
				case higher && backup.Spec.Preempt && !demotes(peer, s, name):
					return fmt.Errorf("VRRP instance %s is active on %s, but %s has a higher priority", name, peer.Name, s.Name)
				case demotes(s, peer, name):
					return fmt.Errorf("VRRP instance %s is active on %s, but only %s has one of its services", name, peer.Name, s.Name)
				}
			}
		}
	}
	return nil
}

// demotes reports whether a director outranks another whatever their priorities: no tracker lowers its own, and only it has
// some virtual server on the instance's VIPs.
func demotes(fit, other spec.Snapshot, instance string) bool {
	own := fit.VRRPInstances[instance]
	for name, service := range fit.VirtualServers {
		if _, has := other.VirtualServers[name]; !has && slices.Contains(own.Spec.VIPs(), service.Spec.Address) {
			return own.Status.EffectivePriority >= own.Spec.Priority
		}
	}
	return false
}
