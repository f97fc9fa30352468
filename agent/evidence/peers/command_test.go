package peers

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// respondingWith returns a client of a director named lb, all of whose responses have one status.
func respondingWith(t *testing.T, status int) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, `{"name":"lb","version":"1"}`)
	}))
	t.Cleanup(server.Close)

	c, err := client.New(client.Config{Name: server.URL, Endpoint: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Cloned hosts may share a name. The verdict tells them apart by their endpoints.
func TestCommandKeepsTheEndpointsOfDirectorsWithOneName(t *testing.T) {
	t.Parallel()
	directors := []*client.Client{respondingWith(t, http.StatusOK), respondingWith(t, http.StatusOK)}

	cluster, err := ReadCluster(t.Context(), directors)
	if err != nil {
		t.Fatal(err)
	}

	for i, want := range directors {
		if got := cluster.Directors[i]; got.Name != "lb" || got.Endpoint != want.Endpoint() || got.Snapshot == nil {
			t.Errorf("director %d is %+v, want the snapshot of lb at %s", i, got, want.Endpoint())
		}
	}
}

// For the agent, a partner that rejects its certificate is only a note.
func TestRejectedCredentialOfAnOperatorIsAProblem(t *testing.T) {
	t.Parallel()

	cluster, err := ReadCluster(t.Context(), []*client.Client{respondingWith(t, http.StatusOK), respondingWith(t, http.StatusUnauthorized)})
	if err != nil {
		t.Fatal(err)
	}

	problems := cluster.Serving.Problems
	if len(problems) != 1 || problems[0].Code != spec.WarningDirectorUnreachable {
		t.Fatalf("the problems are %v, want an unreachable director", problems)
	}
	if strings.Contains(problems[0].Message, "client_ca_file") {
		t.Errorf("the message blames the agent's certificate: %s", problems[0].Message)
	}
}
