package spec

import (
	"crypto/md5" // keepalived's digests are MD5, and identify a page rather than protect it
	"crypto/sha256"
	"encoding/hex"
	"hash"
)

// Digest is an MD5 or SHA-256 digest in hexadecimal digits of either case. Its length selects the algorithm.
type Digest string

// NewHash returns a hash of the digest's algorithm, or nil if the digest is empty or invalid.
func (d Digest) NewHash() hash.Hash {
	switch sum, err := hex.DecodeString(string(d)); {
	case err != nil:
	case len(sum) == md5.Size:
		return md5.New()
	case len(sum) == sha256.Size:
		return sha256.New()
	}
	return nil
}

// digest validates an optional digest.
func (e *FieldErrors) digest(at string, d Digest) {
	if d != "" && d.NewHash() == nil {
		e.add(at, "%q is not a digest: use the 32 hexadecimal digits that md5sum prints, or the 64 that sha256sum prints", OneLine(string(d)))
	}
}
