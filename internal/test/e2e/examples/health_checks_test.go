package examples

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// All kinds share one pair and one apply, which keeps the test short.
func TestEveryKindOfHealthCheckSettles(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	scripts := writeServerScripts(t)
	options := fmt.Sprintf("tracked_files = [\"%[1]s/maintenance\"]\nscripts {\ndirectory = %[1]q\nuser = \"root\"\nallow_inline = true\n}", scripts)
	s := newDeploymentOf(t, "testdata/checks", fixture.Config{Options: options}, map[string]string{"scripts": scripts})
	serveEveryProtocol(t, s)
	s.MustStart(t)

	// Terraform creates each script before the health check that uses it.
	output, err := s.tf.Run(t.Context(), "apply", "-auto-approve")
	isAboutScript := func(title string) bool {
		return strings.HasPrefix(title, "Check Script") && strings.HasSuffix(title, "Fails")
	}
	if err != nil || slices.ContainsFunc(director.Warnings(output), isAboutScript) {
		t.Fatalf("the apply fails (%v), or judges a script without its server:\n%s", err, output)
	}
	wantActive(t, s.D1, s.D2, vip)
	s.wantSettled(t)

	status := statusOf(t, s.D1)
	for probe := range reflect.TypeFor[spec.Probes]().Fields() {
		kind, _, _ := strings.Cut(probe.Tag.Get("json"), ",")
		if _, tested := status.VirtualServers[kind]; !tested {
			t.Errorf("testdata/checks has no service %q", kind)
		}
	}
	if metric, err := s.D1.Metric(t.Context(), `lvs_check_script_passing{check_script="shared"}`); metric != "" {
		t.Errorf("an idle script has a result: %s, %v", metric, err)
	}

	// A tracker with weight 0 would take the VIP down while its script has no result.
	transitions := strings.Count(s.D1.Log(), "fault")
	s.tf.Setenv("TF_VAR_tracks_shared_script", "true")
	s.terraform(t, "apply", "-auto-approve", "-refresh=false")
	if script := statusOf(t, s.D1).CheckScripts["shared"]; !script.Passing || script.Idle {
		t.Errorf("the tracked script does not run: %+v", script)
	}
	if strings.Count(s.D1.Log(), "fault") > transitions {
		t.Error("the new tracker has put d1 into fault")
	}
	s.wantSettled(t)
}

// writeServerScripts returns a directory with programs that pass only if they are given their real server.
func writeServerScripts(t *testing.T) string {
	t.Helper()
	scripts := t.TempDir()
	for name, test := range map[string]string{
		"arguments": `[ "$1:$2" = 192.0.2.21:9000 ]`,
		"variables": `[ "$LVS_SERVER_ADDRESS" = 192.0.2.21 ]`,
	} {
		if err := os.WriteFile(filepath.Join(scripts, name), []byte("#!/bin/sh\n"+test+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return scripts
}

// serveEveryProtocol adds the real server of testdata/checks.
func serveEveryProtocol(t *testing.T, s *deployment) {
	t.Helper()
	h := web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{9000, 9001, 9002, 9003}, vip)
	certFile, keyFile, issueErr := s.Agent.CA.Issue(backend.Domain)
	certificate, loadErr := tls.LoadX509KeyPair(certFile, keyFile)
	if err := errors.Join(issueErr, loadErr, backend.Start(t.Context(), h, "web", certificate)); err != nil {
		t.Fatal(err)
	}

	for port, respond := range backend.UDP {
		var socket net.PacketConn
		if err := h.Do(func() (err error) {
			socket, err = (&net.ListenConfig{}).ListenPacket(t.Context(), "udp4", fmt.Sprintf(":%d", port))
			return err
		}); err != nil {
			t.Fatal(err)
		}
		lab.Background(t, func(ctx context.Context) error { return serveDatagrams(ctx, socket, respond) })
	}
}

func serveDatagrams(ctx context.Context, socket net.PacketConn, respond func([]byte) []byte) error {
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	for request := make([]byte, 1500); ; {
		n, client, err := socket.ReadFrom(request)
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		_, _ = socket.WriteTo(respond(request[:n]), client) // a lost response fails the check
	}
}

func statusOf(t *testing.T, d *director.Director) (status spec.Status) {
	t.Helper()
	if err := json.Unmarshal([]byte(d.MustCall(t, http.MethodGet, "/v1/status", "")), &status); err != nil {
		t.Fatal(err)
	}
	return status
}
