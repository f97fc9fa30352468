package impact

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// This file reports what objects on several directors are not protected against once the plan is applied.

// Advisee is a VRRP instance or a virtual server that gets advice.
type Advisee struct {
	Object spec.Subject
	// Title begins the summary. Director is the one whose planned state is judged.
	Title, Director string
	IsNew           bool
	// Render returns the texts of the warnings that the resource does not suppress.
	Render func(spec.Warnings) spec.FieldErrors
}

// Outcome is what a plan does to the objects of one resource on one director.
type Outcome struct {
	Director string
	Snapshot *spec.Snapshot
	// Object is the resource's own. Before and After have the objects that it consists of, such as the servers of a group.
	Object        spec.Subject
	Before, After []spec.Change
	// IsKnown is false if After has placeholders.
	IsKnown bool
}

// advice is guarded by the plan's lock.
type advice struct {
	directors map[string]*plannedDirector
	advisees  map[spec.Subject]Advisee
	// open has the advisees that may have something to report, so that a large plan does not judge all of them repeatedly.
	open     map[spec.Subject]bool
	reported map[reportedAdvice]bool
	// hasSettings is set once the resource of the IPVS settings is planned.
	hasSettings bool
	wait        sharedWait
}

type reportedAdvice struct {
	object spec.Subject
	code   spec.WarningCode
}

// plannedDirector is a snapshot with the changes that are planned so far.
type plannedDirector struct {
	spec.Desired
	// planned has the objects that a resource plans. They stay even if another resource gives them up.
	planned map[spec.Subject]bool
	// An unknown value may be the protection, so it silences the advice for a service, or for all instances.
	unknownServices     map[string]bool
	hasUnknownInstances bool
}

// AddOutcome records a change that the protection of an object can depend on.
func (p *Plan) AddOutcome(o Outcome) {
	defer p.touch()()
	a := &p.advice

	if a.directors[o.Director] == nil {
		a.directors[o.Director] = newPlannedDirector(o.Snapshot)
	}
	d := a.directors[o.Director]
	d.apply(o)

	if o.Object.Kind == spec.KindIPVSSettings {
		a.hasSettings = true
	}
	if isOfServers(o.Object.Kind) || o.Object.Kind == spec.KindVirtualServer {
		service := cluster.NameIn(o.Object.Name)
		d.unknownServices[service] = d.unknownServices[service] || !o.IsKnown
		a.open[spec.KindVirtualServer.Named(service)] = true
	}
	if !isOfServers(o.Object.Kind) {
		d.hasUnknownInstances = d.hasUnknownInstances || !o.IsKnown
		for name, instance := range d.VRRPInstances {
			if d.mayExpose(o, name, instance) {
				a.open[spec.KindVRRPInstance.Named(name)] = true
			}
		}
	}
}

// mayExpose reports whether an outcome can give an instance new advice. Judging one reads every virtual server, which a large plan
// cannot afford for all pairs.
func (d *plannedDirector) mayExpose(o Outcome, name string, instance spec.VRRPInstance) bool {
	switch stays := len(o.After) > 0; {
	case stays && o.Object.Kind == spec.KindVirtualServer:
		service := d.VirtualServers[o.Object.Name]
		return !service.Address.IsValid() || service.Follow == name || slices.Contains(instance.VIPs(), service.Address)
	case stays && o.Object.Kind == spec.KindVRRPInstance:
		// The members of a sync group share their trackers.
		return instance.SyncGroup != ""
	}
	return true
}

func isOfServers(kind spec.Kind) bool {
	return kind == spec.KindRealServer || kind == spec.KindRealServerGroup
}

func newPlannedDirector(s *spec.Snapshot) *plannedDirector {
	d := &plannedDirector{planned: map[spec.Subject]bool{}, unknownServices: map[string]bool{}}
	d.VRRPInstances = spec.Specs(s.VRRPInstances)
	if s.IPVSSettings != nil {
		d.IPVSSettings = new(s.IPVSSettings.Spec)
	}

	for name, service := range s.VirtualServers {
		d.set(spec.Change{Kind: spec.KindVirtualServer, Key: name, Value: service.Spec})
		for address, server := range service.RealServers {
			d.set(spec.Change{Kind: spec.KindRealServer, Key: cluster.JoinKey(name, address), Value: server.Spec})
		}
	}
	return d
}

func (d *plannedDirector) apply(o Outcome) {
	for _, c := range o.Before {
		if !d.planned[c.Kind.Named(c.Key)] {
			d.set(spec.Change{Kind: c.Kind, Key: c.Key})
		}
	}
	for _, c := range o.After {
		d.planned[c.Kind.Named(c.Key)] = true
		d.set(c)
	}
}

// set skips an invalid key, which is a placeholder or fails validation.
func (d *plannedDirector) set(c spec.Change) { _ = d.Set(c) }

// AddAdvisee records an object whose outcomes are recorded.
func (p *Plan) AddAdvisee(advisee Advisee) {
	defer p.touch()()
	p.advice.advisees[advisee.Object] = advisee
	p.advice.open[advisee.Object] = true
}

// Advise returns the advice that is due for any advisee, after a resource is planned. It first waits for other resources, which
// may provide the protection. isNew means that the apply creates the resource.
func (p *Plan) Advise(ctx context.Context, object spec.Subject, isNew bool) diag.Diagnostics {
	defer p.touch()()
	a := &p.advice

	if a.wait.waiters > 0 {
		return nil
	}

	// A new instance that Terraform plans after this server would leave its advice to it.
	mayGetAdvisee := func() bool { return isNew && isOfServers(object.Kind) && !a.hasSettings && len(a.advisees) > 0 }
	isDue := func() bool { return a.mayReport(object, isNew) && a.hasNews() }
	p.awaitQuiet(ctx, &a.wait, func() bool { return !mayGetAdvisee() && !isDue() })

	// An apply plans each resource just before its write, so it lacks those that follow.
	if p.cluster.HasWritten() || !isDue() {
		return nil
	}
	return a.report()
}

// mayReport reports whether the plan of a resource is late enough for advice. Terraform plans the resources that refer to an
// object only after that object's plan has returned. So a new instance or virtual server leaves its advice to the real servers,
// which come last, unless the settings are planned already. An existing one cannot, because its servers may be in another state.
func (a *advice) mayReport(object spec.Subject, isNew bool) bool {
	if !isNew || isOfServers(object.Kind) || a.hasSettings {
		return true
	}

	// An instance without services has no real servers to leave it to.
	return slices.ContainsFunc(a.news(object), isNoTracker)
}

func isNoTracker(w spec.Warning) bool { return w.Code == spec.WarningNoTracker }

// hasNews reports whether any advice is left to report, and closes the advisees that have none.
func (a *advice) hasNews() bool {
	for object := range a.open {
		if len(a.news(object)) > 0 {
			return true
		}
		delete(a.open, object)
	}
	return false
}

// news returns the advice for an object that is neither suppressed nor reported.
func (a *advice) news(object spec.Subject) spec.Warnings {
	advisee, exists := a.advisees[object]
	if !exists {
		return nil
	}

	d := a.directors[advisee.Director]
	isUnknown := d.hasUnknownInstances
	if object.Kind == spec.KindVirtualServer {
		isUnknown = d.unknownServices[object.Name]
	}
	if isUnknown {
		return nil
	}

	// A virtual server needs no tracker, and may follow a new instance. Only service_ports shows that a program serves the VIPs.
	mayGetService := advisee.IsNew && len(d.VRRPInstances[object.Name].ServicePorts) == 0

	return slices.DeleteFunc(serving.Unprotected(d.Desired, object), func(w spec.Warning) bool {
		isSuppressed := len(advisee.Render(spec.Warnings{w})) == 0
		return isSuppressed || a.reported[reportedAdvice{object, w.Code}] || (isNoTracker(w) && mayGetService)
	})
}

func (a *advice) report() (diags diag.Diagnostics) {
	byName := func(x, y spec.Subject) int { return strings.Compare(x.String(), y.String()) }

	for _, object := range slices.SortedFunc(maps.Keys(a.open), byName) {
		news := a.news(object)
		if len(news) == 0 {
			continue
		}
		for _, w := range news {
			a.reported[reportedAdvice{object, w.Code}] = true
		}

		advisee := a.advisees[object]
		var paragraphs []string
		for _, shown := range advisee.Render(news) {
			paragraphs = append(paragraphs, object.String()+": "+shown.Detail)
		}
		paragraphs = append(paragraphs, "This applies unless a resource that Terraform plans later provides the protection.")

		// The summary names no object, so that Terraform merges these warnings and a large plan stays short.
		diags.AddWarning(advisee.Title+" Is Not Fully Protected", strings.Join(paragraphs, "\n\n"))
	}

	clear(a.open)
	return diags
}
