package rules

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what a decision tells the operator. Nothing here changes an outcome.

// advise replaces the advice to fail over if that would be rejected, or would not help.
func (c Case) advise(d Decision) Decision {
	if d.Outcome == Move {
		return d.endedBy("")
	}
	if d.Failover.Command == "" || c.isBlind() {
		return d
	}

	c.Cause = Failover // no row advises a failover for this cause, so the recursion ends
	request := Decide(c)
	failsToo := c.Candidate.showsFailure() || c.Candidate.Troubled

	switch {
	case request.Outcome != Move:
		return d.endedBy(request.Fix)
	case failsToo:
		return d.endedBy(c.Candidate.repair())
	case c.Holder.failsOnlyWitness():
		return c.adviseOnProbes(d)
	}

	d.Failover.Condition = "if clients fail too, and you want to move the VIP to " + c.Candidate.Director.Name
	return d
}

// failsOnlyWitness reports whether failed probes are the only evidence against a director.
func (s Standing) failsOnlyWitness() bool {
	return s.Status.LocalService.Verdict != spec.VerdictNo && !s.hasLostNetwork() && s.MayBeFailing()
}

// adviseOnProbes is cautious, because a firewall may stop only the directors. A failover would then break working connections,
// and no witness could confirm or undo it.
func (c Case) adviseOnProbes(d Decision) Decision {
	if path := c.Holder.Status.Path; !path.Refused || path.Filtered {
		return d.endedBy(c.Holder.repair())
	}

	d.Failover.Condition = "a firewall may refuse only the directors. If clients are refused too, and you want to move the VIP to " +
		c.Candidate.Director.Name
	d.Fix = "if clients are refused too, " + d.Fix
	return d
}

// despiteFailure continues the comparison of the priorities with why the holder's failure does not outweigh them.
func (c Case) despiteFailure() string {
	holder := c.Holder
	switch {
	case c.Cause != Yield:
		return ""
	case failsService(holder.Member) && !holder.yieldsOn(spec.YieldOnService):
		return `; the active director's service fails, but yield_on lacks "service"`
	case holder.hasLostNetwork() && !holder.yieldsOn(spec.YieldOnNetwork):
		return `; the active director's network fails, but yield_on lacks "network"`
	case holder.failsOnlyWitness():
		return "; test connections to the VIP fail, but that alone does not cause a failover"
	}
	return "; nothing proves that it would serve better"
}

// run returns the advice to run a command of the agent on the director.
func (s Standing) run(command string) string {
	return spec.FixByRunning("on "+spec.Printable(s.Director.Name)+", run", "lvs-agent "+command)
}

func (s Standing) repair() string { return "to find the cause " + s.run("doctor") }

func (s Standing) listTrackers() string {
	return "to see the trackers " + s.run("status --instance "+s.instance())
}

func (s Standing) failOver() string { return s.run("failover " + s.instance()) }

// undoFailover has a condition, because the command returns the VIPs to a director whose fault no check may show.
func (s Standing) undoFailover() string {
	condition := "when the maintenance is over "
	if s.FailedTakeover != "" || s.Status.FailedTakeover != "" {
		condition = "after you have repaired the listening addresses, firewall, routes or hooks "
	}
	return condition + s.run("failover --undo "+s.instance())
}

// instance returns the director's own name for the virtual router.
func (s Standing) instance() string {
	isSame := func(name string) bool {
		v := s.Director.VRRPInstances[name].Spec
		return v.VirtualRouterID == s.Spec.VirtualRouterID && slices.Equal(v.VIPs(), s.Spec.VIPs())
	}

	if !isSame(s.object.Name) {
		for name := range s.Director.VRRPInstances {
			if isSame(name) {
				return name
			}
		}
	}
	return s.object.Name
}
