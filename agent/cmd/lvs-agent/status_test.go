package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// statusAt serves a status with this name on a socket.
func statusAt(t *testing.T, path, name string) {
	t.Helper()
	socket, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"name":"`+name+`","version":"1","warning_details":[{"code":"certificate_ends","message":"the certificate ends"}]}`)
	})}
	go func() { _ = server.Serve(socket) }()
	t.Cleanup(func() { _ = server.Close() })
}

func TestClusterStatusComesFromOneDirector(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "api.sock")
	socket, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/cluster" {
			_, _ = io.WriteString(w, `{"directors":[{"name":"d1","status":{"name":"d1","version":"1","ipvs":{"available":true}}},`+
				`{"name":"d2","error":"connection refused","error_code":"refused"}]}`)
		}
	})}
	go func() { _ = server.Serve(socket) }()
	t.Cleanup(func() { _ = server.Close() })
	output, err := command(t, "status", "--cluster", "unix://"+path)
	if err != nil || !strings.HasPrefix(output, "d2 cannot be reached\nCAUSE: d2 refuses") || !strings.Contains(output, "d2  connection refused") {
		t.Errorf("it says %q, %v", output, err)
	}
	if _, err := command(t, "status", "--cluster", "--check", "unix://"+path); err == nil {
		t.Error("a director is missing, and --check does not fail")
	}
	if _, err := command(t, "status", "--instance", "wbe", "unix://"+path); err == nil || !strings.Contains(err.Error(), `instance "wbe"`) {
		t.Errorf("for an unknown instance: %v", err)
	}
}

func TestCheckFailsWhileNoDirectorHasAnythingToServe(t *testing.T) {
	t.Parallel()
	const empty = `{"name":"d1","version":"1"}`
	for partner, wantFailure := range map[string]bool{
		``:                                      true,
		`,{"name":"d2","status":{"name":"d2"}}`: true,
		`,{"name":"d2","status":{"name":"d2","vrrp_instances":{"web":{"state":"active"}}}}`: false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/cluster" {
				fmt.Fprintf(w, `{"serving":{},"directors":[{"name":"d1","status":%s}%s]}`, empty, partner)
				return
			}
			fmt.Fprint(w, empty)
		}))
		defer server.Close()

		for _, flag := range []string{"--cluster=false", "--json", "--cluster"} {
			output, err := command(t, "status", "--check", flag, server.URL)
			explains := flag == "--json" || strings.Contains(output, "terraform apply") == wantFailure
			if errors.Is(err, exitUnhealthy) != wantFailure || !explains {
				t.Errorf("%s with the partners %q: %v\n%s", flag, partner, err, output)
			}
		}
	}
}

func TestTablesShowTheStatusThatWasJudged(t *testing.T) {
	t.Parallel()
	const status = `{"name":"d1","version":"1","ipvs":{"available":true},"vrrp_instances":{"web":{"state":%q}}}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/cluster" {
			fmt.Fprintf(w, `{"serving":{},"directors":[{"name":"d1","status":`+status+`}]}`, "active")
			return
		}
		fmt.Fprintf(w, status, "backup")
	}))
	defer server.Close()

	output, err := command(t, "status", server.URL)
	if err != nil || !strings.Contains(output, "active") || strings.Contains(output, "backup") {
		t.Errorf("after an election that ended during the command: %q, %v", output, err)
	}
}

func TestSeveralEndpointsAreAnErrorOnlyIfNoneResponds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if output, err := command(t, "status", "unix://"+dir+"/a", "unix://"+dir+"/b"); err == nil {
		t.Errorf("none responds: %q", output)
	}
	statusAt(t, dir+"/a", "d1")
	output, err := command(t, "status", "unix://"+dir+"/a", "unix://"+dir+"/b")
	if err != nil || !strings.HasPrefix(output, dir+"/b cannot be reached") || !strings.Contains(output, "WARNING: d1") {
		t.Errorf("one responds: %q, %v", output, err)
	}
}

func TestOnlyJSONStatusReadsTraffic(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"directors":[{"name":"(%s)","status":{"name":"(%[1]s)"}}]}`, r.URL.RawQuery)
	}))
	defer server.Close()
	for flag, want := range map[string]string{"--json": "()", "--json=false": "(omit_traffic=true)"} {
		if output, err := command(t, "status", "--cluster", flag, server.URL); err != nil || !strings.Contains(output, want) {
			t.Errorf("%s: %q, %v, want the query %s", flag, output, err, want)
		}
	}
}

// Not parallel, because it changes the environment.
func TestCommandsFindTheLocalAgent(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "agent.hcl")
	text := fmt.Sprintf(
		"state_dir = %q\nlisten = \"192.0.2.11:8443\"\ntls {\n  cert_file = \"/c\"\n  key_file = \"/k\"\n}\nauth {\n  token_file = \"/t\"\n}\n",
		dir,
	)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := command(t, "status", "--config", file); err == nil || !strings.Contains(err.Error(), "\nCAUSE: the agent is not running on this host") {
		t.Errorf("without an agent: %v", err)
	}
	statusAt(t, filepath.Join(dir, "api.sock"), "here")
	statusAt(t, filepath.Join(dir, "other.sock"), "other")
	other := "unix://" + filepath.Join(dir, "other.sock")
	output, err := command(t, "status", "--config", file)
	if err != nil || !strings.HasPrefix(output, "here ") || !strings.Contains(output, "WARNING: the certificate ends\n") {
		t.Errorf("it says %q, %v", output, err)
	}
	output, err = command(t, "status", "--config", file, "--endpoint", other)
	if err != nil || !strings.HasPrefix(output, "other ") {
		t.Errorf("with --endpoint it says %q, %v", output, err)
	}
	t.Setenv("LVS_ENDPOINT", other)
	if output, err := command(t, "status", "--config", file); err != nil || !strings.HasPrefix(output, "other ") {
		t.Errorf("with LVS_ENDPOINT it says %q, %v", output, err)
	}
}
