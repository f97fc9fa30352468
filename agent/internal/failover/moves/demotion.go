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
func (c *Confirmer) FailedTakeover(instance string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.demotions[instance]
}

// Warnings reports the demotions.
func (c *Confirmer) Warnings() (all spec.Warnings) {
	for _, d := range c.listDemotions() {
		all = append(all, spec.Warning{
			Code:    spec.WarningTakeoverFailed,
			Object:  spec.KindVRRPInstance.Named(d.Instance),
			Message: "a move to " + c.config.Name + " was undone, so it takes over only from a failed director (" + d.Evidence + ")",
			Fix:     spec.FixFailedTakeover(d.Instance),
		})
	}
	return all
}

// Reinstate ends the demotion of an instance and its sync group.
func (c *Confirmer) Reinstate(instance string) { c.reinstate(c.config.Running().GroupOf(instance)) }

// Committed ends the demotions that a write may have repaired. Other writes do not count, because each further attempt of a
// broken director costs seconds of traffic. It does not block.
func (c *Confirmer) Committed(d spec.Desired, changes []spec.Change) {
	for _, demotion := range c.listDemotions() {
		if slices.ContainsFunc(changes, func(change spec.Change) bool { return affects(d, change, demotion.Instance) }) {
			c.reinstate(d.GroupOf(demotion.Instance))
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, change := range changes {
		if change.Kind == spec.KindVRRPInstance && change.Value == nil {
			delete(c.results, change.Key)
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

func (c *Confirmer) demote(group []string, evidence string) {
	c.mu.Lock()
	for _, name := range group {
		c.demotions[name] = evidence
	}
	c.mu.Unlock()

	c.config.Changed()
	c.post(c.saveDemotions)
}

func (c *Confirmer) reinstate(group []string) {
	c.mu.Lock()
	before := len(c.demotions)
	maps.DeleteFunc(c.demotions, func(name, _ string) bool { return slices.Contains(group, name) })
	changed := len(c.demotions) < before
	c.mu.Unlock()

	if changed {
		c.config.Changed()
		c.post(c.saveDemotions)
	}
}

func (c *Confirmer) listDemotions() (all []Demotion) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(c.demotions)) {
		all = append(all, Demotion{Instance: name, Evidence: c.demotions[name]})
	}
	return all
}

func (c *Confirmer) loadDemotions() {
	stored, err := c.config.Ledger.Entries()
	if err != nil {
		c.config.Log.Warn("cannot read which takeovers have failed", "error", err)
	}

	for _, d := range stored {
		c.demotions[d.Instance] = d.Evidence
	}
}

// saveDemotions is a task of Run, so that an undo never waits for the disk.
func (c *Confirmer) saveDemotions(context.Context) {
	if err := c.config.Ledger.Set(c.listDemotions()...); err != nil {
		c.config.Log.Warn("cannot store which takeovers have failed", "error", err)
	}
}
