package moves

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Demotion records why a move to this director was undone. It survives a restart, because its cause probably does.
type Demotion struct {
	Instance string `json:"instance"`
	Evidence string `json:"evidence"`
}

// Ledger keeps demotions across restarts.
type Ledger interface {
	Entries() ([]Demotion, error)
	Set(...Demotion) error
}

// FailedTakeover returns the evidence for which an instance is demoted, or "".
func (p *Probation) FailedTakeover(instance string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.demotions[instance]
}

// Warnings reports the demotions.
func (p *Probation) Warnings() (all spec.Warnings) {
	for _, d := range p.listDemotions() {
		all = append(all, spec.Warning{
			Code:    spec.WarningTakeoverFailed,
			Object:  spec.KindVRRPInstance.Named(d.Instance),
			Message: "a move to " + p.config.Name + " was undone, so it takes over only from a failed director (" + d.Evidence + ")",
			Fix:     spec.FixFailedTakeover(d.Instance),
		})
	}
	return all
}

// Reinstate ends the demotion of an instance and its sync group.
func (p *Probation) Reinstate(instance string) { p.reinstate(p.config.Running().GroupOf(instance)) }

// Committed ends the demotions that a write may have repaired. Other writes do not count, because each further attempt of a
// broken director costs seconds of traffic. It does not block.
func (p *Probation) Committed(d spec.Desired, changes []spec.Change) {
	for _, demotion := range p.listDemotions() {
		if slices.ContainsFunc(changes, func(change spec.Change) bool { return affects(d, change, demotion.Instance) }) {
			p.reinstate(d.GroupOf(demotion.Instance))
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, change := range changes {
		if change.Kind == spec.KindVRRPInstance && change.Value == nil {
			delete(p.results, change.Key)
		}
	}
}

// affects reports whether a change is one of an instance, of a script that it tracks, or of a virtual server on its VIPs.
func affects(d spec.Desired, change spec.Change, instance string) bool {
	v := d.VRRPInstances[instance]

	switch change.Kind {
	case spec.KindVRRPInstance:
		return change.Key == instance
	case spec.KindCheckScript:
		_, tracked := v.TrackScripts[change.Key]
		return tracked
	case spec.KindVirtualServer:
		return slices.Contains(v.VIPs(), d.VirtualServers[change.Key].Address)
	default:
		return false
	}
}

func (p *Probation) demote(group []string, evidence string) {
	p.mu.Lock()
	for _, name := range group {
		p.demotions[name] = evidence
	}
	p.mu.Unlock()

	p.config.Changed()
	p.post(p.saveDemotions)
}

func (p *Probation) reinstate(group []string) {
	p.mu.Lock()
	before := len(p.demotions)
	maps.DeleteFunc(p.demotions, func(name, _ string) bool { return slices.Contains(group, name) })
	changed := len(p.demotions) < before
	p.mu.Unlock()

	if changed {
		p.config.Changed()
		p.post(p.saveDemotions)
	}
}

func (p *Probation) listDemotions() (all []Demotion) {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(p.demotions)) {
		all = append(all, Demotion{Instance: name, Evidence: p.demotions[name]})
	}
	return all
}

func (p *Probation) loadDemotions() {
	stored, err := p.config.Ledger.Entries()
	if err != nil {
		p.config.Log.Warn("cannot read which takeovers have failed", "error", err)
	}

	for _, d := range stored {
		p.demotions[d.Instance] = d.Evidence
	}
}

// saveDemotions is a task of Run, so that an undo never waits for the disk.
func (p *Probation) saveDemotions(context.Context) {
	if err := p.config.Ledger.Set(p.listDemotions()...); err != nil {
		p.config.Log.Warn("cannot store which takeovers have failed", "error", err)
	}
}
