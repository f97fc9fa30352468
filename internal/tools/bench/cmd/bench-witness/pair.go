package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

var vip, server = netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("192.0.2.21")

// workload is the ports 1, 2… of a VIP. They are virtual servers, or a program on the directors listens on them.
type workload struct {
	endpoints int
	balanced  bool
}

func (w workload) String() string {
	if w.balanced {
		return fmt.Sprintf("virtual servers (%d)", w.endpoints)
	}
	return fmt.Sprintf("service ports (%d)", w.endpoints)
}

// pair is two directors that read each other. The first one is active.
type pair struct {
	*fixture.Pair
	workload  workload
	dir       string
	client    *http.Client
	listeners []net.Listener
}

func newPair(ctx context.Context, program, options string, w workload) (p *pair, err error) {
	p = &pair{workload: w}
	if p.dir, err = os.MkdirTemp("", "lvs-bench-witness-"); err != nil {
		return nil, err
	}
	if p.Pair, err = fixture.NewPair(ctx, fixture.Config{Binary: program, Dir: p.dir, Readers: true, Options: options}, vip); err != nil {
		return nil, errors.Join(err, os.RemoveAll(p.dir))
	}
	p.client = p.Agent.CA.Client(p.Client)
	host := p.D1.Host
	if w.balanced {
		host, err = p.RS1.Host, p.RS1.Stop() // it has port 80
	}
	if err := errors.Join(err, p.listen(ctx, host), p.start(ctx, p.D1, p.D2), p.start(ctx, p.D2, p.D1)); err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

// listen opens the ports. Nothing has to accept, because a witness completes no handshake, and the health
// checks fit into the backlog.
func (p *pair) listen(ctx context.Context, h *lab.Host) error {
	for port := 1; port <= p.workload.endpoints; port++ {
		l, err := h.Listen(ctx, "tcp4", ":"+strconv.Itoa(port))
		if err != nil {
			return err
		}
		p.listeners = append(p.listeners, l)
	}
	return nil
}

func (p *pair) start(ctx context.Context, d, partner *director.Director) error {
	if p.workload.balanced {
		desired := bench.Services(vip, p.workload.endpoints, 0)
		for name, v := range desired.VirtualServers {
			desired.RealServers.Put(spec.ServerKey{VirtualServer: name, Address: netip.AddrPortFrom(server, uint16(v.Port))}, spec.RealServer{Weight: 1})
		}
		bench.CheckServers(desired, 0, time.Minute)
		if err := bench.WriteState(filepath.Join(d.StateDir(), "state.db"), desired); err != nil {
			return err
		}
	}
	if err := d.Start(ctx); err != nil {
		return err
	}
	if err := bench.IntroducePartner(ctx, d, partner); err != nil {
		return err
	}
	if !p.workload.balanced { // this process listens on the ports
		if err := p.put(ctx, d, "/v1/check-scripts/listener", fmt.Sprintf(`{"process":%q}`, filepath.Base(os.Args[0]))); err != nil {
			return err
		}
	}
	return p.putInstance(ctx, d, 0)
}

// putInstance writes the VRRP instance. Each version has another virtual route, which the director has to confirm.
func (p *pair) putInstance(ctx context.Context, d *director.Director, version int) error {
	priority, ports := 100, []string{}
	if d == p.D1 {
		priority = 150
	}
	tracked := `"listener": {"weight": -60}`
	if p.workload.balanced {
		tracked = ""
	}
	for port := 1; !p.workload.balanced && port <= p.workload.endpoints; port++ {
		ports = append(ports, fmt.Sprintf(`"%d"`, port))
	}
	return p.put(ctx, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id": 51, "interface": "eth0", "priority": %d,
		"virtual_addresses": ["%s/24"], "service_ports": [%s], "track_scripts": {%s},
		"virtual_routes": [{"destination": "198.51.100.%d/32", "via": "%s"}]}`,
		priority, vip, strings.Join(ports, ","), tracked, version, server))
}

// put sends a verified write.
func (p *pair) put(ctx context.Context, d *director.Director, path, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, d.Endpoint+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+p.Agent.Token)
	request.Header.Set("Verify-Change", "true")
	response, err := p.client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("PUT %s: %s: %s", path, response.Status, text)
	}
	return err
}

// handshakes returns how many of the backup's probes got a response.
func (p *pair) handshakes(ctx context.Context) (float64, error) {
	value, err := p.D1.Metric(ctx, "lvs_witness_handshakes_total")
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(value, 64)
}

func (p *pair) cpu() time.Duration {
	return bench.UsageOf(p.D1.PID()).Time + bench.UsageOf(p.D2.PID()).Time
}

func (p *pair) close() (err error) {
	for _, l := range p.listeners {
		err = errors.Join(err, l.Close())
	}
	return errors.Join(err, p.D1.Stop(), p.D2.Stop(), p.Close(), os.RemoveAll(p.dir))
}
