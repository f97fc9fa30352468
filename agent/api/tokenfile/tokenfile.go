// Package tokenfile adds entries to the agent's token file and removes them. A running agent sees each edit on its next request.
package tokenfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxFile is the agent's limit, in bytes.
const maxFile = 1 << 20

// HistoryName is the file in the state directory by which the agent recognizes a truncated token file.
const HistoryName = "token-history.json"

// File is a token file.
type File struct{ Path, StateDir string }

// Hash returns a token's hash as the file has it.
func Hash(token string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(token))) }

// List returns the valid entries, and the first error in the file.
func (f File) List() ([]spec.TokenInfo, error) {
	text, err := f.read()
	if err != nil {
		return nil, err
	}
	return f.parse(text)
}

// Add appends an entry. It does nothing if an equal one exists.
func (f File) Add(t spec.TokenInfo) error {
	line := t.Name + " " + t.Scope + " " + t.Hash
	if !t.Expires.IsZero() {
		line += " " + t.Expires.UTC().Format(time.RFC3339)
	}
	if _, err := auth.ParseTokens([]byte(line + "\n")); err != nil || len(strings.Fields(t.Hash)) != 1 {
		return errors.New("the hash is not sha256: and 64 hexadecimal digits: copy the command that lvs-agent token create printed")
	}

	return f.edit(func(text string) (string, error) {
		// The file must be valid, because a newline after a truncated last line would make that line valid.
		entries, err := f.parse(text)
		if err != nil {
			return "", fmt.Errorf("nothing was added: %w", err)
		}

		for _, e := range entries {
			sameToken := strings.EqualFold(e.Hash, t.Hash)
			sameAccess := e.Scope == t.Scope && e.Expires.Unix() == t.Expires.Unix()
			switch {
			case e.Name == t.Name && sameToken && sameAccess:
				return text, nil
			case e.Name == t.Name:
				return "", fmt.Errorf("token %q exists: use another name, and revoke the old token when its users have the new one", t.Name)
			case sameToken:
				return "", fmt.Errorf("this token exists under the name %q: revoke that entry first", e.Name)
			}
		}

		// A short bare token is valid only as the single word of a file, so it is rewritten as a named entry.
		if words := strings.Fields(text); len(words) == 1 && len(entries) == 1 {
			text = "line-1 write " + entries[0].Hash
		}
		if text != "" && !strings.HasSuffix(text, "\n") {
			text += "\n"
		}
		return text + line + "\n", nil
	})
}

// Revoke removes the entries of a name, and any other entry of the same tokens, and records that. It returns how many
// valid entries remain.
func (f File) Revoke(name string) (remaining int, err error) {
	err = f.edit(func(text string) (string, error) {
		// An invalid line must not prevent a revocation.
		entries, _ := f.parse(text)
		revoked := slices.DeleteFunc(entries, func(e spec.TokenInfo) bool { return e.Name != name })

		lines := slices.Collect(strings.Lines(text))
		lines = slices.DeleteFunc(lines, func(line string) bool { return isRevoked(line, name, revoked) })
		kept := strings.Join(lines, "")
		if kept == text {
			return "", fmt.Errorf("%s has no token %q: lvs-agent token list shows the names", f.Path, name)
		}

		// A file that is nearly full must not prevent a revocation.
		if recorded := withRecords(lines, revoked); len(recorded) <= maxFile {
			kept = recorded
		}

		// A short word that was invalid would become a token as the single word of the file. A comment prevents that.
		if len(strings.Fields(kept)) == 1 && len(strings.Fields(text)) > 1 {
			kept = "# NAME SCOPE sha256:HEX [EXPIRY]\n" + kept
		}

		entries, _ = f.parse(kept)
		remaining = len(entries)
		return kept, nil
	})
	return remaining, err
}

// withRecords returns a file that begins with the records of revoked tokens, and drops the oldest records beyond the limit.
func withRecords(lines []string, revoked []spec.TokenInfo) string {
	var added []string
	for _, t := range revoked {
		added = append(added, auth.RevocationRecord(t))
	}

	var text strings.Builder
	records := 0
	for _, line := range slices.Concat(added, lines) {
		isRecord := auth.IsRevocationRecord(line)
		if isRecord {
			records++
		}
		if !isRecord || records <= spec.MaxRevokedTokens {
			text.WriteString(line)
		}
	}
	return text.String()
}

// isRevoked reports whether a line has the revoked name, or the token of one of its entries.
func isRevoked(line, name string, revoked []spec.TokenInfo) bool {
	words := strings.Fields(line)
	if len(words) == 0 || strings.HasPrefix(words[0], "#") {
		return false
	}
	if words[0] == name {
		return true
	}

	return slices.ContainsFunc(revoked, func(e spec.TokenInfo) bool {
		isBareToken := len(words) == 1 && Hash(words[0]) == e.Hash
		hasHash := len(words) > 2 && strings.EqualFold(words[2], e.Hash)
		return isBareToken || hasHash
	})
}

func (f File) read() (string, error) {
	data, err := textfile.Read(f.Path, maxFile)
	if errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w: run this as root", err)
	}
	return string(data), err
}

func (f File) parse(text string) ([]spec.TokenInfo, error) {
	entries, err := auth.ListTokens([]byte(text), filepath.Join(f.StateDir, HistoryName))
	if err == nil || errors.Is(err, auth.ErrNoTokens) {
		return entries, nil
	}
	return entries, fmt.Errorf("%s:%w", f.Path, err)
}

// edit replaces the file atomically. A lock on its directory keeps concurrent commands from losing each other's edits.
func (f File) edit(change func(text string) (string, error)) error {
	path, err := filepath.EvalSymlinks(f.Path)
	if err != nil {
		return fmt.Errorf("%w: create it empty, with mode 0600 and the agent's user as its owner", err)
	}

	directory, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer func() { _ = directory.Close() }()
	if err := unix.Flock(int(directory.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", directory.Name(), err)
	}

	before, err := f.read()
	if err != nil {
		return err
	}
	after, err := change(before)
	switch {
	case err != nil || after == before:
		return err
	case len(after) > maxFile:
		return fmt.Errorf("%s would exceed %d KiB: revoke unused tokens", f.Path, maxFile>>10)
	}
	return newfile.Replace(path, []byte(after))
}
