package tokenfile

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func fileWith(t *testing.T, text string) File {
	t.Helper()
	f := File{Path: filepath.Join(t.TempDir(), "tokens"), StateDir: t.TempDir()}
	if err := os.WriteFile(f.Path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return f
}

func wantTokens(t *testing.T, f File, secrets ...string) {
	t.Helper()
	entries, err := f.List()
	if err != nil || !slices.EqualFunc(entries, secrets, func(e spec.TokenInfo, secret string) bool { return e.Hash == Hash(secret) }) {
		t.Errorf("tokens = %v, %v; want those of %q", entries, err, secrets)
	}
}

var added = spec.TokenInfo{Name: "new", Scope: "read", Hash: Hash("new")}

func TestAddKeepsTheOtherTokens(t *testing.T) {
	entry := "old write " + Hash("old")
	for _, text := range []string{entry + "\n", entry, "\uFEFF# comment\r\n" + entry + "\r\n", "old\n"} {
		f := fileWith(t, text)
		for range 2 {
			if err := f.Add(added); err != nil {
				t.Errorf("%q: %v", text, err)
			}
		}
		wantTokens(t, f, "old", "new")
		if err := f.Add(spec.TokenInfo{Name: "new", Scope: "write", Hash: Hash("other")}); err == nil {
			t.Error("a name was used twice")
		}
	}
}

func TestAddDoesNotCompleteATruncatedLine(t *testing.T) {
	if err := fileWith(t, "old write "+Hash("old")+" ").Add(added); err == nil {
		t.Error("a line without its expiry became valid")
	}
}

func TestRevokeRemovesEveryEntryOfTheToken(t *testing.T) {
	const bare = "0123456789abcdef0123456789abcdef"
	f := fileWith(t, "ci write "+Hash(bare)+"\nkept read "+Hash("kept")+"\n"+bare+"\nalias write "+Hash(bare)+"\n")
	if remaining, err := f.Revoke("ci"); remaining != 1 || err != nil {
		t.Errorf("Revoke = %d, %v", remaining, err)
	}
	wantTokens(t, f, "kept")
	if _, err := f.Revoke("ci"); err == nil {
		t.Error("an unknown name is no error")
	}
}

func TestRevokeRecordsTheLatestRevocations(t *testing.T) {
	var text strings.Builder
	for i := range spec.MaxRevokedTokens {
		text.WriteString(auth.RevocationRecord(spec.TokenInfo{Name: "old", Hash: Hash(strconv.Itoa(i))}))
	}
	f := fileWith(t, text.String()+"last write "+Hash("last")+"\n")
	if _, err := f.Revoke("last"); err != nil {
		t.Fatal(err)
	}

	revoked := auth.OpenTokens(f.Path, "", slog.New(slog.DiscardHandler)).Revoked()
	after, _ := f.read()
	if lines := strings.Count(after, "\n"); lines != spec.MaxRevokedTokens || len(revoked) != lines || revoked[0] != Hash("last") {
		t.Errorf("the file has %d lines, and records %v", lines, revoked)
	}
}
