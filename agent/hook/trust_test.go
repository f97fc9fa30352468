package hook

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestWebhookFollowsTheSystemCAs(t *testing.T) {
	endpoint := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer endpoint.Close()
	other, err := lab.NewCA(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	own := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(own, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: endpoint.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	network, v := webhookNetwork(), spec.Hook{Timeout: spec.Duration(time.Minute), Webhook: &spec.Webhook{URL: endpoint.URL}}
	for _, bundle := range []string{other.File(), own, other.File()} {
		t.Setenv("SSL_CERT_FILE", bundle)
		truststore.Reload()
		if got, err := network.Notify(t.Context(), spec.HookID{}, v, spec.Notification{}); (got == Delivered) != (bundle == own) {
			t.Errorf("with %s: %v, %v", bundle, got, err)
		}
	}
}
