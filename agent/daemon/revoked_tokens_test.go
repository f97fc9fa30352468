package daemon

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestStatusFailsWhileAPartnerAcceptsARevokedToken(t *testing.T) {
	t.Parallel()
	a1, first, d1 := installed(t, "d1", "")
	a2, _, d2 := installed(t, "d2", first)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(d1.SetPartners(t.Context(), spec.Partners{"d2": d2.Endpoint()}))
	must(d2.SetPartners(t.Context(), spec.Partners{"d1": d1.Endpoint()}))

	fileOf := func(a *Agent) tokenfile.File { return tokenfile.File{Path: a.sys.Config.Auth.TokenFile} }
	add := func(a *Agent, name, secret string) {
		t.Helper()
		must(fileOf(a).Add(spec.TokenInfo{Name: name, Scope: "read", Hash: tokenfile.Hash(secret)}))
	}
	revoke := func(a *Agent, name string) {
		t.Helper()
		_, err := fileOf(a).Revoke(name)
		must(err)
	}
	wantAlarms := func(when string, want ...string) {
		t.Helper()
		for from, read := range map[string]func() (*spec.Cluster, error){
			"d1":   func() (*spec.Cluster, error) { return d1.Cluster(t.Context()) },
			"d2":   func() (*spec.Cluster, error) { return d2.Cluster(t.Context()) },
			"both": func() (*spec.Cluster, error) { return peers.ReadCluster(t.Context(), []*client.Client{d1, d2}) },
		} {
			cluster, err := read()
			must(err)

			var got []string
			for _, p := range overview.ProblemsOf(*cluster) {
				if p.Code == spec.WarningRevokedTokenAccepted && p.Severity > spec.Notice {
					got = append(got, p.Message)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s, read from %s: got %q, want %q", when, from, got, want)
			}
			if text, _ := spec.Encode(cluster); strings.Contains(string(text), tokenfile.Hash("leaked")[len("sha256:"):][:8]) {
				t.Errorf("%s: %s publishes the hash", when, from)
			}
		}
	}

	add(a1, "ci", "leaked")
	add(a2, "pipeline", "leaked")
	wantAlarms("before the revocation")

	const accepted = `d2 still accepts the revoked token "pipeline"`
	revoke(a1, "ci")
	wantAlarms("after the revocation on d1", accepted)
	add(a1, "ci", "leaked")
	wantAlarms("after it is undone")
	revoke(a1, "ci")
	add(a1, "ci", "new")
	wantAlarms("after a replacement on d1", accepted)
	for i := range spec.MaxRevokedTokens - 2 {
		add(a1, "other", fmt.Sprint(i))
		revoke(a1, "other")
	}
	wantAlarms("after the most revocations that are recorded", accepted)

	revoke(a2, "pipeline")
	add(a2, "ci", "new")
	wantAlarms("after a replacement on both")

	// A reader must not be able to test guesses.
	ca, err := os.ReadFile(filepath.Join(first, "ca.pem"))
	must(err)
	reader, err := client.New(client.Config{Endpoint: d2.Endpoint(), CACert: ca, Token: "new"})
	must(err)
	if names, err := reader.AcceptedTokens(t.Context(), []string{tokenfile.Hash("new")}); !client.IsStatus(err, http.StatusForbidden) {
		t.Errorf("a read token gets %q, %v", names, err)
	}
}

func TestRevocationIsNotCheckedOnADeadPartner(t *testing.T) {
	t.Parallel()
	responding := func(status int) *httptest.Server {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(status)
			fmt.Fprint(w, `{"detail":"no"}`)
		}))
		t.Cleanup(server.Close)
		return server
	}
	dead := responding(http.StatusOK)
	dead.Close()

	c := memoryConfig(t)
	c.Partners.Endpoints = map[string]string{"dead": dead.URL, "failing": responding(http.StatusInternalServerError).URL}
	a := assembled(t, c, store.InMemory(), func(*host.Host) {})
	t.Cleanup(func() { _ = a.Close() })

	got := a.sys.Partners.UnfinishedRevocations(t.Context(), []string{tokenfile.Hash("leaked")})
	if len(got) != 1 || !strings.Contains(got[0].Message, "failing cannot be asked") {
		t.Errorf("got %q, want only the partner that fails", got.Strings())
	}
}
