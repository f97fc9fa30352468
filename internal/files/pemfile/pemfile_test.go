package pemfile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"
)

// chain is a certificate, its issuer and their root, each in PEM.
type chain struct {
	leaf, middle, root string
	key, otherKey      string
	der                []byte
}

func newChain(t *testing.T) (c chain) {
	t.Helper()
	var issuer *x509.Certificate
	var issuerKey *ecdsa.PrivateKey
	for i, to := range []*string{&c.root, &c.middle, &c.leaf} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		own := &x509.Certificate{
			SerialNumber: big.NewInt(int64(i + 1)), Subject: pkix.Name{CommonName: []string{"root", "middle", "d1"}[i]},
			NotAfter: time.Now().Add(time.Hour), IsCA: i < 2, BasicConstraintsValid: true,
			KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		}
		if issuer == nil {
			issuer, issuerKey = own, key
		}
		if c.der, err = x509.CreateCertificate(rand.Reader, own, issuer, key.Public(), issuerKey); err != nil {
			t.Fatal(err)
		}
		if issuer, err = x509.ParseCertificate(c.der); err != nil {
			t.Fatal(err)
		}
		issuerKey = key
		*to = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.der}))
		secret, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		c.otherKey, c.key = c.key, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
	}
	return c
}

func TestKeyPairIsTheSameHoweverItWasSaved(t *testing.T) {
	t.Parallel()
	c := newChain(t)
	clean := c.leaf + c.middle + c.root
	want, err := KeyPair([]byte(clean), []byte(c.key))
	if err != nil || len(want.Certificate) != 3 {
		t.Fatal(want, err)
	}
	indented := "\t" + strings.ReplaceAll(clean, "\n", "  \n\t")
	for name, text := range map[string][2]string{
		"byte-order mark":   {"\ufeff" + clean, "\ufeff" + c.key},
		"Windows":           {strings.ReplaceAll(clean, "\n", "\r\n"), strings.ReplaceAll(c.key, "\n", "\r\n")},
		"other order":       {c.root + c.leaf + c.middle, c.key},
		"reversed":          {c.root + c.middle + c.leaf, c.key},
		"text around":       {"subject=CN = d1\n" + clean + "that was it", "Bag Attributes\n" + c.key},
		"indented":          {indented, "  " + strings.ReplaceAll(c.key, "\n", "\n  ")},
		"typographic":       {strings.ReplaceAll(clean, "-----", "—–"), strings.ReplaceAll(c.key, "-----", "–—-")},
		"no line end":       {strings.TrimSpace(clean), strings.TrimSpace(c.key)},
		"all in both":       {c.key + clean, clean + c.key},
		"a damaged one too": {clean + "-----BEGIN CERTIFICATE-----\nMII", c.key},
	} {
		got, err := KeyPair([]byte(text[0]), []byte(text[1]))
		if err != nil || !bytes.Equal(bytes.Join(got.Certificate, nil), bytes.Join(want.Certificate, nil)) {
			t.Errorf("%s: %d certificates, %v", name, len(got.Certificate), err)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	c := newChain(t)
	cut, _, _ := strings.Cut(c.leaf, "-----END")
	for name, tt := range map[string]struct{ certificate, key, want string }{
		"empty":           {"", c.key, "there is no certificate in it: give it in PEM, beginning with -----BEGIN CERT"},
		"a path":          {"/etc/ssl/ca.pem", c.key, "there is no certificate in it"},
		"swapped":         {c.key, c.leaf, "there is no certificate in it, but this: private key"},
		"key is missing":  {c.leaf, c.leaf, "the key: there is no private key in it, but this: certificate"},
		"cut":             {"# d1\n" + cut, c.key, "the block that begins in line 2 is cut or damaged"},
		"binary":          {string(c.der), c.key, "openssl x509 -inform der"},
		"PKCS #7":         {"-----BEGIN PKCS7-----\nMAA=\n-----END PKCS7-----", c.key, "openssl pkcs7 -print_certs"},
		"another key":     {c.leaf, c.otherKey, `the key does not match the certificate of "d1"`},
		"encrypted":       {c.leaf, strings.ReplaceAll(c.key, "PRIVATE", "ENCRYPTED PRIVATE"), "decrypt it with openssl pkey"},
		"encrypted, old":  {c.leaf, "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nMAA=\n-----END RSA PRIVATE KEY-----", "decrypt it with"},
		"a key of SSH":    {c.leaf, strings.ReplaceAll(c.key, "PRIVATE", "OPENSSH PRIVATE"), "one of SSH"},
		"unreadable cert": {strings.ReplaceAll(c.key, "PRIVATE KEY", "CERTIFICATE"), c.key, "that begins in line 1 cannot be read"},
	} {
		if _, err := KeyPair([]byte(tt.certificate), []byte(tt.key)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: error %v, want %q", name, err, tt.want)
		}
	}
}
