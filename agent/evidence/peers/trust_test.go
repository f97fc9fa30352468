package peers

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

func TestAccessTrustsANewSystemCA(t *testing.T) {
	director := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"version":"1.0.0"}`)
	}))
	defer director.Close()
	bundle := filepath.Join(t.TempDir(), "ca.pem")
	t.Setenv("SSL_CERT_FILE", bundle)
	for _, ca := range [][]byte{nil, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: director.Certificate().Raw})} {
		if err := os.WriteFile(bundle, ca, 0o600); err != nil {
			t.Fatal(err)
		}
		truststore.Reload()
		access, err := Access(&config.Config{Listen: "127.0.0.1:8443"}, "d2", director.URL)
		if err != nil {
			t.Fatal(err)
		}
		c, err := client.New(access)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Status(t.Context()); (err == nil) != (ca != nil) {
			t.Errorf("with a bundle of %d bytes: %v", len(ca), err)
		}
	}
}
