package provider

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestApplyWarnsOfNewChecksThatFail(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	for _, d := range directors {
		d.report(func(s *spec.Status) {
			s.CheckScripts = amended(s.CheckScripts, func(_ string, v *spec.CheckScriptStatus) {
				v.Check = spec.CheckFacts{At: time.Now(), Reason: "status 404"}
			})
		})
		d.reportServers(func(address string, v *spec.RealServerStatus) {
			v.Check = &spec.CheckFacts{At: time.Now(), Passed: address == "192.0.2.21:80", Reason: "no route to host"}
		})
	}

	w := quickWorkspace(t, "", providerBlock(directors, ""))
	w.write(t, "servers.tf", twoServers().hcl())
	w.write(t, "script.tf", `
resource "lvs_check_script" "proxy" {
  name = "proxy"
  http = { port = 80, path = "/helthz" }
}`)
	out := strings.Join(strings.Fields(w.must(t, "apply", "-auto-approve")), " ")

	for _, want := range []string{
		"proxy passes on no director. On d1: status 404",
		"web/192.0.2.22:80 passes on no director. On d1: no route to host",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the apply does not say %q:\n%s", want, out)
		}
	}
}
