package main

import (
	"errors"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func TestOnlyLinesWithASettingCount(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		"main.tf":    {Data: []byte("# A comment.\nblock {\n\n  a = { b = 1 } # why\n}\n")},
		"etc/a.conf": {Data: []byte("url { \\\n  # A comment.\n  } \\\nlast")},
	}
	if got, err := countLines(files); got != 4 || err != nil {
		t.Errorf("got %d (%v), want 4", got, err)
	}
}

func TestOnlyAGuaranteedConnectionMissesABound(t *testing.T) {
	t.Parallel()
	for allowed, want := range map[loss][]string{oneBackend: nil, someTraffic: nil, noConnection: {"  broken connections"}} {
		var r bench.Report
		report(&r, row{loss: allowed}, outcome{failed: 1, broken: []error{errors.New("reset")}}, outcome{})

		var missed []string
		for _, line := range r.Lines {
			if line.Missed {
				missed = append(missed, line.What)
			}
		}
		if diff := cmp.Diff(want, missed); diff != "" {
			t.Errorf("missed bounds with loss %d (-want +got):\n%s", allowed, diff)
		}
	}
}
