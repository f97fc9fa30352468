package auth

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestNoPrefixOfATokenFileGrantsMore(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(options ...string) string { return options[random.IntN(len(options))] }
	for range 100 {
		text, end := pick("", "\ufeff"), pick("\n", "\r\n")
		for range 1 + random.IntN(4) {
			secret := fmt.Sprintf("%016x%016x%016x", random.Uint64(), random.Uint64(), random.Uint64())
			entry := strings.TrimSpace(line(pick("ci", "terraform", "terraform-production-pipeline-2027"), pick("read", "write"), secret,
				pick("", "2020-01-01", "2030-06-01T00:30:00+14:00", "2030-06-01T18:00:00Z")))
			text += pick(entry, entry, entry, secret, "# "+entry, "a typo") + end
		}
		for cut := range len(text) {
			history := newTokenHistory()
			whole, _ := parseTokens([]byte(text), history)
			part, _ := parseTokens([]byte(text[:cut]), history)
			for i, got := range part {
				if i >= len(whole) || got.hash != whole[i].hash || got.scope != whole[i].scope ||
					!whole[i].expires.IsZero() && (got.expires.IsZero() || got.expires.After(whole[i].expires)) {
					t.Fatalf("%q grants more than %q", text[:cut], text)
				}
			}
		}
	}
}

func TestTruncationIsRecognizedAfterARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(text string) *Tokens {
		path := filepath.Join(dir, "tokens")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return OpenTokens(path, filepath.Join(dir, "history"), slog.New(slog.DiscardHandler))
	}
	start(line("terraform", "write", "secret", "2020-01-01"))
	unlimited := strings.TrimSpace(line("terraform", "write", "secret", ""))
	for _, text := range []string{"", "terraform\n", unlimited} {
		if tokens := start(text); !tokens.Empty() || tokens.Err() == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	for _, text := range []string{unlimited + "\n", unlimited} { // the expiry is removed on purpose
		if err := start(text).Err(); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestCompleteEntryNeedsNoFinalNewline(t *testing.T) {
	t.Parallel()
	const secret = "9f86d081884c7d659a2feaa0c55ad015"
	for _, text := range []string{
		secret, line("a", "write", secret, ""), line("a", "write", secret, "2999-01-01"),
		line("a", "write", secret, "2999-01-01T00:00:00Z"), line("a", "write", secret, "") + "# end",
	} {
		tokens, err := ParseTokens([]byte(strings.TrimSpace(text)))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if _, ok := tokens.find(secret); !ok {
			t.Errorf("%q: the token is unknown", text)
		}
	}
}

func TestUnterminatedWordIsATokenUnlessItCouldBeAName(t *testing.T) {
	t.Parallel()
	for _, secret := range []string{"xK3p9QmZ7vT2bN8w", "Zr4-u_Hq81LmXc0Pw7Ye5g", "p%7Gd!k2(Wq9]zT4", "secret-0123456789"} {
		if _, err := ParseTokens([]byte(secret)); err != nil {
			t.Errorf("%q: %v", secret, err)
		}
	}
	for _, name := range []string{"k8s-production-pipeline-2027", "DeployPipelineProduction", "TERRAFORM_CLOUD_AGENT", "monitoring@example.com"} {
		for cut := range len(name) {
			if _, err := ParseTokens([]byte(name[:cut+1])); err == nil {
				t.Errorf("%q is accepted as a token", name[:cut+1])
			}
		}
	}
}
