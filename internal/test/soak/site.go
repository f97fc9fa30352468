package soak

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// Hosts of the site.
const (
	d1, d2   = "d1", "d2" // directors
	third    = "k"        // runs keepalived
	rs1, rs2 = "rs1", "rs2"
	client   = "c"
)

func directors() []string { return []string{d1, d2} }

// virtualRouter is an address that moves between hosts, with a service on port 80.
type virtualRouter struct {
	name     string
	id       int
	version  int
	address  netip.Prefix
	more     string // addresses before it, as JSON
	interval time.Duration
	// priorities are those of the hosts that take part.
	priorities map[string]int
}

func virtualRouters() []virtualRouter {
	return []virtualRouter{
		{name: "web", id: 51, version: 3, address: netip.MustParsePrefix("192.0.2.100/24"),
			interval:   500 * time.Millisecond,
			priorities: map[string]int{d1: 150, d2: 100, third: 50}},
		{name: "old", id: 52, version: 2, address: netip.MustParsePrefix("192.0.2.101/24"), interval: time.Second,
			priorities: map[string]int{d1: 150, d2: 100}},
		{name: "six", id: 53, version: 3, address: netip.MustParsePrefix("2001:db8::100/64"), more: `"fe80::53/64",`,
			interval:   500 * time.Millisecond,
			priorities: map[string]int{d1: 100, d2: 150}},
	}
}

// takeover is how long the host waits for a silent active router: its Active_Down_Interval (RFC 9568 §6.1; RFC 3768 §6.1 is
// equivalent at an interval of a second).
func (r virtualRouter) takeover(host string) time.Duration {
	return 3*r.interval + time.Duration(256-r.priorities[host])*r.interval/256
}

// preferred is the host with the highest priority.
func (r virtualRouter) preferred() (best string) {
	for host, priority := range r.priorities {
		if priority > r.priorities[best] {
			best = host
		}
	}
	return best
}

// hosts are those that take part.
func (r virtualRouter) hosts() (names []string) {
	for _, name := range []string{d1, d2, third} {
		if r.priorities[name] > 0 {
			names = append(names, name)
		}
	}
	return names
}

// realServers are the addresses of the real servers of a virtual router's service.
func (r virtualRouter) realServers() []string {
	if r.address.Addr().Is6() {
		return []string{"[2001:db8::21]:80", "[2001:db8::22]:80"}
	}
	return []string{"192.0.2.21:80", "192.0.2.22:80"}
}

// site is the state of a run: the shared fixture indexed by host name, the load on it, and the fault history.
type site struct {
	pair       *fixture.Pair
	hosts      map[string]*lab.Host
	directors  map[string]*node
	keepalived *keepalived
	servers    map[string]*fixture.Server
	probes     map[string]*traffic.Probe
	terraform  *configuration

	clock    *clock
	history  *faultHistory
	progress func(format string, arguments ...any)

	round   []Step               // the current round
	largest map[string]resources // resources of each agent at rest, at most

	tasks sync.WaitGroup
	stop  context.CancelFunc
}

// node is a director and the client that keeps writing to it.
type node struct {
	*director.Director
	*writer
}

// Programs are what a site is made of.
type Programs struct {
	Agent, Provider, Terraform string
}

// build creates the site in dir, and waits until it serves.
func build(ctx context.Context, p Programs, dir string, progress func(string, ...any)) (_ *site, err error) {
	s := &site{
		hosts: map[string]*lab.Host{}, directors: map[string]*node{}, servers: map[string]*fixture.Server{},
		probes: map[string]*traffic.Probe{},
		clock:  &clock{}, progress: progress, largest: map[string]resources{},
	}
	s.history = newFaultHistory(s.clock, d1, d2, third, rs1, rs2, client)
	running, stop := context.WithCancel(ctx)
	s.stop = stop
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	s.tasks.Go(func() {
		if err := s.clock.run(running); err != nil {
			progress("%v", err)
		}
	})
	if err := s.addHosts(ctx, p.Agent, dir); err != nil {
		return nil, err
	}
	for _, name := range directors() {
		if err := s.startAgent(ctx, name); err != nil {
			return nil, err
		}
		if err := configure(ctx, name, s.directors[name].Director); err != nil {
			return nil, err
		}
	}
	if s.terraform, err = newConfiguration(s.pair.Site, s.clock, p); err != nil {
		return nil, err
	}
	s.keepalived = &keepalived{host: s.hosts[third]}
	if err := s.keepalived.start(running); err != nil {
		return nil, err
	}
	for _, r := range virtualRouters() {
		probe := traffic.NewProbe(s.hosts[client], netip.AddrPortFrom(r.address.Addr(), 80), probeInterval)
		s.probes[r.name] = probe
		s.tasks.Go(func() {
			if err := probe.Run(running); err != nil {
				s.progress("the client: %v", err)
			}
		})
	}
	return s, nil
}

// probeInterval is between two requests of the client to one service.
const probeInterval = 250 * time.Millisecond

// addHosts creates the pair and keepalived's host.
func (s *site) addHosts(ctx context.Context, agent, dir string) (err error) {
	var vips []netip.Addr
	for _, r := range virtualRouters() {
		vips = append(vips, r.address.Addr())
	}
	s.pair, err = fixture.NewPair(ctx, fixture.Config{
		Binary: agent, Dir: dir, IPv6: true, StateDiskMiB: 2, Options: "resync_interval = \"1s\"\nstartup_hold = \"2s\"\n",
	}, vips...)
	if err != nil {
		return err
	}
	s.hosts[client] = s.pair.Client
	for _, d := range s.pair.Directors {
		s.hosts[d.Host.Name()], s.directors[d.Host.Name()] = d.Host, &node{Director: d, writer: newWriter(d)}
	}
	for _, rs := range s.pair.Servers {
		s.hosts[rs.Host.Name()], s.servers[rs.Host.Name()] = rs.Host, rs
	}
	s.hosts[third], err = s.pair.AddHost(third, 13)
	return err
}

// startAgent starts a director's agent, and retries as a service manager would.
func (s *site) startAgent(ctx context.Context, name string) error {
	for tries := 0; ; tries++ {
		within, cancel := s.clock.WithTimeout(ctx, time.Minute)
		err := s.directors[name].Start(within)
		cancel()
		if err == nil || ctx.Err() != nil || tries == 20 {
			return err
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// configure gives a director the virtual routers and their services.
func configure(ctx context.Context, name string, d *director.Director) error {
	put := func(path, body string) error {
		status, response, err := d.Call(ctx, http.MethodPut, path, body)
		if err == nil && status >= 300 {
			err = fmt.Errorf("PUT %s of %s answered %d: %s", path, name, status, response)
		}
		return err
	}
	for _, r := range virtualRouters() {
		if err := put("/v1/virtual-servers/"+r.name,
			fmt.Sprintf(`{"address":%q,"port":80,"scheduler":"rr","forwarding_method":"dr",
			"health_check":{"interval":"1s","timeout":"500ms","rise":1,"fall":2,"tcp":{}}}`, r.address.Addr())); err != nil {
			return err
		}
		for _, server := range r.realServers() {
			if err := put("/v1/virtual-servers/"+r.name+"/real-servers/"+server, `{"weight":1}`); err != nil {
				return err
			}
		}
		interop := "" // settings for interoperating with keepalived
		if r.priorities[third] > 0 {
			interop = `"checksum_compatibility":"rfc5798","garp":{"refresh":"1s"},`
		}
		if err := put("/v1/vrrp-instances/"+r.name,
			fmt.Sprintf(`{"virtual_router_id":%d,"version":%d,"interface":"eth0","priority":%d,%s
			"advertisement_interval":%q,"virtual_addresses":[%s%q]}`, r.id, r.version, r.priorities[name], interop, r.interval, r.more, r.address)); err != nil {
			return err
		}
	}
	if err := put("/v1/virtual-servers/"+writtenService,
		`{"address":"192.0.2.100","port":81,"scheduler":"wrr","forwarding_method":"nat"}`); err != nil {
		return err
	}
	return put("/v1/virtual-servers/"+writtenService+"/real-servers/"+permanentServer, `{"weight":1}`)
}

// close stops the clients and removes the fixture.
func (s *site) close() error {
	s.stop()
	s.tasks.Wait()
	if s.pair == nil {
		return nil
	}
	return s.pair.Close()
}

// run runs commands on a host, one after the other.
func (s *site) run(ctx context.Context, host string, commands ...string) error {
	for _, command := range commands {
		if _, err := s.hosts[host].Output(ctx, strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

// ownIPv6 is the address that a director was given on eth0, as lab hosts have it.
func (s *site) ownIPv6(host string) string {
	return map[string]string{d1: "2001:db8::11/64", d2: "2001:db8::12/64"}[host]
}
