package main

import (
	"io"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func partsIn(t *testing.T, dir string) []string {
	t.Helper()
	reports, err := bench.ReadReports(dir)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(reports))
}

func TestEveryResultIsQuotedByAPage(t *testing.T) {
	t.Parallel()
	quoted, err := quotedParts()
	if err != nil {
		t.Fatal(err)
	}

	committed := partsIn(t, filepath.Join(root, bench.PublishedDir))
	if diff := cmp.Diff(quoted, committed); diff != "" {
		t.Errorf("result files (-quoted by the README or a guide +committed):\n%s", diff)
	}
}

func TestUnquotedPartIsNotPublished(t *testing.T) {
	t.Parallel()
	fresh, committed := t.TempDir(), t.TempDir()
	for _, report := range []bench.Report{{Part: "vrrp-vip"}, {Part: "vrrp-flood"}} {
		if err := report.Write(fresh); err != nil {
			t.Fatal(err)
		}
	}

	if err := publish(io.Discard, fresh, committed, []string{"vrrp-cpu", "vrrp-vip"}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"vrrp-vip"}, partsIn(t, committed)); diff != "" {
		t.Errorf("published (-want +got):\n%s", diff)
	}
}
