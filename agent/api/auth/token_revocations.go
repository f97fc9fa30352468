package auth

import (
	"regexp"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// revocationRecord matches a line of the token file that records a revocation. It has the form of a comment, so it grants nothing.
var revocationRecord = regexp.MustCompile(`(?m)^# revoked (sha256:[0-9a-f]{64}) `)

// RevocationRecord returns the line that records the revocation of a token.
func RevocationRecord(t spec.TokenInfo) string { return "# revoked " + t.Hash + " " + t.Name + "\n" }

// IsRevocationRecord reports whether a line of the token file records a revocation.
func IsRevocationRecord(line string) bool { return revocationRecord.MatchString(line) }

// Revoked returns the hashes of the revoked tokens, the latest first. t may be nil. A hash would let a weak token be guessed
// offline, so no response may contain one: a director only sends them to its partners.
func (t *Tokens) Revoked() []string {
	if t == nil {
		return nil
	}
	return t.file.Get().revoked
}

// Accepted returns the names of the unexpired entries for any of the tokens. t may be nil.
func (t *Tokens) Accepted(hashes []string) (names []string) {
	if t == nil {
		return nil
	}

	for _, entry := range t.file.Get().entries {
		if !entry.hasExpired() && slices.Contains(hashes, entry.hashText()) {
			names = append(names, entry.name)
		}
	}
	return names
}

// parseRevocations returns the hashes of a token file's revocations. Adding a token again undoes its revocation.
func parseRevocations(data []byte, entries []token) (all []string) {
	for _, record := range revocationRecord.FindAllSubmatch(data, spec.MaxRevokedTokens) {
		hash := string(record[1])
		if !slices.ContainsFunc(entries, func(t token) bool { return t.hashText() == hash }) {
			all = append(all, hash)
		}
	}
	return all
}
