package matrix

import (
	"maps"
	"slices"
	"testing"
)

func TestPrintedRowsCanBeRun(t *testing.T) {
	t.Parallel()
	for _, want := range slices.AppendSeq(Draw(1), maps.Values(Fixed())) {
		if got, err := ParseRow(want.String()); got != want || err != nil {
			t.Errorf("%s is read as %s: %v", want, got, err)
		}
	}
}

func TestParseRowRejectsMistakes(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "tunnel", "dr,nat", "tcp-check,page-moves"} {
		if r, err := ParseRow(text); err == nil {
			t.Errorf("%q is read as %s", text, r)
		}
	}
}

func TestEveryExtraValueHasAFixedRow(t *testing.T) {
	t.Parallel()
	fixed := slices.Collect(maps.Values(Fixed()))

	for _, d := range dimensions {
		for _, v := range d.extra {
			if !slices.ContainsFunc(fixed, func(r Row) bool { return r.Has(v) }) {
				t.Errorf("no row has %s", v)
			}
		}
	}
}
