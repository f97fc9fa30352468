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

	var objects []spec.Subject
	for _, name := range slices.Sorted(maps.Keys(d.Own.VRRPInstances)) {
		objects = append(objects, spec.KindVRRPInstance.Named(name))
	}
	for _, name := range slices.Sorted(maps.Keys(d.Own.VirtualServers)) {
		objects = append(objects, spec.KindVirtualServer.Named(name))
	}

	for _, object := range objects {
		for _, w := range serving.Unprotected(d.Own, object) {
			if !slices.ContainsFunc(found, func(earlier spec.Warning) bool { return earlier.Code == w.Code }) {
				found = append(found, w)
			}
		}
	}
	return found, nil
}
