package site

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// recordOf reads the lines of record.String.
func recordOf(lines [matrix.Clients]string) *record {
	r := &record{start: time.Unix(0, 0)}
	for client, line := range lines {
		for _, server := range line {
			var got response
			if server != '-' {
				got.server = "rs" + string(server)
			}
			r.responses[client] = append(r.responses[client], got)
		}
	}
	return r
}

func TestOutcomeCountsFromTheEventOn(t *testing.T) {
	t.Parallel()
	r := recordOf([matrix.Clients]string{
		"-1111111111111",
		"11111--2222222",
		"11111",
		"2222222222-2-2",
		"22222222222111",
		"-----222222222",
	})
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	r.responses[0][6].isDelayed = true
	r.broken = []time.Time{at(0), at(0), at(9)}

	got := r.outcome(course{start: at(5), renewed: at(8), moved: at(10), end: at(14), drained: "rs1"})
	want := matrix.Outcome{UnservedBefore: 1, Exposure: 0.6, Lost: 13, Delayed: 1, Broken: 2, BrokenNew: 1, Moved: 1, Stranded: 2, OnDrained: 2}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
