package httpserver

import (
	"bytes"
	"net/netip"
	"os"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestTLSFilesAreTheSameHoweverTheyWereSaved(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue("server", netip.MustParseAddr("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	clean := TLSFiles{Cert: cert, Key: key, ClientCA: ca.File()}
	want := clean.Certificates()
	if len(want) != 2 || clean.Check() != nil {
		t.Fatal(want, clean.Check())
	}
	read := func(path string) []byte {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	// The CA comes first, and the files are those of a Windows editor.
	for path, text := range map[string][]byte{cert: slices.Concat(read(ca.File()), read(cert)), key: read(key), ca.File(): read(ca.File())} {
		text = append([]byte("\ufeffsubject=CN = x\r\n"), bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))...)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := clean.Check(); err != nil || !slices.Equal(clean.Certificates(), want) {
		t.Errorf("read %v, %v; want %v", clean.Certificates(), err, want)
	}
}
