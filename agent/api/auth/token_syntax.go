package auth

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// parseTokens returns the valid entries of a token file and its first error, and records the entries in the history.
func parseTokens(data []byte, history *tokenHistory) (entries []token, first error) {
	data, err := textfile.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("1: %w: save it as UTF-8", err)
	}

	text := string(data)
	singleWord := len(strings.Fields(text)) == 1
	earlier := map[[sha256.Size]byte]token{}
	history.prune()

	for i, line := range strings.SplitAfter(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}

		entry, err := parseToken(fields, singleWord)
		if err == nil {
			entry, err = history.admit(line, entry)
		}
		if err != nil {
			first = cmp.Or(first, fmt.Errorf("%d: %w", i+1, err))
			continue
		}
		if entry.name == "" {
			entry.name = fmt.Sprintf("line %d", i+1)
		}

		if other, ok := earlier[entry.hash]; ok && other.exceeds(entry) {
			first = cmp.Or(first, fmt.Errorf("%d: this line overrides the entry %q, which gives the same token more "+
				"access and would apply if the file were truncated: remove that entry", i+1, other.name))
		}
		earlier[entry.hash] = entry
		entries = append(entries, entry)
	}

	if len(entries) == 0 && first == nil {
		return nil, fmt.Errorf("1: %w", ErrNoTokens)
	}
	return entries, first
}

// exceeds reports whether an entry has a wider scope or a later expiry than another.
func (t token) exceeds(other token) bool {
	// Two different limits are not ordered, so each counts as wider than the other.
	mayWriteMore := t.scope != ScopeRead && other.scope != ScopeWrite && t.scopeText() != other.scopeText()
	return mayWriteMore || t.outlives(other)
}

func (t token) outlives(other token) bool {
	if other.expires.IsZero() {
		return false
	}
	return t.expires.IsZero() || t.expires.After(other.expires)
}

// parseToken parses the words of one line. singleWord is set if the whole file has only one word.
func parseToken(fields []string, singleWord bool) (token, error) {
	switch len(fields) {
	case 1:
		if len(fields[0]) < minBareToken && !singleWord {
			return token{}, fmt.Errorf("a single word is read as a token, and this one is too short: write NAME SCOPE sha256:HEX, or a random token "+
				"of %d characters or more", minBareToken)
		}
		return token{scope: ScopeWrite, hash: sha256.Sum256([]byte(fields[0]))}, nil
	case 3, 4:
	default:
		return token{}, fmt.Errorf("a line must be NAME SCOPE sha256:HEX, with an optional expiry")
	}

	entry := token{name: fields[0], scope: Scope(fields[1])}
	if strings.HasPrefix(fields[1], grant.Prefix) {
		limit, err := grant.Parse(fields[1])
		if err != nil {
			return token{}, fmt.Errorf("the scope is not %sSERVICES@NETWORKS: create the token with lvs-agent token create", grant.Prefix)
		}
		entry.scope, entry.limit = scopeServers, limit
	} else if entry.scope != ScopeRead && entry.scope != ScopeWrite {
		return token{}, fmt.Errorf("the scope is neither read nor write")
	}

	digest, ok := strings.CutPrefix(fields[2], "sha256:")
	sum, err := hex.DecodeString(digest)
	if !ok || err != nil || len(sum) != sha256.Size {
		return token{}, fmt.Errorf("the third word is not sha256: and 64 hexadecimal digits: generate it with printf %%s TOKEN | sha256sum")
	}
	copy(entry.hash[:], sum)

	if len(fields) == 4 {
		entry.expires, err = parseExpiry(fields[3])
		if err != nil {
			return token{}, err
		}
	}
	return entry, nil
}

func parseExpiry(word string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, word); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("the fourth word is not a valid expiry: write 2027-12-31 or 2027-12-31T18:00:00Z")
}
