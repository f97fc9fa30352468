package bench

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
)

func TestMeasure_ContinuesAfterAFailedPart(t *testing.T) {
	t.Parallel()
	p := Parts{command: "vrrp", reports: t.TempDir()}
	failures := map[string]error{"first": errors.New("no adverts")}
	_, err := p.Measure(t.Context(), []string{"first", "second"}, func(_ context.Context, part string, _ *Report) error {
		return failures[part]
	})
	if !errors.Is(err, failures["first"]) {
		t.Errorf("got %v, want the first part's error", err)
	}
	saved, err := ReadReports(p.reports)
	if got := slices.Sorted(maps.Keys(saved)); err != nil || !slices.Equal(got, []string{"vrrp-second"}) {
		t.Errorf("saved %v (%v), want only vrrp-second", got, err)
	}
}
