package view

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRuleOfManyInstancesIsPrintedOnce(t *testing.T) {
	t.Parallel()
	now := time.Now()
	verdict := &spec.Serving{Explanations: map[string][]spec.Explanation{}}
	for i := range 250 {
		name := fmt.Sprint("web", i)
		verdict.Explanations[name] = []spec.Explanation{{Holder: "d2", Ruling: spec.Ruling{
			Rule: spec.RuleDamped, Candidate: "d1", Detail: "it flaps", Until: now.Add(time.Minute), Fix: "on d2, run:\nlvs-agent failover " + name,
		}}}
	}

	c := pairOf([]change{active}, nil)
	c.Serving = verdict

	var all, named strings.Builder
	printExplanations(Screen{Writer: &all}, c, nil, now)
	printExplanations(Screen{Writer: &named}, c, []string{"web77"}, now)

	want := `
PLACEMENT: web0: d2 has the VIPs, and d1 stays backup, because it flaps
  Expires in 1m0s.
  On d2, run:
    lvs-agent failover web0
  The same applies to web1, web10, web100 and 246 more. For details, add --instance NAME.
`
	if diff := cmp.Diff(want, all.String()); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
	if !strings.HasSuffix(named.String(), "failover web77\n") {
		t.Errorf("printed:\n%s", &named)
	}
}

func TestPlacementAddsNoSecondCommand(t *testing.T) {
	t.Parallel()
	for name, incident := range incidents {
		var out strings.Builder
		PrintCluster(Screen{Writer: &out}, pairOf(incident.d1, incident.d2))

		before, placement, _ := strings.Cut(out.String(), "PLACEMENT:")
		if strings.Contains(before, "NEXT:") && strings.Contains(placement, "lvs-agent ") {
			t.Errorf("%s:\n%s", name, &out)
		}
	}
}

func TestEachFormOfStatusExplainsThePlacement(t *testing.T) {
	t.Parallel()
	c := draining(time.Now())
	c.Serving = &spec.Serving{Explanations: map[string][]spec.Explanation{
		"web": {{Ruling: spec.Ruling{Rule: spec.RuleFailedOver, Detail: "\x1b[2J"}}},
	}}

	var one, cluster, asJSON strings.Builder
	PrintStatus(Screen{Writer: &one}, *c.Directors[0].Status, c.Serving, time.Now())
	PrintCluster(Screen{Writer: &cluster}, c)
	if err := PrintClusterJSON(&asJSON, c); err != nil {
		t.Fatal(err)
	}

	for got, want := range map[string]string{one.String(): "stays backup", cluster.String(): "stays backup", asJSON.String(): "failed_over"} {
		if !strings.Contains(got, want) || strings.Contains(got, "\x1b") {
			t.Errorf("printed %q", got)
		}
	}
}
