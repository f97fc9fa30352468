package check

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// results counts a row of results, "+" for a success and "-" for a failure. It returns the health after each of them in
// the same notation.
func results(c counter, row string) string {
	var verdicts strings.Builder
	for _, r := range row {
		result := spec.Healthy
		if r == '-' {
			result = spec.Unhealthy
		}
		c = c.after(result)
		switch c.health {
		case spec.Healthy:
			verdicts.WriteByte('+')
		case spec.SuspectedUnhealthy:
			verdicts.WriteByte('?')
		default:
			verdicts.WriteByte('-')
		}
	}
	return verdicts.String()
}

func TestCounter(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		rise, fall int
		row, want  string
	}{
		"the first pass decides at once":               {5, 5, "+", "+"},
		"the first failures are a suspicion":           {5, 3, "---", "??-"},
		"and a pass after them decides at once":        {5, 3, "--+-", "??++"},
		"one failure is enough where that is asked":    {5, 1, "-", "-"},
		"fall failures in a row take it out":           {1, 3, "+---", "+++-"},
		"a pass in between begins the count again":     {1, 3, "+--+--+---", "+++++++++-"},
		"rise passes in a row bring it back":           {3, 1, "-+++", "---+"},
		"a failure in between begins the count again":  {3, 1, "-++-+++", "------+"},
		"one is at once":                               {1, 1, "+-+-", "+-+-"},
		"the count begins again after a change":        {2, 2, "+--++--", "++--++-"},
		"a count that nobody set is one":               {0, 0, "+-+", "+-+"},
		"more failures than needed do not count twice": {1, 2, "+-----+", "++----+"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(tt.want, results(counter{rise: tt.rise, fall: tt.fall}, tt.row)); diff != "" {
				t.Errorf("verdicts after %s (-want +got):\n%s", tt.row, diff)
			}
		})
	}
}

func TestCounterOfAChangedCheck(t *testing.T) {
	t.Parallel()
	old := counter{rise: 3, fall: 3}.after(spec.Healthy).after(spec.Unhealthy).after(spec.Unhealthy)
	for name, tt := range map[string]struct {
		decisive  bool
		row, want string
	}{
		"its own counts decide":                      {false, "--+-----++++", "+++++++-----"},
		"the first result decides where it is hasty": {true, "-+++++", "-----+"},
	} {
		c := old.redefined(5, 5, tt.decisive)
		if c.health != spec.Healthy {
			t.Errorf("the verdict became %s before the new check's first result", c.health)
		}
		if diff := cmp.Diff(tt.want, results(c, tt.row)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	down := counter{rise: 3, fall: 1}.after(spec.Unhealthy).redefined(3, 3, false)
	if diff := cmp.Diff("+", results(down, "+")); diff != "" {
		t.Errorf("the new check's first pass decides (-want +got):\n%s", diff)
	}
}

func FuzzCounter(f *testing.F) {
	f.Add(1, 3, []byte("+---+"))
	f.Fuzz(func(t *testing.T, rise, fall int, row []byte) {
		rise, fall = max(1, rise&7), max(1, fall&7)
		c := counter{rise: rise, fall: fall, firstDecides: true}
		inARow, last := 0, spec.HealthUnknown
		for i, b := range row {
			result, needed := spec.Healthy, rise
			if b&1 == 1 {
				result, needed = spec.Unhealthy, fall
			}
			if inARow++; result != last {
				inARow, last = 1, result
			}
			before := c.health
			c = c.after(result)
			switch changed := c.health != before; {
			case i == 0 && c.health != result:
				t.Fatalf("the first result did not decide")
			case changed && c.health != result:
				t.Fatalf("the verdict turned against the result")
			case inARow >= needed && c.health != result:
				t.Fatalf("%d in a row did not decide", inARow)
			case i > 0 && changed && inARow < needed:
				t.Fatalf("%d in a row decided", inARow)
			}
		}
	})
}
