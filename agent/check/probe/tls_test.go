package probe

import (
	"bufio"
	"crypto/tls"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func probeHTTPS(t *testing.T, server string, how spec.TLSCheck) string {
	t.Helper()
	return probeServer(t, longTimeout, ServerCheck{Server: key(server), HTTP: httpCheck(func(v *spec.HTTPCheck) { v.TLS = &how })})
}

// serveOpenSSL starts a TLS 1.2 web server with the cert.pem and key.pem of a directory, and returns its address.
func serveOpenSSL(t *testing.T, dir, options string) string {
	t.Helper()
	server := exec.CommandContext(t.Context(), "openssl", strings.Fields("s_server -www -tls1_2 -accept 127.0.0.1:0 -cert cert.pem -key key.pem "+options)...)
	server.Dir = dir
	output, err := server.StdoutPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "ACCEPT "); ok {
			return address
		}
	}
	t.Fatal("openssl s_server exited")
	return ""
}

// The certificate has a negative serial number.
func TestLegacyTLSServers(t *testing.T) {
	t.Parallel()
	testmark.Program(t, "openssl")
	dir := t.TempDir()
	create := exec.Command("openssl", strings.Fields("req -x509 -newkey rsa:2048 -nodes -days 1 -set_serial -5 -subj /CN=old "+
		"-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem")...)
	create.Dir = dir
	if output, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	read := func(name string) string {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	certificate, private := read("cert.pem"), spec.Secret(read("key.pem"))
	for _, cipher := range []string{"DEFAULT", "AES256-GCM-SHA384", "AES128-SHA", "AES256-SHA256", "ECDHE-RSA-AES128-SHA256", "ECDHE-RSA-AES256-SHA384"} {
		server := serveOpenSSL(t, dir, "-Verify 1 -cipher "+cipher)
		for want, how := range map[string]spec.TLSCheck{
			"passed":                         {Verify: true, CACertPEM: certificate, ClientCertPEM: certificate, ClientKeyPEM: private},
			"the certificate is rejected":    {Verify: true},
			"other.test":                     {Verify: true, CACertPEM: certificate, ServerName: "other.test"},
			"the certificate expires in":     {MinValidity: spec.Duration(48 * time.Hour)},
			"protocol version not supported": {MinimumVersion: spec.TLS13},
			"client_cert_pem":                {},
		} {
			if got := probeHTTPS(t, server, how); !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", cipher, got, want)
			}
		}
	}
}

func TestSMTPWithRSAKeyExchange(t *testing.T) {
	t.Parallel()
	config, _ := selfSigned(t)
	config.MaxVersion, config.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256}
	server := serve(t, func(c net.Conn) { dialogue("220 hello\r\n", "250 ok\r\n", "221 bye\r\n")(tls.Server(c, config)) })
	check := spec.DefaultSMTPCheck()
	check.TLS = &spec.TLSCheck{}
	if got := probeServer(t, longTimeout, ServerCheck{Server: key(server), SMTP: &check}); got != "passed" {
		t.Error(got)
	}
}

func TestCheckTrustsANewSystemCA(t *testing.T) {
	config, ca := selfSigned(t)
	server := serve(t, func(c net.Conn) { probetest.Raw("HTTP/1.1 200 OK\r\n\r\n")(tls.Server(c, config)) })
	other, err := lab.NewCA(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	own := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(own, []byte(ca), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, bundle := range []string{other.File(), own, other.File()} {
		t.Setenv("SSL_CERT_FILE", bundle)
		truststore.Reload()
		if got := probeHTTPS(t, server, spec.DefaultTLSCheck()); (got == "passed") != (bundle == own) {
			t.Errorf("with %s: %s", bundle, got)
		}
	}
}
