package check

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const day = 24 * time.Hour

// checkedOverTLS returns a service whose server has an HTTPS check.
func checkedOverTLS(server string, how spec.TLSCheck) spec.Desired {
	d := cluster(server)
	check := d.VirtualServers["web"].HealthCheck
	check.TCP, check.HTTP = nil, new(spec.DefaultHTTPCheck())
	check.HTTP.TLS = &how
	check.Timeout = spec.Duration(longTimeout)
	return d
}

func TestWarnings_PrecedeMinValidity(t *testing.T) {
	t.Parallel()
	web := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer web.Close()
	address := web.Listener.Addr().String()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	c := newChecker(probe.Network{}, func(config *Config) { config.Changed = func(...string) { stop() } })
	c.Set(checkedOverTLS(address, spec.TLSCheck{MinValidity: spec.Duration(time.Until(web.Certificate().NotAfter) - day)}))
	if err := c.Run(ctx); err != nil {
		t.Fatal(err)
	}
	if health, reason := c.Server(key(address)); health != spec.Healthy {
		t.Errorf("the server is %s: %s", health, reason)
	}
	if w := c.Warnings("web"); len(w) != 1 || w[0].Code != spec.WarningServerCertificateExpires || !strings.Contains(w[0].Message, address) {
		t.Errorf("warnings: %v", w)
	}
}

func TestWarnings_PrecedeClientCertificateExpiry(t *testing.T) {
	t.Parallel()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := New(Standalone(AlwaysHealthy{}))
	warningsWith := func(left time.Duration) spec.Warnings {
		template := &x509.Certificate{NotBefore: time.Now().Add(-300 * day), NotAfter: time.Now().Add(left)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		if err != nil {
			t.Fatal(err)
		}
		chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		d := checkedOverTLS("192.0.2.21:443", spec.TLSCheck{ClientCertPEM: string(chain)})
		d.CheckScripts["api"] = spec.CheckScript{Probes: d.VirtualServers["web"].HealthCheck.Probes}
		d.CheckScripts["same-certificate"] = d.CheckScripts["api"]
		c.Set(d)
		return append(c.Warnings("web"), c.ScriptWarnings()...)
	}
	if w := warningsWith(20 * day); len(w) != 2 || w[0].Code != spec.WarningCheckCertificateExpires || w[1].Code != w[0].Code {
		t.Errorf("warnings with 20 days left: %v", w)
	}
	if w := warningsWith(60 * day); len(w) != 0 {
		t.Errorf("warnings after renewal: %v", w)
	}
}
