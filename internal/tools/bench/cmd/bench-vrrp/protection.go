package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// checkInterval is the default of both programs.
const checkInterval = time.Second

// protectedInstance has the fields that the module proxy-pair sets with recommended = true. A process check stands in for
// its unit check, because the lab's hosts have no systemd, and does not prove the service by default.
const protectedInstance = `,"service_ports":["80"],"yield_on":["service","network"],"drain_timeout":"5m",` +
	`"track_scripts":{"process":{"weight":-60,"proves_service":true},"http":{"weight":-60}}`

// curlScript is the module's HTTP check for keepalived. It runs without a shell, which would add to the cost.
const curlScript = `vrrp_script http {
	script "%s -q -sf -m 0.9 --noproxy 127.0.0.1 -o /dev/null http://127.0.0.1/healthz"
	interval 1
	fall 2
	weight -60
}
`

// router is the client's address. As the directors' default route, it gives yield_on a neighbor to watch.
func router() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 1}) }

// putChecks creates the check scripts that protectedInstance tracks. The proxy's process is the benchmark.
func (a *agent) putChecks(ctx context.Context) error {
	return errors.Join(
		a.call(ctx, http.MethodPut, "/v1/check-scripts/process", fmt.Sprintf(`{"process":%q}`, filepath.Base(os.Args[0]))),
		a.call(ctx, http.MethodPut, "/v1/check-scripts/http", `{"http":{"port":80,"path":"/healthz"},"fall":2}`))
}

// keepalivedCheck returns the vrrp_script block.
func keepalivedCheck() (string, error) {
	curl, err := exec.LookPath("curl")
	return fmt.Sprintf(curlScript, curl), err
}

// introducePartners lets a pair of agents read each other, as the provider does.
func (p *pair) introducePartners(ctx context.Context) error {
	d1, isAgent := p.preferred.(*agent)
	d2, _ := p.other.(*agent)
	if !isAgent {
		return nil
	}
	return errors.Join(d1.putPartner(ctx, d2), d2.putPartner(ctx, d1))
}

func (a *agent) putPartner(ctx context.Context, partner *agent) error {
	return a.call(ctx, http.MethodPut, "/v1/partners", fmt.Sprintf(`{%q:%q}`, partner.Host.Name(), partner.Endpoint))
}

// proxy stands in for HAProxy on a director, and counts its health checks.
type proxy struct {
	server http.Server
	checks atomic.Int64
}

func (p *proxy) start(ctx context.Context, h *lab.Host) error {
	listener, err := h.Listen(ctx, "tcp4", ":80")
	if err != nil {
		return err
	}

	p.server.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { p.checks.Add(1) })
	go func() { _ = p.server.Serve(listener) }() // if it stops early, the checks are missed
	return nil
}

func (p *proxy) close() error { return p.server.Close() }
