package bench

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// NewPair creates a client and two directors in 198.18.0.0/16, which is reserved for benchmarks (RFC 2544, appendix
// C.2.2). Their files go to a new directory below dir. The agent's path may be empty if another program is measured.
func NewPair(ctx context.Context, agent, dir string) (*fixture.Pair, error) {
	dir, err := os.MkdirTemp(dir, "pair-")
	if err != nil {
		return nil, err
	}
	return fixture.NewPair(ctx, fixture.Config{Binary: agent, Dir: dir, Readers: true, Subnet: netip.MustParsePrefix("198.18.0.0/16"),
		Options: fmt.Sprintf("tracked_files = [%q]", filepath.Join(dir, trackedFile))})
}

const trackedFile = "maintenance"

// TrackedFile returns a path that the agents from NewPair may track. No file is there, so a check of it passes.
func TrackedFile(p *fixture.Pair) string { return filepath.Join(p.Agent.Dir, trackedFile) }

// IntroducePartner lets a running agent read its partner. The provider does that before its first write to a director.
func IntroducePartner(ctx context.Context, d, partner *director.Director) error {
	status, response, err := d.Call(ctx, http.MethodPut, "/v1/partners", fmt.Sprintf(`{%q:%q}`, partner.Host.Name(), partner.Endpoint))
	if err == nil && status >= http.StatusMultipleChoices {
		return fmt.Errorf("set the partner of %s: status %d: %s", d.Host.Name(), status, response)
	}
	return err
}

// CheckServers gives each virtual server a TCP check. Choose a long interval for thousands of servers, or their checks
// cost more than what is measured. port is 0 for each server's own.
func CheckServers(d spec.Desired, port int, interval time.Duration) {
	check := spec.DefaultHealthCheck()
	check.Interval, check.TCP = spec.Duration(interval), &spec.TCPCheck{}
	if port != 0 {
		check.TCP.Port = &port
	}

	for name, v := range d.VirtualServers {
		v.HealthCheck = &check
		d.VirtualServers[name] = v
	}
}

// ServersPort is the port on which the servers of AddServers respond.
const ServersPort = 80

// AddServers adds a host that responds for all addresses that Server returns.
func AddServers(ctx context.Context, p *fixture.Pair) error {
	server, err := p.AddServer(ctx)
	if err != nil {
		return err
	}
	return server.Host.IP(ctx, "route add local 198.18.2.0/24 dev lo")
}

// Address1 is the address of the first director from NewPair.
func Address1() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 11}) }

// Address2 is the address of the second director from NewPair.
func Address2() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 12}) }
