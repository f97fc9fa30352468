package spec

import "time"

// TokenInfo describes an entry of a token file. It never contains the token.
type TokenInfo struct {
	// Name is "line N" for a bare token.
	Name string `json:"name"`
	// Scope is as in the file, with any limits.
	Scope string `json:"scope"`
	// Hash is sha256:HEX.
	Hash    string    `json:"hash"`
	Expires time.Time `json:"expires,omitzero"`
}

// MaxRevokedTokens is how many revocations a token file records. A new one replaces the oldest.
const MaxRevokedTokens = 100
