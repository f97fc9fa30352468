package httpserver

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"sync"
)

// The TLS files are read for every status and for most requests of a partner, so that a change takes effect immediately.
// Parsing them costs several times as much as reading them, and depends only on their content.
var (
	parsedCertificates parseCache[[]*x509.Certificate]
	parsedKeyPairs     parseCache[tls.Certificate]
	parsedPools        parseCache[*x509.CertPool]
)

// maxParsed exceeds the number of TLS files that an agent uses at one time.
const maxParsed = 16

// parseCache keeps the values that were parsed from files, by the content of those. The zero value is ready for use.
type parseCache[T any] struct {
	mu     sync.Mutex
	values map[[sha256.Size]byte]T
}

// get returns the value of these contents, which callers share and must not modify. It keeps no errors.
func (c *parseCache[T]) get(parse func() (T, error), contents ...[]byte) (T, error) {
	var digests []byte
	for _, content := range contents {
		digest := sha256.Sum256(content)
		digests = append(digests, digest[:]...)
	}
	key := sha256.Sum256(digests)

	c.mu.Lock()
	defer c.mu.Unlock()
	if value, known := c.values[key]; known {
		return value, nil
	}

	value, err := parse()
	if err != nil {
		return value, err
	}

	// Renewals leave old entries behind. Those in use return with the next call.
	if c.values == nil || len(c.values) >= maxParsed {
		c.values = map[[sha256.Size]byte]T{}
	}
	c.values[key] = value
	return value, nil
}
