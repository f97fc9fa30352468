package view

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the recorded output")

func compareWithRecord(t *testing.T, file, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("if this is intended, run the test with -update (-want +got):\n%s", diff)
	}
}

func TestWholeOutputOfIncidents(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	for _, name := range slices.Sorted(maps.Keys(incidents)) {
		fmt.Fprintf(&got, "=== %s\n", name)
		PrintCluster(Screen{Writer: &got}, pairOf(incidents[name].d1, incidents[name].d2))
	}
	compareWithRecord(t, "testdata/incidents.txt", got.String())
}
