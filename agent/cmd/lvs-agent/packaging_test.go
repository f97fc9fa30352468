package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/release/agentinfo"
)

func TestPackagingDescriptionIsCurrent(t *testing.T) {
	want, err := json.MarshalIndent(agentinfo.Agent{StateLayout: store.SchemaVersion, Root: agentinfo.Describe(withoutHostDefaults(t))}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')

	path := filepath.Join("../../..", agentinfo.File)
	if os.Getenv("WRITE_AGENT_INFO") != "" {
		if err := os.WriteFile(path, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(string(want), string(read(t, path))); diff != "" {
		t.Errorf("%s is stale: run make generate (-want +got):\n%s", agentinfo.File, diff)
	}
}

func TestPackagingDescriptionYieldsTheSameManPages(t *testing.T) {
	t.Parallel()
	described := agentinfo.Describe(rootCommand()).Tree()
	if diff := cmp.Diff(manPages(t, rootCommand()), manPages(t, described)); diff != "" {
		t.Errorf("agentinfo.Command lacks something that the man pages show (-want +got):\n%s", diff)
	}
}

// withoutHostDefaults returns the commands without the defaults that come from this host's name and environment.
func withoutHostDefaults(t *testing.T) *cobra.Command {
	t.Helper()
	t.Setenv("LVS_ENDPOINT", "")
	t.Setenv("LVS_CA_CERT_FILE", "")
	root := rootCommand()

	initCmd, _, err := root.Find([]string{"init"})
	if err != nil {
		t.Fatal(err)
	}
	initCmd.Flag("name").DefValue = "HOSTNAME"
	return root
}

// manPages returns the man pages of all commands, by file name.
func manPages(t *testing.T, root *cobra.Command) map[string]string {
	t.Helper()
	dir := t.TempDir()
	root.DisableAutoGenTag = true
	if err := doc.GenManTree(root, nil, dir); err != nil {
		t.Fatal(err)
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string]string{}
	for _, e := range entries {
		pages[e.Name()] = string(read(t, dir, e.Name()))
	}
	return pages
}
