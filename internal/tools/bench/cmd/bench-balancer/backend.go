package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// healthPath is the page that both configurations check.
const healthPath = "/healthz"

// backend is a web server that responds with its host's name.
type backend struct {
	setup
	host   *lab.Host
	server *http.Server // nil while stopped
	// pageMoved makes healthPath return status 404.
	pageMoved atomic.Bool
	// checks counts d1's requests for healthPath, and misses counts those that got status 404.
	checks, misses atomic.Int64
	// isStalled leaves all other requests without a response, and stalls counts those.
	isStalled atomic.Bool
	stalls    atomic.Int64
}

func (b *backend) start(ctx context.Context) error {
	listener, err := b.host.Listen(ctx, "tcp", fmt.Sprintf(":%d", b.service.Port()))
	if err != nil {
		return err
	}
	server := &http.Server{Handler: b}
	b.server = server
	go func() { _ = server.Serve(listener) }() // the clients notice a failure
	return nil
}

// stop closes the port and all connections, as the exit of a process does.
func (b *backend) stop() error {
	server := b.server
	if server == nil {
		return nil
	}
	b.server = nil
	return server.Close()
}

// receiveClients prepares the host for the forwarding method. With NAT, it responds through the director, although the client is on its
// network.
func (b *backend) receiveClients(ctx context.Context) error {
	if !b.isNAT {
		return b.addVIP()
	}

	client := vms.Addresses(1)[0].Addr()
	return errors.Join(
		b.host.SetSysctl("net.ipv4.conf.all.accept_redirects", "0"),
		b.host.SetSysctl("net.ipv4.conf.eth0.accept_redirects", "0"),
		b.host.IP(ctx, fmt.Sprintf("route add %s via %s", client, b.service.Addr())))
}

func (b *backend) addVIP() error { return b.host.RealServerDR(b.service.Addr()) }

func (b *backend) removeVIP(ctx context.Context) error {
	return b.host.IP(ctx, fmt.Sprintf("address del %s/32 dev lo", b.service.Addr()))
}

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != healthPath && b.isStalled.Load() {
		b.stalls.Add(1)
		<-r.Context().Done()
		return
	}

	if r.URL.Path == healthPath {
		client, _ := netip.ParseAddrPort(r.RemoteAddr) // the server has formatted it
		fromD1, moved := client.Addr() == vms.DirectorAddress(vms.D1), b.pageMoved.Load()
		if fromD1 {
			b.checks.Add(1)
		}
		if fromD1 && moved {
			b.misses.Add(1)
		}
		if moved {
			w.WriteHeader(http.StatusNotFound)
		}
	}
	fmt.Fprintln(w, b.host.Name())
}

// awaitCheck returns just after d1's next health check.
func (b *backend) awaitCheck() error {
	before := b.checks.Load()
	for deadline := time.Now().Add(3 * checkInterval); b.checks.Load() == before; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("d1 does not check %s", b.host.Name())
		}
	}
	return nil
}
