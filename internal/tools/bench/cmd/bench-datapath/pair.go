package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// The server answers health checks on a port of their own, because the traffic accepts its own connections.
const port, checkPort = 8080, 8081

func vip() netip.Addr           { return netip.AddrFrom4([4]byte{198, 18, 1, 1}) }
func serverAddress() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 21}) }

// The directors reach the client and the server on clientInterface, and only each other on dedicatedInterface.
const clientInterface, dedicatedInterface = "eth0", "sync0"

// setup is a way to forward. Without a syncInterface, it has no connection sync.
type setup struct {
	sourceNAT     bool
	syncInterface string
	// derived gives the agents their defaults, so they sync over their API. IPVS set up by ipvsadm still uses the syncInterface.
	derived bool
}

func (s setup) syncs() bool { return s.syncInterface != "" }

func (s setup) String() string {
	method := "direct routing"
	if s.sourceNAT {
		method = "source NAT"
	}

	switch {
	case s.derived:
		return method + " with the defaults"
	case s.syncInterface == clientInterface:
		return method + " with multicast sync"
	case s.syncInterface == dedicatedInterface:
		return method + " with sync on its own interface"
	}
	return method + " without sync"
}

// pair is a client, two directors and a server. D1 has the VIP.
type pair struct {
	*fixture.Pair
	setup
	program     string
	listener    net.Listener
	health      http.Server
	syncNetwork *lab.Network
	jobs        schedule
}

// newPair returns once the client is served.
func (s setup) newPair(ctx context.Context, o options, program string) (_ *pair, err error) {
	p := &pair{setup: s, program: program}
	if p.Pair, err = bench.NewPair(ctx, o.agent, o.dir); err != nil {
		return nil, err
	}
	configure := p.configureAgent
	if program == plain {
		configure = p.configureKernel
	}

	err = errors.Join(p.addServer(ctx), p.addSyncNetwork(ctx), configure(ctx, p.D1), configure(ctx, p.D2),
		p.Client.SetSysctl("net.ipv4.ip_local_port_range", "1024 65535"))
	if err == nil && program == bench.Agent {
		err = errors.Join(bench.IntroducePartner(ctx, p.D1, p.D2), bench.IntroducePartner(ctx, p.D2, p.D1))
	}
	if err == nil {
		err = p.awaitService(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

func (p *pair) Close() error {
	if p.listener != nil {
		_ = p.listener.Close()
	}

	err := errors.Join(p.health.Close(), p.Pair.Close())
	if p.syncNetwork != nil {
		err = errors.Join(err, p.syncNetwork.Close())
	}
	return err
}

func (p *pair) addSyncNetwork(ctx context.Context) (err error) {
	if p.syncInterface != dedicatedInterface {
		return nil
	}

	if p.syncNetwork, err = lab.NewNetwork(ctx); err != nil {
		return err
	}
	return errors.Join(
		p.D1.Host.PlugInto(p.syncNetwork, dedicatedInterface, netip.MustParsePrefix("198.19.0.11/24")),
		p.D2.Host.PlugInto(p.syncNetwork, dedicatedInterface, netip.MustParsePrefix("198.19.0.12/24")))
}

func (p *pair) addServer(ctx context.Context) error {
	server, err := p.AddHost("rs1", serverAddress().As4()[3])
	if err == nil && !p.sourceNAT {
		err = server.RealServerDR(vip())
	}
	if err == nil {
		p.listener, err = server.Listen(ctx, "tcp4", fmt.Sprintf(":%d", port))
	}
	if err != nil {
		return err
	}

	checks, err := server.Listen(ctx, "tcp4", fmt.Sprintf(":%d", checkPort))
	if err != nil {
		return err
	}
	p.health.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	go func() { _ = p.health.Serve(checks) }() // if it stops early, the server leaves the table and the traffic fails
	return nil
}

func (p *pair) configureAgent(ctx context.Context, d *director.Director) error {
	priority, forwarding, settings := 100, `"dr"`, ""
	if d == p.D1 {
		priority = 150
	}
	if p.sourceNAT {
		forwarding = fmt.Sprintf(`"nat","source_nat":{"address":"%s"}`, vip())
	}
	if p.syncs() && !p.derived {
		settings = fmt.Sprintf(`,"connection_sync":{"interface":%q}`, p.syncInterface)
	}
	if err := p.jobs.awaitStart(ctx); err != nil {
		return err
	}
	if err := d.Start(ctx); err != nil {
		return err
	}
	for _, put := range [][2]string{
		{"ipvs-settings", `{"sysctls":{"ip_forward":true}` + settings + `}`},
		{"virtual-servers/web", fmt.Sprintf(`{"address":"%s","port":%d,"scheduler":"rr","forwarding_method":%s,"recommended":%t,`+
			`"health_check":{"http":{"port":%d,"path":"/healthz"}}}`, vip(), port, forwarding, p.derived, checkPort)},
		{fmt.Sprintf("virtual-servers/web/real-servers/%s:%d", serverAddress(), port), `{"weight":1}`},
		{"vrrp-instances/web", fmt.Sprintf(`{"interface":"eth0","virtual_router_id":1,"priority":%d,"virtual_addresses":["%s/16"],`+
			`"recommended":%t}`, priority, vip(), p.derived)},
	} {
		status, response, err := d.Call(ctx, http.MethodPut, "/v1/"+put[0], put[1])
		if err != nil || status >= http.StatusMultipleChoices {
			return errors.Join(fmt.Errorf("PUT %s: %d %s", put[0], status, response), err)
		}
	}
	return nil
}

func (p *pair) configureKernel(ctx context.Context, d *director.Director) error {
	service, server, method := netip.AddrPortFrom(vip(), port), netip.AddrPortFrom(serverAddress(), port), "-g"
	commands := []string{"set -e", "echo 1 >/proc/sys/net/ipv4/ip_forward", fmt.Sprintf("ipvsadm -A -t %s -s rr", service)}
	if p.sourceNAT {
		method = "-m"
		commands = append(commands, "echo 1 >/proc/sys/net/ipv4/vs/conntrack", fmt.Sprintf(
			"nft 'add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; add rule ip nat out ip daddr %s tcp dport %d snat to %s'",
			serverAddress(), port, vip()))
	}
	commands = append(commands, fmt.Sprintf("ipvsadm -a -t %s -r %s %s", service, server, method))
	if p.syncs() {
		commands = append(commands,
			"ipvsadm --start-daemon master --mcast-interface "+p.syncInterface,
			"ipvsadm --start-daemon backup --mcast-interface "+p.syncInterface)
	}
	if d == p.D1 {
		commands = append(commands, fmt.Sprintf("ip address add %s/16 dev eth0", vip()))
	}
	_, err := d.Host.Output(ctx, "sh", "-c", strings.Join(commands, "\n"))
	return err
}

// awaitService returns when D1 forwards, and the agents have finished starting.
func (p *pair) awaitService(ctx context.Context) (err error) {
	for served, deadline := 0, time.Now().Add(time.Minute); served < 3; time.Sleep(time.Second) {
		err = p.request(ctx)
		if active, _ := p.D1.Host.Has(vip()); active && err == nil {
			served++
		} else if ctx.Err() != nil || time.Now().After(deadline) {
			return errors.Join(errors.New("D1 does not serve the client"), err)
		}
	}
	return nil
}
