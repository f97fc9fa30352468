// Package checkscript implements the resource lvs_check_script.
package checkscript

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// NewResource returns the resource lvs_check_script.
func NewResource() resource.Resource {
	return lifecycle.NewResource(checkScriptKind(), checkScriptSchema, func() *checkScriptModel { return &checkScriptModel{} })
}

func checkScriptKind() lifecycle.Kind[spec.CheckScript, spec.CheckScriptStatus] {
	k := lifecycle.NewKind(spec.CheckScriptKind)
	k.Dependencies = attribute.Dependencies{"/postgresql/patroni": {"../role"}}
	k.Failure = checkScriptFailure
	k.CheckResults = checkresult.OfScript
	k.Suppressible = suppressible
	k.Rollout = rollout.BackupsFirst[spec.CheckScript](rollout.CarriesAnything)
	k.Rules = conflicts.CheckScript
	k.AtStake = trackingVIPs
	return k
}

// trackingVIPs returns the addresses of the objects that track a script.
func trackingVIPs(s *spec.Snapshot, script string) (vips []netip.Addr) {
	for _, v := range s.VRRPInstances {
		if _, tracks := v.Spec.TrackScripts[script]; tracks {
			vips = append(vips, v.Spec.VIPs()...)
		}
	}
	for _, v := range s.AnycastAddresses {
		if slices.Contains(v.Spec.TrackScripts, script) {
			vips = append(vips, v.Spec.Addresses...)
		}
	}
	return vips
}

// checkScriptFailure explains why a check script fails, and which VRRP instances cannot be active because of it.
func checkScriptFailure(s *spec.Snapshot, name string) (why, consequence string) {
	script := s.CheckScripts[name].Status
	if !script.IsTrouble() || script.Reason == "" {
		return "", ""
	}

	var nowhere []string
	for _, instance := range slices.Sorted(maps.Keys(s.VRRPInstances)) {
		if track, ok := s.VRRPInstances[instance].Spec.TrackScripts[name]; ok && track.Weight == 0 && !track.Inverse {
			nowhere = append(nowhere, instance)
		}
	}
	if nowhere != nil {
		consequence = fmt.Sprintf(". No director can be active for %s, which tracks the script with weight 0, so the "+
			"VIPs are down.", diagnostic.JoinNames(nowhere))

		// A weight would let a database in the wrong role hold the VIPs.
		if check := s.CheckScripts[name].Spec; !check.SelectsRole() {
			consequence += " With a negative weight, the director with the highest priority keeps them."
		}
	}

	return fmt.Sprintf("%s fails: %s", name, script.Reason), consequence
}
