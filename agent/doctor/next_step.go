package doctor

import (
	"cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	stepAllowVRRP = "allow VRRP (IP protocol 112) between the directors in both directions, give them the same virtual_router_id " +
		"and authentication, and set unicast = true if the network drops multicast"
	stepReadLog = "look for the first error in the agent's log:\njournalctl -u lvs-agent"
)

// nextSteps has doctor's own fixes for the warnings that it passes on.
var nextSteps = map[spec.WarningCode]string{
	spec.WarningSplitBrain:      stepAllowVRRP,
	spec.WarningAdvertsBlocked:  stepAllowVRRP,
	spec.WarningFirewallDrops:   "allow that traffic in this director's firewall",
	spec.WarningScriptFailing:   "start or repair the service that it checks, or correct the check",
	spec.WarningInstanceFault:   "repair what it names; the instance then rejoins the election by itself",
	spec.WarningServerUnhealthy: "start or repair the service on that server, or correct the health check",
	spec.WarningServiceDegraded: stepReadLog,
	spec.WarningHookFails:       "repair the hook's program or endpoint",
	spec.WarningBFDDown:         "enable BFD for this director on the router, and allow its UDP port in both directions",
	spec.WarningBGPSession:      "compare the addresses, AS numbers and password with the router's, and allow TCP port 179",
	spec.WarningServingUnknown:  spec.FixByRunning("if it lasts, compare the checks of the directors", "lvs-agent status --cluster"),
	spec.WarningNotRedundant:    "repair that director before the next failover or reboot",
	spec.WarningNotServed: "on that director, check that the service runs and listens on the VIP, that the firewall allows its port, " +
		"and that replies have a route to the clients",
}

// nextStep returns the fix that doctor prints. The status refers to doctor for some warnings, which would be circular here.
// That is recognized by the command, because the warning may come from an agent of another version.
func nextStep(w spec.Warning) string {
	if w.RefersToDoctor() {
		return cmp.Or(nextSteps[w.Code], stepReadLog)
	}

	fix := cmp.Or(w.Fix, nextSteps[w.Code])
	_, commands := spec.Warning{Fix: fix}.Parts()
	showsMore := w.Step.Effect == spec.Reads && w.Step.Command != "" && w.Step.Command != spec.DoctorCommand
	if showsMore && len(commands) == 0 && w.Director != "" {
		return spec.FixByRunning(fix+"; for details, run on "+w.Director, w.Step.Command)
	}
	return fix
}
