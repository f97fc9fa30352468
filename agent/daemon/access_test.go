package daemon

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// secured is an agent with tokens and client certificates, and one client that keeps its connections alive.
type secured struct {
	*Agent
	client *http.Client
	token  string
}

func tokenEntry(secret string) string {
	return fmt.Sprintf("terraform write sha256:%x", sha256.Sum256([]byte(secret)))
}

// startSecured starts an agent. Its client presents the token, or a certificate if the token is empty.
func startSecured(t *testing.T, tokenFile, token string, http2 bool) *secured {
	t.Helper()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, errIssue := ca.Issue("terraform", netip.MustParseAddr("127.0.0.1"))
	pair, errPair := tls.LoadX509KeyPair(cert, key)
	root, errRoot := os.ReadFile(ca.File())
	c := memoryConfig(t)
	c.TLS = &config.TLS{CertFile: cert, KeyFile: key, ClientCAFile: ca.File()}
	c.Auth = &config.Auth{TokenFile: filepath.Join(dir, "tokens"), Clients: map[string]string{"terraform": "write"}}
	if err := errors.Join(errIssue, errPair, errRoot, os.WriteFile(c.Auth.TokenFile, []byte(tokenFile), 0o600)); err != nil {
		t.Fatal(err)
	}
	settings := &tls.Config{RootCAs: x509.NewCertPool(), ClientSessionCache: tls.NewLRUClientSessionCache(1)}
	settings.RootCAs.AppendCertsFromPEM(root)
	if token == "" {
		settings.Certificates = []tls.Certificate{pair}
	}
	s := &secured{assembled(t, c, store.InMemory(), func(*host.Host) {}), &http.Client{Timeout: 20 * time.Second,
		Transport: &http.Transport{TLSClientConfig: settings, ForceAttemptHTTP2: http2, ExpectContinueTimeout: time.Minute}}, token}
	begin(t, s.Agent)
	t.Cleanup(s.client.CloseIdleConnections)
	if !s.accepted() {
		t.Fatal("the client is rejected from the start")
	}
	return s
}

func (s *secured) send(method, path string, body io.Reader) (*http.Response, error) {
	r, err := http.NewRequest(method, "https://"+s.Address().String()+path, body)
	if err != nil {
		return nil, err
	}
	if s.token != "" {
		r.Header.Set("Authorization", "Bearer "+s.token)
	}
	if body != nil {
		r.Header.Set("Expect", "100-continue") // the body is only read once the request is authorized
	}
	return s.client.Do(r)
}

func (s *secured) accepted() bool {
	response, err := s.send(http.MethodGet, "/v1/status", nil)
	if err != nil {
		return false
	}
	_, _ = io.Copy(io.Discard, response.Body)
	_ = response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func TestRevokedCredentialsLoseAllAccess(t *testing.T) {
	t.Parallel()
	other, err := lab.NewCA(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	tokens := func(text string) func(*config.Config) error {
		return func(c *config.Config) error { return os.WriteFile(c.Auth.TokenFile, []byte(text), 0o600) }
	}
	replaceCA := func(c *config.Config) error {
		return errors.Join(os.Remove(c.TLS.ClientCAFile), os.Link(other.File(), c.TLS.ClientCAFile))
	}
	for name, tt := range map[string]struct {
		token   string
		revoke  func(*config.Config) error
		problem string // in the status and the result of the reload
	}{
		"token replaced":                 {"leaked", tokens(tokenEntry("new") + "\n"), ""},
		"token replaced without newline": {"leaked", tokens(tokenEntry("new")), ""},
		"token expired":                  {"leaked", tokens(tokenEntry("leaked") + " 2020-01-01\n"), ""},
		"expiry cut off":                 {"leaked", tokens(tokenEntry("leaked")), "truncated"},
		"file cut to a name":             {"leaked", tokens("terraform"), "only the name"},
		"file emptied":                   {"leaked", tokens(""), "no token"},
		"file with a typo":               {"leaked", tokens("a typo\n" + tokenEntry("new") + "\n"), "tokens:1:"},
		"file removed":                   {"leaked", func(c *config.Config) error { return os.Remove(c.Auth.TokenFile) }, "no such file"},
		"file readable by others":        {"leaked", func(c *config.Config) error { return os.Chmod(c.Auth.TokenFile, 0o644) }, "chmod 600"},
		"CA replaced":                    {"", replaceCA, ""},
		"CA emptied":                     {"", func(c *config.Config) error { return os.Truncate(c.TLS.ClientCAFile, 0) }, "client_ca_file"},
		"CA removed":                     {"", func(c *config.Config) error { return os.Remove(c.TLS.ClientCAFile) }, "client_ca_file"},
		"CA replaced and server key lost": {"", func(c *config.Config) error {
			return errors.Join(os.Remove(c.TLS.KeyFile), replaceCA(c))
		}, "previous server certificate"},
		"client delisted":     {"", func(c *config.Config) error { c.Auth.Clients = map[string]string{"other": "write"}; return nil }, ""},
		"client list removed": {"", func(c *config.Config) error { c.Auth = nil; return nil }, "auth.clients was removed"},
	} {
		for protocol, http2 := range map[string]bool{"h1": false, "h2": true} {
			t.Run(name+" "+protocol, func(t *testing.T) {
				t.Parallel()
				s := startSecured(t, tokenEntry("leaked")+" 2999-01-01\n", tt.token, http2)
				streams := map[string]io.ReadCloser{"/v1/events": nil, "/page/live": nil}
				for path := range streams {
					response, err := s.send(http.MethodGet, path, nil)
					if err != nil || response.StatusCode != http.StatusOK {
						t.Fatal(path, response, err)
					}
					streams[path] = response.Body
					defer func() { _ = response.Body.Close() }()
				}
				s.accepted() // leaves an idle connection

				c := s.sys.Config
				c.Auth = new(*c.Auth)
				if err := tt.revoke(&c); err != nil {
					t.Fatal(err)
				}
				_, err := s.Reload(t.Context(), c)
				warnings := strings.Join(s.reporter.Status(t.Context()).Warnings, "\n")
				if (err != nil) != (tt.problem != "") || !strings.Contains(fmt.Sprint(err), tt.problem) || !strings.Contains(warnings, tt.problem) {
					t.Errorf("reload returned %v and status warns %q, want %q", err, warnings, tt.problem)
				}
				if s.accepted() {
					t.Fatal("accepted on a kept-alive connection")
				}
				for path, stream := range streams {
					if _, err := io.Copy(io.Discard, stream); os.IsTimeout(err) {
						t.Errorf("%s stays open", path)
					}
				}
				for _, s.token = range []string{tt.token, "", "terraform"} {
					if s.client.CloseIdleConnections(); s.accepted() {
						t.Errorf("accepted on a new connection with token %q", s.token)
					}
				}
			})
		}
	}
}

func TestTokenRevokedDuringUploadWritesNothing(t *testing.T) {
	t.Parallel()
	s := startSecured(t, tokenEntry("leaked")+"\n", "leaked", false)
	body, sender := io.Pipe()
	go func() {
		_, _ = io.WriteString(sender, service)
		_ = sender.CloseWithError(os.Remove(s.sys.Config.Auth.TokenFile))
	}()
	response, err := s.send(http.MethodPut, "/v1/virtual-servers/web", body)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	if objects := s.sys.Store.Desired().Objects(); response.StatusCode != http.StatusUnauthorized || objects != 0 {
		t.Errorf("got %d, and %d objects are stored", response.StatusCode, objects)
	}
}

func TestOtherCredentialsSurviveABadTokenFile(t *testing.T) {
	t.Parallel()
	for token, file := range map[string]string{"": "# all revoked\n", "valid": "a typo\n" + tokenEntry("valid") + "\n"} {
		s := startSecured(t, file, token, false)
		warns := func() bool { return strings.Contains(strings.Join(s.Warnings(), " "), s.sys.Config.Auth.TokenFile) }
		if !warns() {
			t.Errorf("no warning for %q", file)
		}
		if err := os.WriteFile(s.sys.Config.Auth.TokenFile, []byte(tokenEntry("valid")), 0o600); err != nil || warns() {
			t.Errorf("after the fix: %v, %q", err, s.Warnings())
		}
	}
}

func TestAccessSettingThatNeedsAnUpgradeIsReported(t *testing.T) {
	t.Parallel()
	s := startSecured(t, tokenEntry("leaked")+"\n", "leaked", false)
	c := s.sys.Config
	c.Auth = &config.Auth{Clients: c.Auth.Clients}
	if _, err := s.Reload(t.Context(), c); err != nil || !strings.Contains(strings.Join(s.Warnings(), " "), "auth.token_file has changed") {
		t.Errorf("reload returned %v, warnings are %q", err, s.Warnings())
	}
}

func TestListenerWithoutAuthenticationServesOnlyHealth(t *testing.T) {
	t.Parallel()
	c, err := config.Parse("agent.hcl", []byte("dataplane = \"memory\"\nlisten = \"127.0.0.1:0\""))
	if err != nil {
		t.Fatal(err)
	}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	begin(t, a)

	for request, rejected := range map[string]bool{
		"GET /livez": false, "GET /readyz": false, "GET /servedz": false,
		"GET /v1/backup": true, "GET /v1/status": true, "GET /metrics": true, "GET /page/live": true, "PUT /v1/virtual-servers/web": true,
	} {
		method, path, _ := strings.Cut(request, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+a.Address().String()+path, strings.NewReader(service))
		if err != nil {
			t.Fatal(err)
		}
		r.Close = true
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(io.LimitReader(response.Body, 400))
		_ = response.Body.Close()

		explained := response.StatusCode == http.StatusForbidden && strings.Contains(string(body), "token_file")
		if explained != rejected {
			t.Errorf("%s: %d %s", request, response.StatusCode, body)
		}
	}
}

func TestOnlyTerraformWritesWithoutAListOfClients(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, errIssue := ca.Issue("d1", netip.MustParseAddr("127.0.0.1"))
	c := memoryConfig(t)
	c.TLS = &config.TLS{CertFile: cert, KeyFile: key, ClientCAFile: ca.File()}
	c.Auth = &config.Auth{TokenFile: filepath.Join(dir, "tokens")}
	if err := errors.Join(errIssue, os.WriteFile(c.Auth.TokenFile, []byte(tokenEntry("valid")+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	begin(t, a)

	for _, tt := range []struct{ name, token, rejection string }{
		{name: "terraform"},
		{name: "monitoring", rejection: `add "monitoring" = "write" to auth.clients`},
		{name: "deploy", token: "valid"},
		{name: spec.ReaderName, rejection: "is read-only"},
	} {
		cert, key, errIssue := ca.Issue(tt.name)
		access := client.Config{Name: "d1", Endpoint: "https://" + a.Address().String(), Token: tt.token}
		var errCA, errCert, errKey error
		access.CACert, errCA = os.ReadFile(ca.File())
		access.ClientCert, errCert = os.ReadFile(cert)
		access.ClientKey, errKey = os.ReadFile(key)
		director, err := client.New(access)
		if err := errors.Join(errIssue, errCA, errCert, errKey, err); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(director.Close)

		// A partner reads and prompts with any certificate that partners.cert_file names.
		if _, err := director.Snapshot(t.Context()); errors.Join(err, director.RequestReview(t.Context())) != nil {
			t.Errorf("%s cannot read or prompt: %v", tt.name, err)
		}
		_, err = director.CheckScripts().Put(t.Context(), "proxy", processCheck(), client.PutOptions{})
		if (err == nil) != (tt.rejection == "") || !strings.Contains(fmt.Sprint(err), tt.rejection) {
			t.Errorf("%s: the write returned %v, want %q", tt.name, err, tt.rejection)
		}
	}
}

func processCheck() spec.CheckScript {
	check := spec.DefaultCheckScript()
	check.Process = "haproxy"
	return check
}
