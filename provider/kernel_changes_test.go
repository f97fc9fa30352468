package provider

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const serviceWithServer = `
resource "lvs_virtual_server" "web" {
  name    = "web"
  address = "192.0.2.100"
  forwarding_method = "dr"
  port    = 80
}
resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = 80
}
`

func TestPlanReportsWhatOtherProgramsDidToTheKernel(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "", providerBlock(directors))
	w.write(t, "main.tf", serviceWithServer)
	w.must(t, "apply", "-auto-approve")

	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	weight := spec.Drift{Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80", Field: "weight", Actual: "0", Want: "1", Repaired: at}
	for _, d := range directors {
		d.report(func(s *spec.Status) {
			s.RevertedDrift = spec.RevertedDrifts{Latest: []spec.RevertedDrift{{Drift: weight, Count: 1, First: at}}, Total: 3}
		})
	}
	const (
		reverted = "real server web/192.0.2.21:80: weight was 0, want 1 (once, at 2026-01-02 03:04:05 UTC) and 2 more"
		foreign  = "tcp/192.0.2.100:8080 on d2"
	)

	environment := w.env
	plan := func(policy string, wantCode, wantForeign int) {
		t.Helper()
		w.env = append(environment[:len(environment):len(environment)], "LVS_ON_UNMANAGED="+policy)
		output, code := w.terraform(t, "plan", "-detailed-exitcode")

		text := strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " ")
		if code != wantCode || strings.Count(text, reverted) != len(directors) || strings.Count(text, foreign) != wantForeign {
			t.Errorf("with %s, the plan exits with %d:\n%s", policy, code, output)
		}
	}

	plan("drift", 0, 0)
	directors["d2"].report(func(s *spec.Status) { s.IPVS.UnmanagedServices = []string{"tcp/192.0.2.100:8080"} })
	plan("warn", 0, 1)
	plan("drift", 2, 1)
	plan("ignore", 0, 0)
}
