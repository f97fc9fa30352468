package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// servicesPerVIP keeps the VRRP instances of 2,000 services within the IDs of one interface.
const servicesPerVIP = 10

// priorities are those of the two directors.
var priorities = [2]int{150, 100}

// vip returns the address of a VRRP instance.
func vip(instance int) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 1, byte(instance + 1)}) }

// site is a pair of directors, and two real servers that have all VIPs.
type site struct {
	*fixture.Pair
	client *http.Client
	// groups has the process group of each director's daemon.
	groups []int
	stops  []func() error
}

// withSite calls use with a new site, on which no daemon runs yet.
func (c *comparison) withSite(ctx context.Context, agent string, use func(*site) error) (err error) {
	pair, err := bench.NewPair(ctx, agent, c.dir)
	if err != nil {
		return err
	}

	s := &site{Pair: pair, client: pair.Agent.CA.Client(pair.Client), stops: []func() error{pair.Close}}
	s.client.Timeout = 0 // the page's stream stays open
	s.client.Transport.(*http.Transport).DisableKeepAlives = false
	defer func() {
		for _, stop := range slices.Backward(s.stops) {
			err = errors.Join(err, stop())
		}
	}()

	for range 2 {
		server, err := s.AddServer(ctx, vip(0))
		if err != nil {
			return err
		}
		if err := server.Host.IP(ctx, "route add local 198.18.1.0/24 dev lo"); err != nil {
			return err
		}
	}
	return use(s)
}

func (s *site) startAgents(ctx context.Context) error {
	for i, d := range s.Directors {
		if err := errors.Join(d.Start(ctx), bench.IntroducePartner(ctx, d, s.Directors[1-i])); err != nil {
			return err
		}
		s.groups = append(s.groups, d.PID())
	}
	return nil
}

// startKeepalived runs some VRRP instances. services is the rest of the configuration, and needs IPVS unless it is empty.
func (s *site) startKeepalived(ctx context.Context, instances int, services string) error {
	var arguments []string
	if services == "" {
		arguments = append(arguments, "--vrrp")
	}

	for i, d := range s.Directors {
		var config strings.Builder
		config.WriteString("global_defs {\n vrrp_version 3\n}\n" + services)
		for n := range instances {
			fmt.Fprintf(&config, "vrrp_instance vip%d {\n interface eth0\n virtual_router_id %d\n priority %d\n virtual_ipaddress {\n %s/16\n }\n}\n",
				n, n+1, priorities[i], vip(n))
		}

		k, err := d.Host.StartSilentKeepalived(ctx, nil, config.String(), arguments...)
		if err != nil {
			return err
		}
		s.groups, s.stops = append(s.groups, k.PID()), append(s.stops, k.Kill)
	}
	return nil
}

// awaitVIPs returns when a director has the VIPs of all instances.
func awaitVIPs(ctx context.Context, d *director.Director, instances int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	return lab.Await(ctx, func() error {
		addresses, err := d.Host.Addresses()
		vips := slices.DeleteFunc(addresses, func(p netip.Prefix) bool { return !p.Addr().Is4() || p.Addr().As4()[2] != 1 })
		if err == nil && len(vips) < instances {
			return fmt.Errorf("%s has %d of %d VIPs", d.Host.Name(), len(vips), instances)
		}
		return err
	})
}

// call sends a request over the site's open connection, and discards the response.
func (s *site) call(ctx context.Context, d *director.Director, method, path, body string) error {
	request, err := http.NewRequestWithContext(ctx, method, d.Endpoint+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+s.Agent.Token)

	response, err := s.client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()

	if response.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 500)) // the status alone is enough
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// write sends a request to both directors, the backup first.
func (s *site) write(ctx context.Context, method, path, body string) error {
	return errors.Join(s.call(ctx, s.D2, method, path, body), s.call(ctx, s.D1, method, path, body))
}

// putService creates a virtual server with both real servers.
func (s *site) putService(ctx context.Context, n, port int, check string) error {
	path := fmt.Sprintf("/v1/virtual-servers/web%d", n)
	service := fmt.Sprintf(`{"recommended":true,"address":"%s","port":%d,"forwarding_method":"dr","health_check":%s}`,
		vip(n/servicesPerVIP), port, check)
	if err := s.write(ctx, http.MethodPut, path, service); err != nil {
		return err
	}

	servers := fmt.Sprintf(`{"servers":{"198.18.0.21:%d":{"weight":1},"198.18.0.22:%[1]d":{"weight":1}}}`, port)
	return s.write(ctx, http.MethodPut, path+"/real-servers", servers)
}

func (s *site) putInstance(ctx context.Context, n int) (err error) {
	for i, d := range s.Directors {
		body := fmt.Sprintf(`{"recommended":true,"virtual_router_id":%d,"interface":"eth0","priority":%d,"virtual_addresses":["%s/16"]}`,
			n+1, priorities[i], vip(n))
		err = errors.Join(err, s.call(ctx, d, http.MethodPut, fmt.Sprintf("/v1/vrrp-instances/vip%d", n), body))
	}
	return err
}

// cpu returns the CPU time of both daemons so far.
func (s *site) cpu() (total time.Duration) {
	for _, group := range s.groups {
		total += bench.UsageOf(group).Time
	}
	return total
}
