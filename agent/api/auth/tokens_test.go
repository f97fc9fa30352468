package auth

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func line(name, scope, secret, expiry string) string {
	return fmt.Sprintf("%s %s sha256:%x %s\n", name, scope, sha256.Sum256([]byte(secret)), expiry)
}

func TestChangedTokenFileIsReadAndAnInvalidOneGrantsNothing(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tokens")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(line("a", "write", "one", ""))
	tokens, err := LoadTokens(path, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	write(line("a", "write", "another", "") + line("b", "read", "two", ""))
	await(t, "the new token is known", func() bool { _, ok := tokens.find("two"); return ok })
	if _, ok := tokens.find("one"); ok {
		t.Error("a token that was removed is still known")
	}
	write("half a li")
	if err := tokens.Reload(); err == nil {
		t.Error("half a line is no error")
	}
	if _, ok := tokens.find("two"); ok {
		t.Error("a token that is no longer in the file is accepted")
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	write(line("c", "write", "three", ""))
	if err := tokens.Reload(); err == nil || !strings.Contains(err.Error(), "chmod 600") {
		t.Errorf("a file that others can read: %v", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	await(t, "what the message says has an effect", func() bool { _, ok := tokens.find("three"); return ok })
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

func TestFileOfOneWordIsAToken(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"secret\r\n", "secret\n", "\nsecret\n"} {
		tokens, err := ParseTokens([]byte(text))
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		if found, ok := tokens.find("secret"); !ok || found.scope != ScopeWrite {
			t.Errorf("%q: found %t, scope %q", text, ok, found.scope)
		}
	}
}

func TestParseTokensRejects(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ text, want string }{
		"nothing":       {"# none\n", "no token"},
		"unknown scope": {"a admin sha256:00\n", "1: the scope"},
		"no hash":       {"\na read secret\n", "2: the third word"},
		"short hash":    {"a read sha256:0011\n", "1: the third word"},
		"two words":     {"a secret\n", "1: a line must be"},
		"a name alone":  {"# who\nterraform\n", "2: a single word is read as a token, and this one is too short"},
		"an open end": {fmt.Sprintf("a read sha256:%x\nb write sha256:%[1]x ",
			sha256.Sum256([]byte("secret"))), "2: the last line appears to be truncated"},
		"an expiry that is cut": {fmt.Sprintf("a read sha256:%x 2027-12-3", sha256.Sum256([]byte("secret"))),
			"1: the fourth word"},
		"a file cut to its first word":        {"terraform", "1: the last line is a single word"},
		"a token that a later line restricts": {line("a", "write", "secret", "") + line("b", "read", "secret", ""), "2: this line overrides"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := ParseTokens([]byte(tt.text))
			if err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("error %v, want one with %q that keeps the secret", err, tt.want)
			}
		})
	}
}

func FuzzParseTokens(f *testing.F) {
	f.Add([]byte("a read sha256:00\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		tokens, err := ParseTokens(data)
		if (err == nil) != (tokens != nil && len(tokens.file.Get().entries) > 0) {
			t.Errorf("tokens %v with error %v", tokens, err)
		}
	})
}
