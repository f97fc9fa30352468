package serving

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file turns answers into problems, which keep the director and the reason, and get a fix and a step.

var (
	fixDifference = spec.FixByRunning("on the Terraform host, run", "terraform apply")
	fixSplitBrain = spec.FixByRunning("on each of them, run", "lvs-agent doctor")
)

// notServed returns the problem of a service or VIP with this verdict, if it has one. An unreachable director and a holder
// outside the cluster are reported once for all objects.
func notServed(object spec.Subject, served spec.Answer) spec.Warnings {
	switch {
	case served.Reason == TwoHolders:
		return spec.Warnings{splitBrain(object, served.Detail)}
	case served.Verdict == spec.VerdictNo:
		return spec.Warnings{problemOf(served, spec.WarningNotServed, object, "it is not served")}
	case served.Verdict == spec.VerdictUnknown && served.Reason != Unreachable && served.Reason != HeldElsewhere:
		return spec.Warnings{problemOf(served, spec.WarningServingUnknown, object, "it is not known to be served")}
	}
	return nil
}

func notRedundant(object spec.Subject, why spec.Answer) spec.Warning {
	return problemOf(why, spec.WarningNotRedundant, object, "it is not redundant")
}

func splitBrain(object spec.Subject, evidence string) spec.Warning {
	return spec.Warning{
		Code: spec.WarningSplitBrain, Object: object, Reason: string(TwoHolders), Message: evidence,
		Fix: fixSplitBrain, Step: spec.Inspect("", spec.DoctorCommand),
	}
}

func differs(object spec.Subject, why spec.Answer) spec.Warning {
	fix, step := remedyFor(why)
	return spec.Warning{
		Code: spec.WarningDirectorsDiffer, Object: object, Reason: string(why.Reason),
		Message: "director " + why.Director + " differs: " + why.Detail, Fix: fix, Step: step.On(why.Director),
	}
}

func partlyDrained(service spec.Subject, server, evidence string) spec.Warning {
	const choice = "to drain it everywhere (or nowhere, with --undo)"
	command := fmt.Sprintf("lvs-agent drain --cluster %s %s", service.Name, server)
	return spec.Warning{
		Code: spec.WarningPartialDrain, Object: service, Message: evidence, Fix: spec.FixByRunning(choice+", run", command),
		Step: spec.Inspect("complete the drain with "+command+", or end it with --undo", historyCommand),
	}
}

// withUndrain gives a service without weight the command that ends one of its drains, if it has any.
func (c Cluster) withUndrain(w spec.Warning) spec.Warning {
	s := c[w.Director]
	if s == nil || spec.Reason(w.Reason) != NoWeight {
		return w
	}

	servers := s.VirtualServers[w.Object.Name].RealServers
	for _, address := range slices.Sorted(maps.Keys(servers)) {
		if server := servers[address]; inMaintenance(server) && server.Spec.Weight > 0 {
			w.Step = spec.Offer("when "+address+" may get clients again", "lvs-agent drain --cluster --undo "+w.Object.Name+" "+address)
			w.Fix = spec.FixByRunning(w.Step.Condition+", run", w.Step.Command)
			break
		}
	}
	return w
}

// withForwardingFix gives unanswered clients the remedy that the director's probe has found.
func (c Cluster) withForwardingFix(w spec.Warning) spec.Warning {
	if s := c[w.Director]; s != nil && spec.Reason(w.Reason) == Unanswered {
		for _, cause := range s.VirtualServers[w.Object.Name].WarningDetails {
			if cause.Code == spec.WarningClientsUnanswered {
				w.Fix, w.Step = cause.Fix, cause.Step
			}
		}
	}
	return w
}

func problemOf(a spec.Answer, code spec.WarningCode, object spec.Subject, verdict string) spec.Warning {
	fix, step := remedyFor(a)
	return spec.Warning{
		Code: code, Object: object, Message: verdict + ": " + a.String(), Fix: fix,
		Director: a.Director, Reason: string(a.Reason), Evidence: cmp.Or(a.Detail, string(a.Reason)), Step: step,
	}
}

// advised replaces the remedy of a problem with one that has no command.
func advised(w spec.Warning, advice string) spec.Warning {
	w.Fix, w.Step = advice, spec.Step{Advice: advice}
	return w
}

// remedyFor returns the fix, which follows a message that names the director, and the step, which stands alone.
func remedyFor(a spec.Answer) (fix string, _ spec.Step) {
	switch a.Reason {
	case NotConfigured, NoStandby, Differs, Stale:
		return fixDifference, spec.ApplyAgain()
	case PathFails:
		return spec.FixByRunning("on that director, run", spec.DoctorCommand), spec.Inspect("", spec.DoctorCommand)
	}

	const unnamed = "that director"
	return adviceFor(a, unnamed), spec.Inspect(adviceFor(a, cmp.Or(a.Director, unnamed)), inspectionFor(a))
}

// historyCommand shows who changed what.
const historyCommand = "lvs-agent history"

// inspectionFor returns a command that shows more than the status does, or "" if the reason does not determine one.
func inspectionFor(a spec.Answer) string {
	switch a.Reason {
	case NotForwarded, NotProgrammed, SyncBlocked, DuplicateAddress, PathLossy, WitnessIsolated, Intercepted:
		// Doctor reads the firewall and the kernel's table, and probes the network.
		return spec.DoctorCommand
	case WrongSource, VIPRefuses, TakeoverFailed:
		return spec.ListenersCommand
	case NoWeight, NoServers:
		return historyCommand
	case NoRoute:
		return "ip route show table all"
	case CutOff, RouterUnconfirmed, spec.ReasonNoNeighbor, spec.ReasonRouterLost, spec.ReasonRouterDown:
		return "ip neighbor"
	}
	return ""
}

func adviceFor(a spec.Answer, host string) string {
	switch a.Reason {
	case Superseded:
		return fixSuperseded
	case TakeoverFailed:
		return spec.FixFailedTakeover(a.Instance)
	case NotReplicating:
		return fixNotReplicating
	case NoFailover:
		return fixNoFailover
	case SourcesDiffer:
		return "give all directors the same DNS responses, or the same discovery file"
	case WrongSource:
		return "make the program respond from the address that was queried (Unbound: interface-automatic: yes), " +
			"or bind it to the VIP instead of the wildcard address"
	case VIPRefuses:
		return "make the service listen on that VIP (for IPv6 in HAProxy: bind :::80 v4v6), or add the port that it does serve to service_ports"
	case Intercepted:
		return "look for a DNAT or redirect rule on " + host + ", and remove it or exclude the VIP from it"
	case NoWeight:
		return "end a drain, or give a server weight"
	case TrackerUnproven:
		return fixUnclassified
	case TrackerFails:
		return "start or repair the service on " + host + ", or correct its check"
	case ChecksFail, FailOpen, SorryServer:
		return "repair the real servers, or correct the health check"
	case NoServers:
		return "add a real server, or check the source of its discovery"
	case NoRoute:
		return "give " + host + " a route to the real servers"
	case CutOff:
		return "check " + host + "'s cable, switch port and VLAN"
	case spec.ReasonHookFails:
		return "repair the hook or its endpoint; the agent retries it"
	}
	return ""
}
