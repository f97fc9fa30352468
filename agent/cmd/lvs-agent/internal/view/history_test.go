package view

import (
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyACompleteHistoryHasNoChanges(t *testing.T) {
	for want, history := range map[string]spec.History{
		"no changes":            {Complete: true},
		"Changes by team up to": {Gaps: []spec.HistoryGap{{Caller: "team", Until: time.Now()}}},
		"Changes by any caller": {Gaps: []spec.HistoryGap{{Until: time.Now()}}},
		"Large changes (2)":     {Abridged: 2},
		"raise --limit":         {Limited: true},
	} {
		var out strings.Builder
		PrintHistory(ScreenOf(&out), history)

		if got := out.String(); !strings.Contains(got, want) || strings.Contains(got, "no changes") != history.Complete {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}
