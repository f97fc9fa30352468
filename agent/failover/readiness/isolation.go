package readiness

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ExpectAdverts signals that a change may have separated a backup from the active director, for example through a firewall.
// If it accepts no advert in time, it is held back for as long as another director is active.
func (m *Monitor) ExpectAdverts(instance string, within time.Duration) {
	before := m.Received(instance)
	time.AfterFunc(within, func() {
		if m.Received(instance) != before {
			return
		}

		alert := m.alerts()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.unheard[instance] = before
		goroutine.Wake(alert)
	})
}

// alerts returns the channel that requests an immediate survey. The first call also creates unheard.
func (m *Monitor) alerts() chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.alert == nil {
		m.alert = make(chan struct{}, 1)
		m.unheard = map[string]uint64{}
	}
	return m.alert
}

// stillUnheard returns the backups that have accepted no advert since ExpectAdverts, and forgets the others.
func (m *Monitor) stillUnheard(own *spec.Snapshot) (instances []string) {
	m.mu.Lock()
	unheard := maps.Clone(m.unheard)
	m.mu.Unlock()

	for instance, before := range unheard {
		if own.VRRPInstances[instance].Status.State == spec.InstanceBackup && m.Received(instance) == before {
			instances = append(instances, instance)
			continue
		}

		m.mu.Lock()
		delete(m.unheard, instance)
		m.mu.Unlock()
	}

	return instances
}

// holdIsolatedInstances holds back the instances that would become active alongside another director. After a write an instance
// is no longer stale, but may still receive no adverts, so one that is held is examined again.
func (m *Monitor) holdIsolatedInstances(f facts, missed []spec.MissedChange) {
	unheard := append(m.Unauthenticated(), m.stillUnheard(f.own)...)

	// A hold for missing adverts may begin a moment before the relay replaces them, and must not outlast that.
	suspects := slices.DeleteFunc(m.held, func(instance string) bool { return slices.Contains(unheard, instance) && f.isRelayed(instance) })
	for _, c := range missed {
		if c.Kind == spec.KindVRRPInstance {
			suspects = append(suspects, c.Key)
		}
	}
	isolated := slices.DeleteFunc(suspects, func(instance string) bool { return !f.isIsolated(instance) })

	// The API distinguishes a director with a wrong clock from a replay, and blocked adverts from a failure.
	for _, instance := range unheard {
		if len(f.activeElsewhere(instance)) > 0 && !f.isRelayed(instance) {
			isolated = append(isolated, instance)
		}
	}

	slices.Sort(isolated)
	m.held = slices.Compact(isolated)
	for _, instance := range m.held {
		m.Hold(instance, holdLasts)
	}
}

// isRelayed reports whether an instance and its holder read each other's APIs in place of adverts. A hold would then only
// prevent a failover. The relay does not work on a network without ARP.
func (f facts) isRelayed(instance string) bool {
	unaware := func(holder rules.Member) bool { return !holder.Status.AdvertsBlocked }
	return f.own.VRRPInstances[instance].Status.AdvertsBlocked && !slices.ContainsFunc(f.activeElsewhere(instance), unaware)
}

// isIsolated reports whether an instance accepts no advert of its rivals. It would take the silence for a failure, and cause a
// split brain.
func (f facts) isIsolated(instance string) bool {
	own := f.own.VRRPInstances[instance]
	rivals := f.rivals(instance)

	for _, other := range rivals {
		// Interfaces on one network may have different names, so a received advert is evidence too.
		received := own.Status.ActiveRouter != "" && own.Status.ActiveRouter == other.Status.ActiveRouter
		sameNetwork := received || own.Spec.Interface == other.Spec.Interface
		if sameNetwork && own.Spec.Hears(&other.Spec) {
			return false
		}
	}

	return len(rivals) > 0
}

// rivals returns the other directors' instances that hold an instance's VIPs. If none does and this director is stale,
// they are the current ones that are about to, and those that have replaced the VIPs.
func (f facts) rivals(instance string) []rules.Member {
	if active := f.activeElsewhere(instance); len(active) > 0 || f.cluster().Missed(self) == nil {
		return active
	}

	aboutToHold := f.elsewhere(instance, func(director string, status spec.VRRPInstanceState) bool {
		wouldTakeOver := status.State == spec.InstanceBackup && !status.Failover && status.Reason == ""
		return wouldTakeOver && f.cluster().Missed(director) == nil
	})
	return append(aboutToHold, f.activeWithNewVIPs(instance)...)
}

// activeWithNewVIPs returns the current directors on which the Terraform resource of an instance is active, whatever its VIPs.
// A stale instance that became active for the former VIPs would stay so when it catches up, and take the new ones without a
// handover.
func (f facts) activeWithNewVIPs(instance string) (found []rules.Member) {
	// A hold extends to the whole sync group, whose other VIPs still need a backup.
	if group := f.own.VRRPInstances[instance].Spec.SyncGroup; len(f.own.SyncGroupMembers(group)) > 1 {
		return nil
	}

	owner := f.own.OwnershipOf(spec.KindVRRPInstance, instance).Owner
	for director, s := range f.others {
		if s == nil {
			continue
		}

		other := s.VRRPInstances[instance]
		sameResource := owner != "" && owner == s.OwnershipOf(spec.KindVRRPInstance, instance).Owner
		isCurrentHolder := other.Status.State == spec.InstanceActive && f.cluster().Missed(director) == nil

		// A VIP that a stage keeps in service still needs a backup.
		if sameResource && isCurrentHolder && !stagesAnyOf(s, f.own.VRRPInstances[instance].Spec.VIPs()) {
			found = append(found, rules.Member{Director: s, Object: other})
		}
	}
	return found
}

// stagesAnyOf reports whether a director serves the previous configuration of a virtual server on one of the VIPs.
func stagesAnyOf(s *spec.Snapshot, vips []netip.Addr) bool {
	for _, service := range s.VirtualServers {
		if staged, err := netip.ParseAddr(service.Status.StagedAddress); err == nil && slices.Contains(vips, staged) {
			return true
		}
	}
	return false
}

func (f facts) activeElsewhere(instance string) []rules.Member {
	return f.elsewhere(instance, func(_ string, is spec.VRRPInstanceState) bool { return is.State == spec.InstanceActive })
}

// elsewhere returns the matching instances of other directors that have the VIPs of an instance.
func (f facts) elsewhere(instance string, match func(director string, is spec.VRRPInstanceState) bool) (found []rules.Member) {
	vips := f.own.VRRPInstances[instance].Spec.VIPs()
	if len(vips) == 0 {
		return nil
	}

	for director, s := range f.others {
		if s == nil {
			continue
		}
		for _, other := range s.VRRPInstances {
			if spec.SameVirtualRouter(vips, other.Spec.VIPs()) && match(director, other.Status) {
				found = append(found, rules.Member{Director: s, Object: other})
			}
		}
	}

	return found
}
