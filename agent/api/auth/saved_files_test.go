package auth

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTokensAreTheSameHoweverTheFileWasSaved(t *testing.T) {
	t.Parallel()
	clean := "# NAME SCOPE HASH\n" + line("a", "write", "one", "") + line("b", "read", "two", "")
	var wide []byte
	for _, b := range []byte(clean) {
		wide = append(wide, b, 0)
	}
	for name, text := range map[string][]byte{
		"clean":           []byte(clean),
		"byte-order mark": []byte("\ufeff" + clean),
		"Windows":         []byte(strings.ReplaceAll(clean, "\n", "\r\n")),
		"UTF-16":          append([]byte("\xff\xfe"), wide...),
		"trailing spaces": []byte(strings.ReplaceAll(clean, "\n", " \t\n")),
	} {
		path := filepath.Join(t.TempDir(), "tokens")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		tokens, err := LoadTokens(path, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		one, okOne := tokens.find("one")
		two, okTwo := tokens.find("two")
		if !okOne || !okTwo || one.scope != ScopeWrite || two.scope != ScopeRead {
			t.Errorf("%s: read %v and %v", name, one, two)
		}
	}
}

func TestTokenFileThatIsTooLongIsRejected(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tokens")
	text := append(bytes.Repeat([]byte("#"), maxTokenFile), "\n"+line("a", "write", "one", "")...)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := LoadTokens(path, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), path+" has more than 1024 KiB") {
		t.Errorf("error %v", err)
	}
}
