package doctor

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// otherWarning reports the agent's warnings that no earlier cause has found.
func otherWarning() Cause {
	return Cause{
		Name:    "warning",
		Symptom: "The agent reports another warning, or an object is out of service",
		Remedy:  "Follow the finding",
		find:    findOtherWarning,
	}
}

func findOtherWarning(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	for _, p := range d.problems().Of(d.Status.Name) {
		w := p.Warning
		if p.Severity == spec.Notice || d.isDetailedEarlier(w) {
			continue
		}

		if w.Object.Kind == "" {
			w.Object.Name = "lvs-agent" // the message names the file or setting
		}
		w.Director = "" // doctor runs on that director
		all = append(all, w)
	}
	return all, nil
}

// isDetailedEarlier reports whether an earlier cause covers a problem.
func (d *Director) isDetailedEarlier(w spec.Warning) bool {
	switch w.Code {
	case spec.WarningDegraded, spec.WarningIPVSMissing, spec.WarningDrift, spec.WarningServiceDown:
		// These have the causes agent_down, ipvs_missing, table_differs and serving.
		return true
	case spec.WarningInstanceFault, spec.WarningServiceDegraded, spec.WarningServerUnhealthy, spec.WarningScriptFailing,
		spec.WarningBGPSession, spec.WarningAnycastNotAdvertised:
		return d.hasFound("ipvs_missing", "scheduler_missing", "agent_down")
	case spec.WarningFirewallDrops:
		_, err := d.firewall()
		return err == nil
	case spec.WarningClientsUnanswered:
		if d.hasFound("server_lacks_address", "server_lacks_route") {
			return true
		}
	case spec.WarningDuplicateAddress:
		if d.hasFound("server_answers_arp", "adverts_unheard", "adverts_at_odds", "adverts_dropped") {
			return true
		}
	}
	return d.found.Contains(w)
}
