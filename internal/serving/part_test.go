package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestPart(t *testing.T) {
	t.Parallel()
	const active, backup = spec.InstanceActive, spec.InstanceBackup
	instance, address := spec.KindVRRPInstance.Named("vi"), spec.KindAnycastAddress.Named("any")
	web := spec.KindVirtualServer.Named("web")
	for name, c := range map[string]struct {
		director *spec.Snapshot
		object   spec.Subject
		reason   string
		carries  bool
	}{
		"active instance":        {proxy(active, ""), instance, "ok", true},
		"backup instance":        {proxy(backup, ""), instance, "ok", false},
		"instance in fault":      {proxy(spec.InstanceFault, ""), instance, "ineligible", false},
		"holder of a dead proxy": {proxy(active, "no tracker_fails"), instance, "tracker_fails", true},
		"missing instance":       {proxy(active, ""), spec.KindVRRPInstance.Named("other"), "not_configured", false},
		"advertised address":     {director(spec.AnycastAdvertised), address, "ok", true},
		"address of last resort": {director(spec.AnycastLastResort), address, "ok", true},
		"withdrawn address":      {director(spec.AnycastWithdrawn), address, "ineligible", false},
		"missing address":        {proxy(active, ""), address, "not_configured", false},
		"service on the holder":  {director(active, passing), web, "ok", true},
		"service on a backup":    {director(backup, passing), web, "ok", false},
		"failing service":        {director(active, failing), web, "checks_fail", true},
		"missing service":        {proxy(active, ""), web, "not_configured", false},
		"object without clients": {proxy(active, ""), spec.KindCheckScript.Named("db"), "ok", false},
	} {
		if able, carries := serving.Part(c.director, c.object); string(able.Reason) != c.reason || carries != c.carries {
			t.Errorf("%s: %+v and carries = %t, want %s and %t", name, able, carries, c.reason, c.carries)
		}
	}
}
