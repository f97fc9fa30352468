package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/lvs-director/terraform-provider-lvs/agent/store"
)

// The packages contain files that are made from the program: man pages, completions, and the script that knows the
// layout of the state. `make package-files` has this test write them to PACKAGE_FILES.
func TestPackageFiles(t *testing.T) {
	t.Parallel()
	dir := os.Getenv("PACKAGE_FILES")
	if dir == "" {
		dir = t.TempDir()
	}
	root := rootCommand()
	root.InitDefaultCompletionCmd()
	pages := manPages(t, root)
	for name, text := range pages {
		writeCompressed(t, filepath.Join(dir, "man", name+".gz"), text)
	}
	for _, c := range root.Commands() {
		page := string(pages["lvs-agent-"+c.Name()+".8"])
		if c.IsAvailableCommand() && !strings.Contains(page, ".SH SYNOPSIS") { // help is not
			t.Errorf("the man page of %s is %q", c.CommandPath(), page)
		}
	}

	for name, generate := range map[string]func(*bytes.Buffer) error{
		"lvs-agent.bash": func(b *bytes.Buffer) error { return root.GenBashCompletionV2(b, true) },
		"lvs-agent.zsh":  func(b *bytes.Buffer) error { return root.GenZshCompletion(b) },
		"lvs-agent.fish": func(b *bytes.Buffer) error { return root.GenFishCompletion(b, true) },
	} {
		var text bytes.Buffer
		if err := generate(&text); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, "completions", name), text.Bytes())
	}

	script := string(read(t, "../../packaging/scripts/preinstall.sh"))
	filled := strings.Replace(script, "@LAYOUT@", strconv.Itoa(store.SchemaVersion), 1)
	if filled == script || strings.Contains(filled, "@") {
		t.Errorf("the script does not have one place for the layout of the state:\n%s", filled)
	}
	write(t, filepath.Join(dir, "preinstall.sh"), []byte(filled))
	writeCompressed(t, filepath.Join(dir, "changelog.gz"), read(t, "../../../CHANGELOG.md"))
	writeCompressed(t, filepath.Join(dir, "debian-changelog.gz"), debianChangelog())
}

// debianChangelog returns a changelog with one entry, for the version and time that `make packages` exports.
func debianChangelog() []byte {
	seconds, _ := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64) // unset outside of make
	return fmt.Appendf(nil, "lvs-agent (%s) unstable; urgency=medium\n\n  * See NEWS.gz.\n\n -- %s  %s\n",
		strings.Replace(os.Getenv("VERSION"), "-", "~", 1), "lvs-director <lvs-director@users.noreply.github.com>",
		time.Unix(seconds, 0).UTC().Format(time.RFC1123Z))
}

// manPages returns the man pages of all commands, by file name.
func manPages(t *testing.T, root *cobra.Command) map[string][]byte {
	t.Helper()
	dir := t.TempDir()
	for _, c := range append(root.Commands(), root) {
		c.DisableAutoGenTag = true
	}
	header := &doc.GenManHeader{Section: "8", Source: "lvs-agent", Manual: "Linux Virtual Server"}
	if err := doc.GenManTree(root, header, dir); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string][]byte{}
	for _, e := range entries {
		pages[e.Name()] = read(t, dir, e.Name())
	}
	return pages
}

func writeCompressed(t *testing.T, path string, text []byte) {
	t.Helper()
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err == nil {
		_, err = w.Write(text)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, packed.Bytes())
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
}
