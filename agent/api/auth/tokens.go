package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/filecache"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Scope is what a token or a client certificate allows.
type Scope string

// Scopes. ScopeWrite includes ScopeRead.
const (
	ScopeRead  Scope = "read"
	ScopeWrite Scope = "write"
	// scopeServers is ScopeRead with the changes that a grant.Limit permits.
	scopeServers Scope = "servers"
)

// Tokens are the accepted bearer tokens. Their file has one on each line:
//
//	NAME SCOPE sha256:HEX [EXPIRY]
//
// SCOPE is read, write or servers:SERVICES@NETWORKS. HEX is the hash of the token, and EXPIRY the day or time (RFC 3339)
// from which it is rejected. A line may also be the token itself, of at least 16 characters; it has the scope write. Blank
// lines and lines that begin with # are ignored. A file of one single word is that token, whatever its length.
//
// Only the current file counts: an invalid line grants nothing, and neither does a file that cannot be read. A last line
// without a newline is accepted unless it shows signs of truncation; see tokenHistory.
type Tokens struct{ file *filecache.Cache[tokenFile] }

// tokenFile is the content of a token file. No token is both an entry and revoked.
type tokenFile struct {
	entries []token
	// revoked has hashes, as sha256:HEX.
	revoked []string
}

type token struct {
	name  string
	scope Scope
	limit *grant.Limit // only with scopeServers
	hash  [sha256.Size]byte
	// expires is zero for a token that does not expire.
	expires time.Time
}

const (
	// maxTokenFile bounds the file, in bytes.
	maxTokenFile = 1 << 20
	// minBareToken is the minimum length of a bare token, in bytes. A shorter word may be a name, and can be guessed.
	minBareToken = 16
)

// ErrNoTokens is the error of a token file that has only comments and blank lines.
var ErrNoTokens = errors.New("it contains no token: add a line NAME SCOPE sha256:HEX, or remove auth.token_file")

// LoadTokens is OpenTokens without a history file. It fails if anything is wrong with the token file.
func LoadTokens(path string, log *slog.Logger) (*Tokens, error) {
	tokens := OpenTokens(path, "", log)
	if err := tokens.Err(); err != nil {
		return nil, err
	}
	return tokens, nil
}

// OpenTokens follows a token file, whatever its state; Err reports problems. historyFile, unless empty, preserves across
// restarts what is needed to recognize a truncated file.
func OpenTokens(path, historyFile string, log *slog.Logger) *Tokens {
	history := loadTokenHistory(historyFile, log)
	load := func() (tokenFile, error) {
		data, err := readTokenFile(path)
		if err != nil {
			return tokenFile{}, fmt.Errorf("all tokens are rejected: %w", err)
		}

		entries, err := parseTokens(data, history)
		history.save(historyFile, log)
		content := tokenFile{entries: entries, revoked: parseRevocations(data, entries)}

		switch {
		case err == nil:
			return content, nil
		case len(entries) == 0:
			return content, fmt.Errorf("all tokens are rejected: %s:%w", path, err)
		}
		return content, fmt.Errorf("only the valid lines of the token file apply: %s:%w", path, err)
	}

	// The cache is usable after an error, which Err reports.
	report := func(err error) { log.Error("invalid token file", "error", err) }
	file, _ := filecache.New(load, report, path)
	return &Tokens{file: file}
}

// Reload reads the file again and returns Err.
func (t *Tokens) Reload() error { return t.file.Reload() }

// Err returns what is wrong with the current file, or nil.
func (t *Tokens) Err() error { return t.file.Err() }

// Empty reports whether the current file has no valid entry.
func (t *Tokens) Empty() bool { return len(t.file.Get().entries) == 0 }

func readTokenFile(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not block
	if err != nil {
		return nil, fmt.Errorf("read the tokens: %w", err)
	}
	defer func() { _ = f.Close() }()

	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("read the tokens: %w", err)
	}
	mode := info.Mode()
	if !mode.IsRegular() {
		return nil, fmt.Errorf("read the tokens: %s is not a regular file", path)
	}
	if mode.Perm()&0o077 != 0 {
		return nil, fmt.Errorf("read the tokens: %s has mode %04o, so other users can read it: chmod 600 %[1]s", path,
			mode.Perm())
	}

	data, err := io.ReadAll(io.LimitReader(f, maxTokenFile+1))
	if err != nil {
		return nil, fmt.Errorf("read the tokens: %w", err)
	}
	if len(data) > maxTokenFile {
		return nil, fmt.Errorf("read the tokens: %s has more than %d KiB: remove unused tokens", path,
			maxTokenFile>>10)
	}
	return data, nil
}

// ParseTokens parses the text of a token file. Errors begin with the number of the line, and never repeat it, because
// it may have a secret.
func ParseTokens(data []byte) (*Tokens, error) {
	file, err := filecache.New(func() (tokenFile, error) {
		entries, err := parseTokens(data, newTokenHistory())
		return tokenFile{entries: entries, revoked: parseRevocations(data, entries)}, err
	}, func(error) {})
	if err != nil {
		return nil, err
	}
	return &Tokens{file: file}, nil
}

// ListTokens returns the valid entries of a token file's text, and its first error. It reads historyFile as OpenTokens
// does, and never writes it.
func ListTokens(data []byte, historyFile string) (all []spec.TokenInfo, err error) {
	entries, err := parseTokens(data, loadTokenHistory(historyFile, slog.New(slog.DiscardHandler)))
	for _, t := range entries {
		all = append(all, spec.TokenInfo{Name: t.name, Scope: t.scopeText(), Hash: t.hashText(), Expires: t.expires})
	}
	return all, err
}

func (t token) hashText() string { return fmt.Sprintf("sha256:%x", t.hash) }

func (t token) hasExpired() bool { return !t.expires.IsZero() && !time.Now().Before(t.expires) }

func (t token) scopeText() string {
	if t.limit != nil {
		return t.limit.String()
	}
	return string(t.scope)
}

// find returns the entry of a token, expired or not. It compares every entry, to avoid a timing side channel.
func (t *Tokens) find(secret string) (token, bool) {
	hash := sha256.Sum256([]byte(secret))
	var found token
	ok := false
	for _, entry := range t.file.Get().entries {
		if subtle.ConstantTimeCompare(hash[:], entry.hash[:]) == 1 {
			found, ok = entry, true
		}
	}
	return found, ok
}
