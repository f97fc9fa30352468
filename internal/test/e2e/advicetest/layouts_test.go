package advicetest

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os/exec"
	"strings"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// proxy is a web server on a director. The check reaches it on loopback, and clients on the VIP.
type proxy struct {
	onLoopback, onVIP *http.Server
	// siteStatus is the response to clients, and healthStatus that for /healthz.
	siteStatus, healthStatus atomic.Int32
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	status := p.siteStatus.Load()
	if r.URL.Path == "/healthz" {
		status = p.healthStatus.Load()
	}
	w.WriteHeader(int(status))
}

func (s *site) listen(host, address string) *http.Server {
	listener, err := s.hosts[host].Listen(s.t.Context(), "tcp4", address+":80")
	must(s.t, err)

	server := &http.Server{Handler: s.proxies[host]}
	go func() { _ = server.Serve(listener) }()
	s.t.Cleanup(func() { _ = server.Close() })
	return server
}

// unbind closes the proxies' port on the VIP. Their checks still pass.
func (s *site) unbind(directors string) {
	for name := range strings.FieldsSeq(directors) {
		must(s.t, s.proxies[name].onVIP.Close())
	}
}

func (s *site) stopProxy(directors string) {
	s.unbind(directors)
	for name := range strings.FieldsSeq(directors) {
		must(s.t, s.proxies[name].onLoopback.Close())
	}
}

func proxyPair(s *site) {
	s.protocol, s.proxies = webRequest, map[string]*proxy{}
	for name, d := range s.directors {
		must(s.t, d.Host.SetSysctl("net.ipv4.ip_nonlocal_bind", "1"))
		p := &proxy{}
		p.siteStatus.Store(http.StatusOK)
		p.healthStatus.Store(http.StatusOK)
		s.proxies[name] = p
		p.onLoopback, p.onVIP = s.listen(name, "127.0.0.1"), s.listen(name, vip)
	}

	s.put("d1 d2", "check-scripts/proxy", `{"http":{"port":80,"path":"/healthz"},"fall":3}`)
	s.instanceFields = `,"track_scripts":{"proxy":{"weight":-60}},"service_ports":["80"],"yield_on":["service","network"]`
}

// databasePair is the module database-primary with its recommended settings, for Redis.
func databasePair(s *site) {
	s.protocol, s.stopDatabase = databaseWrite, map[string]func(){}
	s.startDatabase("d1")
	s.startDatabase("d2")
	s.run("d1", "redis-cli config set repl-diskless-sync-delay 0")
	s.run("d2", "redis-cli replicaof 192.0.2.11 6379")

	s.put("d1 d2", "check-scripts/primary", `{"redis":{"port":6379,"role":"primary"},"fall":3}`)
	s.instanceFields = `,"track_scripts":{"primary":{}},"service_ports":["6379"],"preempt":false,"drain_timeout":"0s",
		"yield_on":["service","network","superseded"]`
}

func (s *site) startDatabase(name string) { s.stopDatabase[name] = s.hosts[name].StartRedis(s.t) }

// supersede promotes d2's database, which fences that of d1.
func (s *site) supersede() {
	s.run("d2", "redis-cli replicaof no one")
	s.awaitHolder("d2")
	s.awaitAPI("d1", "check-scripts/primary", `"superseded_by":"d2"`)
}

func webBalancer(s *site) {
	s.addServers()
	s.balance(webRequest, "192.0.2")
}

func udpBalancer(s *site) {
	s.addServers()
	for i, server := range s.Servers {
		s.echoDatagrams(server.Host, vip)
		s.echoDatagrams(server.Host, fmt.Sprintf("192.0.2.%d", 21+i))
	}
	s.put("d1 d2", "ipvs-settings", `{"sysctls":{"expire_nodest_conn":true}}`)
	s.balance(datagram, "192.0.2")
}

// twoArmedBalancer reaches its servers and synchronizes connections on eth1.
func twoArmedBalancer(s *site) {
	s.addServers()
	s.inside = lab.Start(s.t)
	for name, number := range map[string]int{"d1": 11, "d2": 12, "rs1": 21, "rs2": 22} {
		must(s.t, s.hosts[name].PlugInto(s.inside, "eth1", netip.MustParsePrefix(fmt.Sprintf("203.0.113.%d/24", number))))
	}

	s.put("d1 d2", "ipvs-settings", `{"connection_sync":{"interface":"eth1"}}`)
	s.balance(webRequest, "203.0.113")
}

func (s *site) cutInside(host string) {
	must(s.t, s.inside.OnSwitch(exec.CommandContext(s.t.Context(), "ip", "link", "set", "x-"+host, "down").Run))
}

func (s *site) addServers() {
	for range 2 {
		server, err := s.AddServer(s.t.Context(), netip.MustParseAddr(vip))
		must(s.t, err)
		must(s.t, server.Host.AddDefaultRoute(netip.MustParseAddr("192.0.2.1")))
		s.hosts[server.Host.Name()] = server.Host
	}
}

// balance configures direct routing to the servers .21 and .22 of a subnet.
func (s *site) balance(p protocol, subnet string) {
	s.protocol = p
	s.put("d1 d2", "virtual-servers/pool", fmt.Sprintf(`{"address":%q,"port":%s,"protocol":%q,"scheduler":"rr",
		"forwarding_method":"dr","health_check":{%[3]q:{}}}`, vip, p.port, p.network))
	for _, number := range []int{21, 22} {
		s.put("d1 d2", fmt.Sprintf("virtual-servers/pool/real-servers/%s.%d:%s", subnet, number, p.port), `{}`)
	}
}

func (s *site) echoDatagrams(host *lab.Host, address string) {
	var conn net.PacketConn
	must(s.t, host.Do(func() (err error) {
		conn, err = net.ListenPacket("udp4", net.JoinHostPort(address, datagram.port))
		return err
	}))
	s.t.Cleanup(func() { _ = conn.Close() })

	go func() {
		buffer := make([]byte, 1500)
		for {
			n, sender, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			_, _ = conn.WriteTo(buffer[:n], sender) // the client notices a loss
		}
	}()
}

// clashBriefly runs another cluster's router with the pair's VRID, until d1 has noticed it.
func (s *site) clashBriefly() {
	stranger := s.Agent.Director(s.t, s.addHost("stranger", 50), "192.0.2.50")
	s.run("stranger", "iptables-legacy -A INPUT -p 112 -j DROP") // so that it advertises despite its low priority
	stranger.MustStart(s.t)
	stranger.MustCall(s.t, http.MethodPut, "/v1/vrrp-instances/other",
		`{"virtual_router_id":51,"interface":"eth0","priority":50,"virtual_addresses":["192.0.2.200/24"]}`)
	s.awaitAPI("d1", "status", "192.0.2.50")
	must(s.t, stranger.Kill())
}
