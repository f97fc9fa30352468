// Package pemfile reads PEM certificates and keys leniently: it accepts a byte-order mark, indentation, text around the
// blocks, and a chain in any order. Its errors explain how to fix a file that it cannot read.
package pemfile

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// Certificates returns the certificates in PEM data, skipping unreadable blocks. It returns an error if there are none.
func Certificates(text []byte) ([]*x509.Certificate, error) {
	blocks, err := decode(text)
	if err != nil {
		return nil, err
	}

	var all []*x509.Certificate
	for _, b := range blocks {
		if b.Block == nil || b.Type != "CERTIFICATE" {
			continue
		}
		certificate, parseErr := x509.ParseCertificate(b.Bytes)
		if parseErr != nil {
			err = fmt.Errorf("the certificate that begins in line %d cannot be read: %w: copy it again", b.line, parseErr)
			continue
		}
		all = append(all, certificate)
	}

	if all != nil {
		return all, nil
	}
	if err == nil {
		err = missing(blocks, "certificate")
	}
	return nil, err
}

// Pool returns the certificates of a PEM text as a pool of trusted CAs.
func Pool(text []byte) (*x509.CertPool, error) {
	certificates, err := Certificates(text)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool, nil
}

// Key returns the first private key of a PEM text, as a block of its own.
func Key(text []byte) (*pem.Block, error) {
	blocks, err := decode(text)
	if err != nil {
		return nil, err
	}

	for _, b := range blocks {
		switch {
		case b.Block == nil || !strings.HasSuffix(b.Type, "PRIVATE KEY"):
		case b.Type == "ENCRYPTED PRIVATE KEY" || b.Headers["DEK-Info"] != "":
			return nil, errors.New("the key is encrypted, which is not supported: decrypt it with " +
				"openssl pkey -in KEY.pem -out NEW.pem")
		case b.Type == "OPENSSH PRIVATE KEY":
			return nil, errors.New("the key is one of SSH: give the key that the certificate was made for")
		default:
			return b.Block, nil
		}
	}
	return nil, missing(blocks, "private key")
}

// KeyPair returns a certificate with its key. The chain can be in any order: it is sorted from the leaf to the root, as TLS
// requires.
func KeyPair(certificate, key []byte) (tls.Certificate, error) {
	chain, err := Certificates(certificate)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the certificate: %w", err)
	}
	block, err := Key(key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the key: %w", err)
	}
	secret := pem.EncodeToMemory(block)

	// The leaf is the certificate that matches the key.
	for i := range chain {
		pair, err := tls.X509KeyPair(encode(chain[i]), secret)
		if err != nil {
			continue
		}
		pair.Certificate = nil
		for _, c := range inOrder(chain, i) {
			pair.Certificate = append(pair.Certificate, c.Raw)
		}
		return pair, nil
	}
	return tls.Certificate{}, mismatch(chain, secret)
}

// mismatch returns the error for a PEM key that forms a pair with no certificate of a chain.
func mismatch(chain []*x509.Certificate, key []byte) error {
	_, err := tls.X509KeyPair(encode(chain[0]), key)
	if len(chain) == 1 && !strings.Contains(err.Error(), "does not match") {
		return errors.New(strings.TrimPrefix(err.Error(), "tls: "))
	}

	names := make([]string, len(chain))
	for i, c := range chain {
		names[i] = fmt.Sprintf("%q", c.Subject.CommonName)
	}
	return fmt.Errorf("the key does not match the certificate of %s: give the key that it was made with", strings.Join(names, " or "))
}

// inOrder returns the chain that begins with certificate i, each followed by that of its issuer. Others come last.
func inOrder(chain []*x509.Certificate, i int) []*x509.Certificate {
	left := slices.Clone(chain)
	var ordered []*x509.Certificate
	for i >= 0 {
		last := left[i]
		ordered = append(ordered, last)
		left = slices.Delete(left, i, i+1)
		i = slices.IndexFunc(left, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubject, last.RawIssuer) && last.CheckSignatureFrom(c) == nil
		})
	}
	return append(ordered, left...)
}

func encode(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// block is a block of a text, or the place of one that cannot be read.
type block struct {
	*pem.Block
	line int
}

// border matches the first and the last line of a block, indented or with dashes as word processors replace them.
var border = regexp.MustCompile(`(?m)^[ \t]*\p{Pd}+[ \t]*(BEGIN|END) ([A-Z0-9 ]*[A-Z0-9])[ \t]*\p{Pd}+[ \t]*$`)

const begin = "-----BEGIN "

// decode returns the blocks of a text.
func decode(data []byte) ([]block, error) {
	text, err := textfile.Decode(data)
	isASN1Sequence := bytes.HasPrefix(data, []byte{0x30, 0x82})
	if isASN1Sequence || errors.Is(err, textfile.ErrBinary) {
		return nil, errors.New("it is binary (DER or PKCS #12), and not PEM: convert a certificate with openssl x509 " +
			"-inform der -in FILE -out NEW.pem, and a .p12 or .pfx with openssl pkcs12 -in FILE -nodes -out NEW.pem")
	}
	if err != nil {
		return nil, err
	}

	text = border.ReplaceAll(text, []byte("-----$1 $2-----"))
	parts := bytes.Split(text, []byte(begin))
	line := 1 + bytes.Count(parts[0], []byte("\n"))
	var blocks []block
	for _, part := range parts[1:] {
		b, _ := pem.Decode(append([]byte(begin), part...))
		blocks = append(blocks, block{b, line})
		line += bytes.Count(part, []byte("\n"))
	}
	return blocks, nil
}

// missing returns the error of a text that has no block of the wanted kind.
func missing(blocks []block, wanted string) error {
	var has []string
	for _, b := range blocks {
		if b.Block == nil {
			return fmt.Errorf("the block that begins in line %d is cut or damaged: copy it again, from BEGIN to END",
				b.line)
		}
		if kind := strings.ToLower(b.Type); !slices.Contains(has, kind) {
			has = append(has, kind)
		}
	}

	switch {
	case has == nil:
		return fmt.Errorf("there is no %s in it: give it in PEM, beginning with %s%s-----", wanted, begin,
			strings.ToUpper(wanted))
	case slices.Contains(has, "pkcs7"):
		return errors.New("it is PKCS #7: convert it with openssl pkcs7 -print_certs -in FILE -out NEW.pem")
	}
	return fmt.Errorf("there is no %s in it, but this: %s", wanted, strings.Join(has, ", "))
}
