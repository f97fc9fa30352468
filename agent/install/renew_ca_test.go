package install

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// expiringCA returns a directory with a CA that has a day left, listed after an unrelated one.
func expiringCA(t *testing.T, key crypto.Signer, keyText string) string {
	t.Helper()
	template := newTemplate("own CA", time.Now().AddDate(0, 0, -364), 365*24*time.Hour)
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
	cert, err := clusterCA{template, key}.sign(template, key.Public())

	dir := installed(t)
	succeed(t, err, writeAll(dir, []file{{caFile, []byte(contents(t, dir, caFile) + string(cert))}, {caKeyFile, []byte(keyText)}}))
	return dir
}

func TestExpiringCAIsRenewedWithEveryKeyFormat(t *testing.T) {
	t.Parallel()
	ec, errEC := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	rs, errRSA := rsa.GenerateKey(rand.Reader, 2048)
	_, ed, errEd := ed25519.GenerateKey(rand.Reader)
	sec1, err := x509.MarshalECPrivateKey(ec)
	succeed(t, errEC, errRSA, errEd, err)

	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	pkcs8 := func(key crypto.Signer) string {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		succeed(t, err)
		return encode("PRIVATE KEY", der)
	}

	for name, test := range map[string]struct {
		key  crypto.Signer
		text string
	}{
		"SEC 1":           {ec, encode("EC PRIVATE KEY", sec1)},
		"with parameters": {ec, encode("EC PARAMETERS", []byte{6, 0}) + encode("EC PRIVATE KEY", sec1)},
		"PKCS 1":          {rs, encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rs))},
		"PKCS 8 RSA":      {rs, pkcs8(rs)},
		"PKCS 8 Ed25519":  {ed, pkcs8(ed)},
		"BOM and CRLF":    {ec, "\uFEFF" + strings.ReplaceAll(pkcs8(ec), "\n", "\r\n")},
	} {
		t.Run(name, func(t *testing.T) {
			d := director(t.TempDir())
			d.Join = expiringCA(t, test.key, test.text)
			succeed(t, d.Make(t.Context()))
			if _, err := (Renewal{Dir: d.Dir}).WithCA(d.Join); err == nil || !strings.Contains(err.Error(), "lvs-agent ca renew") {
				t.Errorf("with the expiring CA: %v", err)
			}

			_, errCA := RenewCA(d.Join)
			_, err := (Renewal{Dir: d.Dir}).WithCA(d.Join)
			succeed(t, errCA, err, checkInstalledCALasts(d.Dir))
			if n := strings.Count(contents(t, d.Dir, caFile), "BEGIN"); n != 2 {
				t.Errorf("the director trusts %d CAs, want 2", n)
			}
		})
	}
}

func TestBundleCarriesARenewedCAButNoTokens(t *testing.T) {
	t.Parallel()
	key, text, err := newKey()
	succeed(t, err)
	d, path := director(t.TempDir()), filepath.Join(t.TempDir(), "bundle")
	d.Join = expiringCA(t, key, string(text))
	succeed(t, d.Make(t.Context()), os.Truncate(filepath.Join(d.Dir, tokensFile), 0))
	expiring := contents(t, d.Dir, caFile)

	_, errCA := RenewCA(d.Join)
	_, errIssue := d.IssueBundle(path)
	_, _, err = (Director{Dir: d.Dir}).InstallBundle(t.Context(), path)
	succeed(t, errCA, errIssue, err)
	if contents(t, d.Dir, caFile) == expiring || contents(t, d.Dir, tokensFile) != "" {
		t.Error("the CA was not renewed, or a revoked token is back")
	}
	if renewedCAFile(d.Dir, []byte(expiring)) != nil {
		t.Error("an earlier version of the CA replaces the renewed one")
	}
}

func TestRenewalKeepsNamesAndIdentity(t *testing.T) {
	t.Parallel()
	dir := installed(t)
	ca, _, err := loadCA(dir)
	succeed(t, err)
	template := serverTemplate("d2", nil, time.Now())
	addDNSNames(template, []string{"lb.example.com"})
	template.URIs = []*url.URL{{Scheme: "urn", Opaque: "lvs-director:d1"}, {Scheme: "urn", Opaque: "lvs-director:d2"}}
	pair, err := ca.issue(template)
	succeed(t, err, writeAll(dir, []file{{serverFile, pair.cert}}))

	invitation, err := Invite(dir, dir, "d1", netip.MustParseAddrPort("127.0.0.1:0"))
	succeed(t, err)
	go func() { _, _ = invitation.Wait(t.Context()) }()
	_, errKey := (Renewal{Dir: dir}).WithCA(dir)
	_, errCode := (Renewal{Dir: dir}).ByCode(t.Context(), invitation.Code())
	server, err := readCertificate(filepath.Join(dir, serverFile))
	succeed(t, errKey, errCode, err)

	succeed(t, server.VerifyHostname("lb.example.com"))
	if len(server.URIs) != 1 || server.URIs[0].Opaque != "lvs-director:d2" {
		t.Errorf("the identities are %v, want only that of d2", server.URIs)
	}
}
