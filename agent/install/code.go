package install

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/netip"
	"strings"
)

// code is a single-use join code. It authenticates the first director and the joining director to each other.
type code struct {
	// address is where the first director listens.
	address netip.AddrPort
	// fingerprint is the hash of the certificate that the first director presents.
	fingerprint [sha256.Size]byte
	// secret authenticates the joining director.
	secret [16]byte
}

func newCode(address netip.AddrPort, certificate []byte) code {
	c := code{address: address, fingerprint: sha256.Sum256(certificate)}
	_, _ = rand.Read(c.secret[:]) // never fails
	return c
}

// String returns ADDRESS:PORT/CHARACTERS.
func (c code) String() string {
	return c.address.String() + "/" + base64.RawURLEncoding.EncodeToString(append(c.fingerprint[:], c.secret[:]...))
}

// parseCode parses a join code. isCode is false for a directory path.
func parseCode(text string) (c code, isCode bool, err error) {
	address, characters, found := strings.Cut(strings.TrimSpace(text), "/")
	c.address, _ = netip.ParseAddrPort(address)
	if !found || !c.address.IsValid() {
		return code{}, false, nil
	}

	size := len(c.fingerprint) + len(c.secret)
	data, err := base64.RawURLEncoding.DecodeString(characters)
	if err != nil || len(data) != size {
		return code{}, true, fmt.Errorf(
			"the join code is incomplete: copy the whole code from lvs-agent admit, which has %d characters after the '/'",
			base64.RawURLEncoding.EncodedLen(size))
	}

	copy(c.fingerprint[:], data)
	copy(c.secret[:], data[len(c.fingerprint):])
	return c, true, nil
}
