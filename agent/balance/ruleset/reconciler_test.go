package ruleset

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestProblem_QuotesAWriteErrorVerbatim(t *testing.T) {
	t.Parallel()
	r := New(Standalone(slog.New(slog.DiscardHandler)))
	r.known = true
	needed := element{list: list{role: marks}}
	r.desired.services["web"] = service{family: spec.IPv4, feature: "source_nat", elements: []element{needed}}

	r.pass(func(failing *table, _ layout) {
		failing.missing = map[element]bool{needed: true}
		failing.failure.Set(errors.New("100% full"))
	})

	const want = "cannot write the nftables rules for source_nat: 100% full"
	if got := r.Problem("web"); got != want {
		t.Errorf("problem = %q, want %q", got, want)
	}
}
