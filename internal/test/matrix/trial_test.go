package matrix

import (
	"errors"
	"testing"
)

func TestTryBelievesOnlyWhatRepeats(t *testing.T) {
	t.Parallel()
	good, slow, open, broken := &Outcome{}, &Outcome{Delayed: 80}, &Outcome{ReachesServer: true}, (*Outcome)(nil)

	for name, test := range map[string]struct {
		// runs has the outcomes of the defaults. Try must use all of them.
		runs []*Outcome
		want Verdict
	}{
		"no finding":                  {[]*Outcome{good}, Passed},
		"a single difference":         {[]*Outcome{slow, good, good}, Passed},
		"two different ones":          {[]*Outcome{slow, open, good}, Passed},
		"a repeated one":              {[]*Outcome{slow, slow}, Failed},
		"one run hides no finding":    {[]*Outcome{slow, good, slow}, Failed},
		"an error hides no finding":   {[]*Outcome{slow, broken, broken, slow}, Failed},
		"an error is no finding":      {[]*Outcome{broken, good}, Passed},
		"errors do not count as good": {[]*Outcome{broken, slow, broken, broken, broken}, NotJudged},
	} {
		left := test.runs
		result := Try(RowOf(NAT), func(Row) (defaults, plain Outcome, _ error) {
			next := left[0]
			left = left[1:]
			if next == broken {
				return defaults, plain, errors.New("no site")
			}
			return served(*next), served(Outcome{}), nil
		})

		if got := result.Verdict(); got != test.want || len(left) > 0 {
			t.Errorf("%s: got %s with %d runs left, want %s", name, got, len(left), test.want)
		}
	}
}

func TestKnownFailureExcusesOnlyItsOwnFindings(t *testing.T) {
	t.Parallel()
	known := []knownFailure{{cause: "it is slow", kinds: []Kind{DelaysMore}, appears: func(r Row) bool { return r.Has(NAT) }}}

	for _, test := range []struct {
		row     Row
		finding Finding
		want    string
	}{
		{RowOf(NAT), Finding{Kind: DelaysMore, Side: Defaults}, "it is slow"},
		{RowOf(DR), Finding{Kind: DelaysMore, Side: Defaults}, ""},
		{RowOf(NAT), Finding{Kind: LosesMore, Side: Defaults}, ""},
		{RowOf(NAT), Finding{Kind: DelaysMore, Side: Plain}, ""},
	} {
		if got := causeAmong(known, test.row, test.finding); got != test.want {
			t.Errorf("%s, %s: got %q, want %q", test.row, test.finding, got, test.want)
		}
	}
}
