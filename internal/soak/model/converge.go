package model

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// convergenceTimeout covers an anycast director that learns connections for 45 s before it announces.
const convergenceTimeout = 70 * time.Second

// eventually repeats a check, ever less often, until it passes or convergenceTimeout is over.
func eventually(ctx context.Context, check func() error) error {
	for start := time.Now(); ; time.Sleep(250*time.Millisecond + time.Since(start)/8) {
		late := time.Since(start) > convergenceTimeout
		if err := check(); err == nil || late || ctx.Err() != nil {
			return err
		}
	}
}

// compare returns the first difference between a configuration and the running directors, their kernels and the routers.
func (s *site) compare(ctx context.Context, c edit.Config) error {
	if err := s.compareVIPs(c); err != nil {
		return err
	}
	var snapshots []spec.Snapshot
	for _, d := range s.directors {
		if d.down || d.isolated {
			continue
		}
		if err := d.compareTable(c); err != nil {
			return err
		}
		snapshot, err := d.snapshot(ctx)
		if err != nil {
			return err
		}
		if err := errors.Join(differ("objects on "+d.name, objects(snapshot), c.Objects(d.name)), pending(snapshot)); err != nil {
			return err
		}
		snapshots = append(snapshots, snapshot)
		if id := c.RouterID(d.name); id != "" {
			if sessions, err := s.routers[0].bird.Run(ctx, "show protocols all"); !strings.Contains(sessions, " "+id+"\n") {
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
func (s *site) compareVIPs(c edit.Config) error {
	for _, service := range tcpServices(c) {
		vip := service.Endpoint.Addr()
		var holders, carriers []string
		for _, d := range s.directors {
			if holds, err := d.holds(vip); err != nil {
				return err
			} else if holds {
				holders = append(holders, d.name)
			}
			if !d.down && !d.isolated && slices.Contains(c.Carriers(), d.name) {
				carriers = append(carriers, d.name)
			}
		}
		if s.topology != edit.Anycast && len(holders) != 1 {
			return fmt.Errorf("%s is on %q, want one director", vip, holders)
		}
		for _, r := range s.routers {
			hops, err := r.nextHops(vip)
			if err := errors.Join(err, differ("next hops on "+r.host.Name(), hops, carriers)); err != nil {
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

// pending returns an error while a director has an instance that takes no part in elections or a session that is not up.
func pending(s spec.Snapshot) error {
	for name, instance := range s.VRRPInstances {
		if state := instance.Status.State; state != spec.InstanceActive && state != spec.InstanceBackup {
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

// electionsDecided returns an error while a backup is about to preempt.
func electionsDecided(snapshots []spec.Snapshot) error {
	for _, s := range snapshots {
		for name, backup := range s.VRRPInstances {
			for _, peer := range snapshots {
				active := peer.VRRPInstances[name].Status
				if active.State == spec.InstanceActive && backup.Spec.Preempt && backup.Status.EffectivePriority > active.EffectivePriority {
					return fmt.Errorf("VRRP instance %s is active on %s, but %s has a higher priority", name, peer.Name, s.Name)
				}
			}
		}
	}
	return nil
}
