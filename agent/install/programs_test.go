package install

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAddProgramsKeepsExistingGrants(t *testing.T) {
	t.Parallel()
	const (
		before  = "tracked_files = [\"/a\"]\nprogram \"/old\" { user = \"nobody\" } # no final newline"
		differs = "\ntracked_files = [\"/b\"]\n\nprogram \"/old\" { user = \"root\" }\n"
		missing = "\nprogram \"/new\" {\n  user = \"root\"\n}\n"
	)
	d := Director{Dir: t.TempDir(), Programs: differs + missing}
	path := filepath.Join(d.Dir, ConfigFile)
	if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{missing, ""} {
		added, skipped, err := d.AddPrograms()
		after, _ := os.ReadFile(path)
		if err != nil || added != want || skipped != differs || string(after) != before+missing {
			t.Errorf("added %q, skipped %q, %v:\n%s", added, skipped, err, after)
		}
	}
}
