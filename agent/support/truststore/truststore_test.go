package truststore

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func newCA(t *testing.T) string {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestStoreFollowsARotation(t *testing.T) {
	bundle, directory := filepath.Join(t.TempDir(), "bundle"), filepath.Join(t.TempDir(), "certs")
	t.Setenv("SSL_CERT_FILE", bundle)
	t.Setenv("SSL_CERT_DIR", directory)
	a, b := newCA(t), newCA(t)
	synctest.Test(t, func(t *testing.T) {
		var s store
		for _, step := range []struct {
			name, file, text, want string
			reload                 bool
		}{
			{"no CA", bundle, "", "", false},
			{"first CA", bundle, a, a, false},
			{"added CA", bundle, a + b, a + b, false},
			{"truncated bundle", bundle, "", a + b, false},
			{"removed CA", bundle, b, b, false},
			{"new file", directory + "/ca.pem", a, a + b, false},
			{"edited file", directory + "/ca.pem", b, b, true},
		} {
			if err := errors.Join(os.MkdirAll(filepath.Dir(step.file), 0o700), os.WriteFile(step.file, []byte(step.text), 0o600)); err != nil {
				t.Fatal(err)
			}
			s.outdated.Store(step.reload)
			want := x509.NewCertPool()
			want.AppendCertsFromPEM([]byte(step.want))
			got := s.current()
			if !got.Equal(want) {
				t.Errorf("%s: wrong CAs", step.name)
			}
			if time.Sleep(pollInterval); s.current() != got {
				t.Errorf("%s: unchanged files were read again", step.name)
			}
			time.Sleep(pollInterval)
		}
	})
}
