package stocktest

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// startNginx serves the host's name. It knows nothing of the directors.
func startNginx(t *testing.T, h *lab.Host) {
	t.Helper()
	dir := t.TempDir()
	config := filepath.Join(dir, "nginx.conf")
	must(t, os.WriteFile(config, fmt.Appendf(nil, `daemon off; master_process off; pid %[1]s/pid; events { worker_connections 4096; }
		http { access_log off; keepalive_timeout 20m; client_header_timeout 20m;
			client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
			server { listen 80; return 200 %[2]s; } }`, dir, h.Name()), 0o600))
	lab.Background(t, func(ctx context.Context) error {
		if output, err := h.Command(ctx, "nginx", "-e", "stderr", "-c", config).CombinedOutput(); ctx.Err() == nil {
			return fmt.Errorf("nginx: %w: %s", err, output)
		}
		return nil
	})
}

type workspace struct{ *director.Terraform }

func (s *site) example(t *testing.T) workspace {
	t.Helper()
	for _, h := range s.remote {
		startNginx(t, h)
	}
	binary, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	must(t, err)
	tf, err := director.DevelopTerraform(s.Client, binary, lab.Program("terraform-provider-lvs"), "../../../../examples/source-nat", s.SharedDir, s.TerraformVariables())
	must(t, err)
	w := workspace{tf}
	w.must(t, "get")
	w.must(t, "apply", "-auto-approve")
	wantActive(t, s.D1, s.D2, vip)
	eventually(t, "all is well", func() bool {
		_, err := s.command(t, s.D1, "status", "--check")
		return err == nil
	})
	return w
}

func (w workspace) must(t *testing.T, arguments ...string) {
	t.Helper()
	if output, err := w.Run(t.Context(), arguments...); err != nil {
		t.Fatalf("terraform %v: %v\n%s", arguments, err, output)
	}
}

// countResponses sends a request on each connection, and counts the responses of each server.
func countResponses(connections []net.Conn) map[string]int {
	servers, deadline := map[string]int{}, time.Now().Add(time.Minute)
	for _, conn := range connections {
		_ = conn.SetDeadline(deadline)
		_, _ = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: web\r\n\r\n") // reading fails too
		if response, err := http.ReadResponse(bufio.NewReader(conn), nil); err == nil {
			name, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			servers[string(name)]++
		}
	}
	return servers
}

func TestExampleKeepsConnectionsToNginx(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	w := s.example(t)
	for _, d := range s.Directors {
		if output, err := s.command(t, d, "doctor"); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
	}

	total := 200
	if testmark.AllCases() {
		total = 2000
	}
	var connections []net.Conn
	for _, client := range s.moreClients(t)[vip] { // both use the same ports
		for port := range uint16(total / 2) {
			conn, err := dial(t, s.Client, "tcp", netip.AddrPortFrom(client, 20000+port), netip.AddrPortFrom(vip, 80))
			must(t, err)
			connections = append(connections, conn)
		}
	}
	wantAll := func(when string) {
		t.Helper()
		servers := countResponses(connections)
		first, second := servers[s.remote[0].Name()], servers[s.remote[1].Name()]
		if t.Logf("%s: %d of %d connections work", when, first+second, total); first+second != total || min(first, second) < total/4 {
			t.Fatalf("the responses are from %v", servers)
		}
	}
	wantAll("at first")
	failBack := s.failOver(t, vip)
	wantAll("after the failover")
	failBack()
	wantAll("after the failback")

	s.MustSettle(t, w.Terraform)
	w.must(t, "destroy", "-auto-approve")
	for _, d := range s.Directors {
		if left := run(t, d.Host, "nft", "list", "ruleset") + run(t, d.Host, "sysctl", "-n", "net.ipv4.vs.conntrack"); left != "0\n" {
			t.Errorf("left on %s:\n%s", d.Host.Name(), left)
		}
	}
}

func TestApplyRejectsChangesThatWouldStopTheService(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	w := s.example(t)
	edit := func(old, replacement string) {
		t.Helper()
		files, _ := filepath.Glob(filepath.Join(w.Dir(), "..", "modules", "source-nat", "main.tf"))
		text, err := os.ReadFile(strings.Join(files, ""))
		if err != nil || !strings.Contains(string(text), old) {
			t.Fatalf("the module lacks %s (%v)", old, err)
		}
		must(t, os.WriteFile(files[0], []byte(strings.Replace(string(text), old, replacement, 1)), 0o600))
	}
	edit(`[var.virtual_address]`, `[var.virtual_address, "203.0.113.1/32"]`) // the router has no route to it
	w.must(t, "apply", "-auto-approve")

	probe := traffic.NewProbe(s.Client, netip.AddrPortFrom(vip, 80), 100*time.Millisecond)
	probe.MaxInterval = 400 * time.Millisecond
	lab.Background(t, probe.Run)
	run(t, s.D1.Host, "nft", "table inet host { chain input { type filter hook input priority 0; tcp dport 8080 drop; }; }")
	const source = "source_nat        = {}"
	for _, c := range []struct{ right, mistake, reason string }{
		{source, `source_nat = { address = "192.0.2.98" }`, "no VRRP instance has the source NAT address"},
		{source, `source_nat = { address = "203.0.113.1" }`, "its responses to the source NAT address"},
		{source, "# no source NAT", "do not return through this director"},
		{"var.port", "8080", "(nftables, chain inet host input) drops tcp port 8080"}, // only on the active director
	} {
		edit(c.right, c.mistake)
		if output, err := w.Run(t.Context(), "apply", "-auto-approve"); err == nil || !strings.Contains(strings.Join(strings.Fields(output), " "), c.reason) {
			t.Errorf("%s: the apply returned %v, without %q:\n%s", c.mistake, err, c.reason, output)
		}
		edit(c.mistake, c.right)
	}
	s.MustSettle(t, w.Terraform)
	if probe.Failures() > 0 || len(probe.Answers()) != 2 {
		t.Errorf("%d requests failed, and the responses are from %v", probe.Failures(), probe.Answers())
	}
}
