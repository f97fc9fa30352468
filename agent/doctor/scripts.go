package doctor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func scriptBreaksFailover() Cause {
	return Cause{
		Name:    "script_breaks_failover",
		Symptom: "A VIP stays on a failed director, or leaves a healthy one: a script relies on keepalived, or on what the sandbox denies",
		Remedy:  "Replace the line that it names",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			return d.scripts().costly, nil
		},
	}
}

func scriptDiffers() Cause {
	return Cause{
		Name:    "script_differs",
		Symptom: "Advice: a line of a script may not have the effect that it had under keepalived",
		Remedy:  "Replace the line that it names, or suppress its code with `--meant`",
		Advises: true,
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			return d.scripts().others, d.scripts().unread
		},
	}
}

// scriptReview has the findings in all check scripts and hooks, each for the first object that runs the script.
type scriptReview struct {
	costly, others spec.Warnings
	unread         error

	host idiom.Host
	seen map[idiom.Finding]bool
}

func (d *Director) reviewScripts(ctx context.Context) *scriptReview {
	r := &scriptReview{host: d.Scripts, seen: map[idiom.Finding]bool{}}
	if d.Own == nil {
		return r
	}

	partners := sync.OnceValue(func() []*spec.Snapshot {
		all, _ := d.Partners(ctx) // partner_differs reports the error
		return all
	})
	for _, name := range slices.Sorted(maps.Keys(d.Desired.CheckScripts)) {
		r.read(spec.KindCheckScript.Named(name), idiom.CommandOf(d.Desired.CheckScripts[name]), d.roleOf(name, partners))
	}

	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		r.readHooks(spec.KindVRRPInstance.Named(name), d.Desired.VRRPInstances[name].Notify)
	}
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		r.readHooks(spec.KindVirtualServer.Named(name), d.Desired.VirtualServers[name].Notify)
	}
	return r
}

// roleOf returns idiom.Check if a failure of the script moves the VIPs of all instances that track it.
func (d *Director) roleOf(script string, partners func() []*spec.Snapshot) idiom.Role {
	role := idiom.WeakCheck
	for name, v := range d.Desired.VRRPInstances {
		track, tracks := v.TrackScripts[script]
		if !tracks {
			continue
		}

		var priorities []int
		if track.Weight != 0 {
			priorities = prioritiesOf(name, partners())
		}
		if role = idiom.TrackerRole(v, track, priorities); role == idiom.WeakCheck {
			break
		}
	}
	return role
}

func prioritiesOf(instance string, directors []*spec.Snapshot) (all []int) {
	for _, d := range directors {
		if v, has := d.VRRPInstances[instance]; has {
			all = append(all, v.Spec.Priority)
		}
	}
	return all
}

func (r *scriptReview) readHooks(of spec.Subject, hooks map[string]spec.Hook) {
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		r.read(of, hooks[name].Command, idiom.HookRole(hooks[name]))
	}
}

func (r *scriptReview) read(of spec.Subject, command []string, role idiom.Role) {
	for _, f := range r.host.Read(idiom.Script{Command: command, Role: role}).Findings {
		w := spec.Warning{Object: of, Message: f.Description(), Fix: f.Replacement}
		switch {
		case r.seen[f] && f.File != "":
		case f.Unread:
			r.unread = errors.Join(r.unread, errors.New(of.String()+": "+f.Description()))
		case f.Costly:
			r.costly = append(r.costly, w)
		default:
			r.others = append(r.others, w)
		}
		r.seen[f] = true
	}
}
