package agent

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Apply applies a change of an object that is in the store, and returns after the kernel was read back. The error is
// about that object alone. The parts log failures of other objects, and try again. Without a kind, any object may have
// changed.
func (a *Agent) Apply(ctx context.Context, kind spec.Kind, key string) error {
	if kind == spec.KindRealServer || kind == spec.KindRealServerGroup {
		kind = spec.KindVirtualServer
		key, _, _ = strings.Cut(key, "/")
	}
	apply := (*Agent).applyEverything
	if h := kindHandlers[kind]; h.apply != nil {
		apply = h.apply
	}
	return spec.Concerning(apply(a, ctx, key), kind, key)
}

// withFormerName returns an object's name and the one before its last rename, which the parts must release.
func (a *Agent) withFormerName(kind spec.Kind, name string) []string {
	if former := a.store.Desired().Ownerships.Get(kind, name).Formerly; former != "" {
		return []string{name, former}
	}
	return []string{name}
}

// applyEverything applies a change that may affect any part.
func (a *Agent) applyEverything(ctx context.Context, _ string) error {
	return a.applyAll(func() error { return a.balancer.SyncServices(ctx) })
}

func (a *Agent) applySettings(ctx context.Context, key string) error {
	return errors.Join(a.applyEverything(ctx, key), a.settings.Sync(ctx))
}

// applyService applies a change of one virtual server or its real servers.
func (a *Agent) applyService(ctx context.Context, name string) error {
	names := a.withFormerName(spec.KindVirtualServer, name)
	_, existed := a.store.Desired().VirtualServers[name]
	err := a.applyAll(func() error { return a.balancer.SyncServices(ctx, names...) }, names...)
	if _, exists := a.store.Desired().VirtualServers[name]; existed && !exists { // its last drain ended in that pass
		return a.applyService(ctx, name)
	}
	return err
}

// switchService applies the end of a stage. The service moves before its old VIP is released.
func (a *Agent) switchService(ctx context.Context, name string) {
	_ = errors.Join(a.applyService(ctx, name), a.applyEverything(ctx, "")) // the components log their failures and retry
}

// applyUnrequested applies the changes that a component stores by itself, until the context is canceled. The component
// cannot apply them, because that would wait for its own pass.
func (a *Agent) applyUnrequested(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-a.unapplied:
			_ = a.applyEverything(ctx, "") // the components log their failures and retry
		}
	}
}

// applyInstance applies a change of one VRRP instance. Only the virtual servers that follow it are synced.
func (a *Agent) applyInstance(ctx context.Context, name string) error {
	followers, err := a.setInstances(a.withFormerName(spec.KindVRRPInstance, name)...)
	if len(followers) > 0 {
		err = errors.Join(err, a.balancer.SyncServices(ctx, followers...))
	}
	return err
}

// setInstances gives these VRRP instances to the parts, and returns the virtual servers that follow them.
func (a *Agent) setInstances(names ...string) (followers []string, err error) {
	a.applying.Lock()
	defer a.applying.Unlock()
	d := a.running()
	a.checker.SetInstances(d)
	followers = a.balancer.SetInstances(d, names...)
	a.noteFollowers()
	return followers, a.setEngine(d, names...)
}

// applyAll gives every part the whole desired state. Each part finds the difference itself. If changed names virtual
// servers, nothing else has changed. Sync is the balancer's method that writes the kernel's table and reads it back.
func (a *Agent) applyAll(sync func() error, changed ...string) error {
	d, err := a.setDesired(changed...)
	err = errors.Join(err, sync())
	if slices.ContainsFunc(changed, d.Tracked) {
		a.engine.Trigger()
	}
	a.applied.Store(true)
	return err
}

// setDesired gives the parts the desired state, and returns it.
func (a *Agent) setDesired(changed ...string) (spec.Desired, error) {
	a.applying.Lock()
	defer a.applying.Unlock()
	d := a.running()
	err := a.setRules(d, changed...)
	a.setSources(d, changed...)
	a.gate.NoteServices(d, len(changed) > 0)
	if len(changed) == 0 {
		a.setLearner(d.IPVSSettings) // before anything asks whether it has learned
	}
	a.checker.Set(d, changed...)
	a.balancer.SetDesired(d, changed...)
	a.announcer.Set(d)
	a.noteFollowers()
	if len(changed) > 0 { // nothing else has changed
		return d, err
	}
	return d, errors.Join(err, a.setEngine(d))
}

// noteFollowers has the settings follow virtual servers that follow VRRP instances. The caller holds applying.
func (a *Agent) noteFollowers() {
	if f := a.followers(); f != a.following {
		a.following = f
		a.settings.Trigger()
	}
}

// setEngine gives the VRRP instances to the engine, and tells the parts that depend on them. The caller holds applying.
func (a *Agent) setEngine(d spec.Desired, changed ...string) error {
	err := a.engine.Set(d.RunningInstances(), changed...)
	a.settings.Set(d.IPVSSettings) // after the instances, whose roles and names they follow
	a.checker.Trigger()            // the addresses of instances may have changed
	return err
}

// tableChanged publishes the balancer's events, and wakes the announcer, which may be waiting for the kernel's table.
func (a *Agent) tableChanged(events ...spec.Event) {
	a.publish(events...)
	if len(events) > 0 {
		a.announcer.Trigger()
	}
}

// healthChanged wakes the parts that act on health: that of a check script, or of the servers of virtual servers.
func (a *Agent) healthChanged(virtualServers ...string) {
	// Servers come and go all the time among thousands, and few instances depend on them.
	if len(virtualServers) == 0 || a.engine.AwaitsServices() || slices.ContainsFunc(virtualServers, a.store.Desired().Tracked) {
		a.engine.Trigger()
	}
	a.announcer.Trigger()
	if len(virtualServers) > 0 {
		a.balancer.Trigger(virtualServers...)
	}
}
