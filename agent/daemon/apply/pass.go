package apply

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// passed is what a pass has given to the components.
type passed struct {
	dirty
	// followers are the virtual servers that follow the instances.
	followers []string
}

// pass gives the backlog to the components, together with a request's own objects.
func (a *Applier) pass(ctx context.Context, own dirty) (done passed, err error) {
	a.passing.Lock()
	defer a.passing.Unlock()

	a.mu.Lock()
	sealed, last := a.backlog.take(own)
	withheld := a.withheld
	a.mu.Unlock()

	for _, s := range sealed {
		a.settle(ctx, s)
		_, _ = a.give(s, withheld) // the last step repeats the request's own objects, and reports their errors
		a.settle(ctx, s)
	}

	done, err = a.give(last, withheld)
	for _, s := range sealed {
		done.add(dirty{services: s.services, stageEnded: s.stageEnded})
	}
	return done, err
}

// settle waits for the components that follow a state in the background, if a step affects them. They would otherwise merge
// the step with the one before or after it.
func (a *Applier) settle(ctx context.Context, s step) {
	if s.all || len(s.services) > 0 {
		_ = a.sys.Balancer.SyncServices(ctx) // the balancer logs its failures and retries
	}
	if s.all {
		a.sys.Announcer.Sync()
	}
}

// give computes the running state of a step, publishes it, and gives its dirty part to the components.
func (a *Applier) give(s step, withheld []string) (done passed, err error) {
	done.dirty = s.dirty
	if done.isEmpty() {
		return done, nil
	}

	derived, changed := a.derive(s, withheld)
	if s.stageEnded {
		// An instance has to keep the previous VIP until the service has moved. The full pass that follows updates it.
		changed.instances = nil
	}
	done.add(changed)

	d := derived.Desired
	a.draining.update(a.Running(), d)
	if done.all || done.stageEnded || len(done.instances) > 0 {
		a.released.update(d, time.Now())
	}
	a.publish(derived)
	defer a.sys.Wake(system.StateApplied)

	if done.all {
		defer a.sys.Wake(system.SettingsApplied)
		err = a.setServices(d)
		return done, errors.Join(err, a.setInstances(d))
	}

	if len(done.services) > 0 {
		err = a.setServices(d, done.services.list()...)
	}
	if instances := done.instances.list(); len(instances) > 0 {
		a.setSyncedServices(func() { a.sys.Learner.SetInstances(d) })
		a.sys.Checker.SetInstances(d)
		done.followers = a.sys.Balancer.SetInstances(d, instances...)
		a.noteFollowers()
		err = errors.Join(err, a.setInstances(d, instances...))
	}
	return done, err
}

// without returns a state that lacks some real servers.
func without(d spec.Desired, servers []string) spec.Desired {
	if len(servers) > 0 {
		d.RealServers, d.Drains = d.RealServers.Clone(), d.Drains.Clone()
	}
	for _, text := range servers {
		key, _ := spec.ParseServerKey(text) // an invalid key matches nothing
		d.RealServers.Delete(key)
		d.Drains.Delete(key)
	}
	return d
}

// setServices passes on some virtual servers or, without names, everything but the VRRP instances and IPVS settings.
func (a *Applier) setServices(d spec.Desired, changed ...string) error {
	s := a.sys

	// The rules and the sysctls come first: without its marks, a service's clients would reach the director's own sockets.
	translated := s.Rules.Translates()
	err := errors.Join(s.Rules.Set(d, changed...), s.Host.Links.AdmitServices(d))
	if needsSysctls := a.sysctls.update(s, d, changed); needsSysctls || s.Rules.Translates() != translated {
		a.syncSysctls()
	}

	a.setSources(d, changed...)
	s.Gate.NoteServices(d, len(changed) > 0)
	s.Wake(system.ServicesApplied)

	// The learner gets its settings before any component checks whether the connections are learned.
	if len(changed) == 0 {
		var sync *spec.ConnectionSync
		if d.IPVSSettings != nil && s.Host.Forwards {
			sync = d.IPVSSettings.ConnectionSync
		}
		s.Learner.Set(sync)
	}
	a.setSyncedServices(func() { s.Learner.SetServices(d, changed...) })

	s.Checker.Set(a.draining.addTo(d), changed...)
	s.Balancer.SetDesired(d, changed...)
	s.Announcer.Set(d)
	a.noteFollowers()
	return err
}

// setSyncedServices calls set to pass on what decides about derived connection sync, and then starts or stops its daemons.
func (a *Applier) setSyncedServices(set func()) {
	s := a.sys
	if !s.Host.Forwards {
		return
	}

	needed := s.Learner.NeedsDaemons()
	set()

	switch needs := s.Learner.NeedsDaemons(); {
	case needed && !needs:
		// They have to stop before the balancer runs, because the kernel rejects a server of another family beside them.
		_ = s.Settings.Resync(context.Background()) // it logs its failures
	case needs && !needed:
		s.Wake(system.SyncNeedChanged)
	}
}

// setInstances passes on some or all VRRP instances, and then the settings, which follow their roles and names.
func (a *Applier) setInstances(d spec.Desired, changed ...string) error {
	a.sys.Drains.SetInstances(d.VRRPInstances)
	err := a.sys.Engine.Set(d.RunningInstances(), changed...)
	a.sys.Settings.Set(d.IPVSSettings)
	a.sys.NoteInstances(d.VRRPInstances)
	return err
}

// noteFollowers wakes the settings if they depend on other followers now.
func (a *Applier) noteFollowers() {
	if f := a.sys.Followers(); f != a.following {
		a.following = f
		a.sys.Wake(system.FollowersChanged)
	}
}
