package doctor

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func unprotected() Cause {
	return Cause{
		Name:    "unprotected",
		Symptom: "Advice: a failover or a failed server would cost traffic that a setting can save",
		Remedy:  "Add the line that it prints, or suppress its code with `--meant`",
		Advises: true,
		find:    findUnprotected,
	}
}

func findUnprotected(_ context.Context, d *Director) (found spec.Warnings, _ error) {
	if d.Own == nil || len(d.PartnerEndpoints) == 0 {
		return nil, nil
	}

	// A director has one lvs_ipvs_settings, and thousands of services may lack the same line.
	addOnce := func(w spec.Warning) {
		if !slices.ContainsFunc(found, func(earlier spec.Warning) bool { return earlier.Code == w.Code }) {
			found = append(found, w)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		for _, r := range serving.Unmet(d.Desired, name) {
			w := spec.Warning{Code: r.Code, Object: spec.KindVRRPInstance.Named(name), Message: r.Risk, Fix: fixToPaste(r)}
			if r.Resource == serving.SettingsResource {
				addOnce(w)
			} else {
				found = append(found, w)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(d.Own.VirtualServers)) {
		service := d.Own.VirtualServers[name]
		unchecked := serving.UncheckedServers(service.Spec, spec.Specs(service.RealServers))
		for _, w := range unchecked.About(spec.KindVirtualServer.Named(name)) {
			addOnce(w)
		}
	}
	return found, nil
}

// fixToPaste returns the instruction for a requirement. It is one line that ends with the setting, because any further line of
// a remedy is a shell command.
func fixToPaste(r serving.Requirement) string {
	if r.Attribute == "" {
		return r.Decision
	}

	fix := "add this line to " + r.Place()
	if r.NeedsAgents {
		fix = "unless a director still runs keepalived, " + fix
	}
	if r.Decision != "" {
		fix += " (" + r.Decision + ")"
	}
	return fix + ": " + r.Line()
}
