// Package draintest tests drain_timeout with the built agent. It needs no IPVS, but parts of nftables that the guest kernel lacks.
package draintest

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const instance = "/v1/vrrp-instances/web"

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "draintest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot)
}

func TestConnectionsSurviveMovesUntilTheAgentStops(t *testing.T) {
	if lab.IsGuest() {
		testmark.Unavailable(t, "root, because the guest kernel cannot drain")
	}

	site := fixture.MustSite(t, fixture.Config{Readers: true}, 2)
	site.MustStart(t)
	d1, d2 := site.Directors[0], site.Directors[1]
	for i, d := range site.Directors {
		serve(t, d.Host)
		other := site.Directors[1-i]
		d.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf("{%q:%q}", other.Host.Name(), other.Endpoint))
		d.MustCall(t, http.MethodPut, instance, fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"advertisement_interval":"500ms","virtual_addresses":["192.0.2.100/24"],"drain_timeout":"5m"}`, 150-50*i))
	}
	awaitStatus(t, d2, `"active_router":"192.0.2.11"`)
	first := dial(t, site.Client)
	wantServer(t, first, d1)

	if status := d1.MustCall(t, http.MethodPost, instance+"/failover", ""); !strings.Contains(status, `"phase":"draining"`) {
		t.Errorf("the failover reports no drain: %s", status)
	}
	second := dial(t, site.Client)
	wantServer(t, first, d1)
	wantServer(t, second, d2)

	// d1 preempts during its own drain.
	d1.MustCall(t, http.MethodDelete, instance+"/failover", "")
	awaitStatus(t, d2, `"phase":"draining","successor":"d1"`)
	wantServer(t, first, d1)
	wantServer(t, second, d2)
	wantServer(t, dial(t, site.Client), d1)

	// A stopping agent serves its connections until a second signal.
	signaled := time.Now()
	must(t, syscall.Kill(d2.PID(), syscall.SIGTERM))
	lab.Eventually(t, "d2 waits", func() bool { return strings.Contains(d2.Log(), "waiting for open connections") })
	wantServer(t, second, d2)

	must(t, d2.Stop())
	if took := time.Since(signaled); took > 15*time.Second {
		t.Errorf("the second signal has not ended the wait, which took %s", took)
	}
	if _, err := second.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("a waiting client got %v, want a reset", err)
	}
	wantServer(t, first, d1)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func awaitStatus(t *testing.T, d *director.Director, text string) {
	t.Helper()
	lab.Eventually(t, d.Host.Name()+" reports "+text, func() bool { return strings.Contains(d.MustCall(t, http.MethodGet, instance, ""), text) })
}

// serve responds to each byte with the host's name.
func serve(t *testing.T, h *lab.Host) {
	t.Helper()
	l, err := h.Listen(t.Context(), "tcp", "0.0.0.0:80")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })

	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go respond(conn, h.Name())
		}
	}()
}

func respond(conn net.Conn, name string) {
	defer func() { _ = conn.Close() }()

	for {
		if _, err := conn.Read(make([]byte, 1)); err != nil {
			return
		}
		_, _ = io.WriteString(conn, name) // the next read fails too
	}
}

func dial(t *testing.T, client *lab.Host) net.Conn {
	t.Helper()
	conn, err := client.DialContext(t.Context(), "tcp", "192.0.2.100:80")
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })

	// A keepalive would provoke a reset from any holder.
	must(t, conn.(*net.TCPConn).SetKeepAlive(false))
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

func wantServer(t *testing.T, conn net.Conn, d *director.Director) {
	t.Helper()
	_, err := io.WriteString(conn, "?")
	must(t, err)

	name := make([]byte, len(d.Host.Name()))
	_, err = io.ReadFull(conn, name)
	must(t, err)
	if string(name) != d.Host.Name() {
		t.Fatalf("%s responded, want %s", name, d.Host.Name())
	}
}
