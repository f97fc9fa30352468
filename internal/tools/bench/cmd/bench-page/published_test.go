package main

import (
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func TestPublishedFiguresMatchTheResults(t *testing.T) {
	t.Parallel()
	r, err := readResults(filepath.Join(root, bench.PublishedDir))
	if err != nil {
		t.Fatal(err)
	}
	out := publishedPaths(root)
	files, err := render(r, out)
	if err != nil {
		t.Fatal(err)
	}
	files[filepath.Join(root, "docs/guides/benchmarks.md")] = files[out.page]
	for file, want := range files {
		if read(t, file) != want {
			t.Errorf("%s does not match the results: run make bench-page", file)
		}
	}
}
