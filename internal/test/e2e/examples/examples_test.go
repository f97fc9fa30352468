package examples

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// Each example is applied to two directors. After that lvs-agent doctor finds nothing wrong, clients are served as the
// example describes, the directors settle, and a destroy leaves nothing behind.
func TestExamples(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		build func(*testing.T, *deployment) // the rest of the network
		check func(*testing.T, *deployment)
		vips  []string
	}{
		"ha-pair-dr":      {webServers, checkTakeover, []string{vip}},
		"ha-pair-nat":     {insideServers, checkNAT, []string{vip, "10.0.0.1"}},
		"master-master":   {masterMasterServers, checkMasterMaster, []string{vip, "192.0.2.101"}},
		"tunnel":          {tunnelServers, checkBothRespond, []string{vip}},
		"ipv6":            {servers6, checkIPv6, []string{vip6, "fe80::33"}},
		"fwmark":          {markedServers, checkOneServiceOfTwoPorts, []string{vip}},
		"sorry-server":    {sorryServers, checkSorryServer, []string{vip}},
		"udp-dns":         {nameServers, checkEachPacketIsScheduled, []string{vip}},
		"large-pool":      {manyServers, checkAllAreInTheTable, []string{vip, "10.0.0.1"}},
		"database-writer": {databaseServers, checkWriterIsFollowed, []string{vip}},

		"kubernetes-api":   {func(*testing.T, *deployment) {}, checkVIPFollowsAPIServer, []string{vip}},
		"database-primary": {redisOnDirectors, checkVIPFollowsPrimary, []string{vip}},
		"gateway":          {insideServers, checkGateway, []string{vip, "10.0.0.1"}},
		// The directors have the address on lo from the start.
		"directors-are-servers": {webServersOnDirectors, checkOnlyTheActiveOneBalances, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "ha-pair-dr" {
				testmark.Long(t)
			}
			t.Parallel()
			s := newDeployment(t, name, map[string]string{"ports": fmt.Sprint(ports), "engine": "redis"})
			tt.build(t, s)
			s.MustStart(t)
			if text, err := os.ReadFile(filepath.Join(dir, name, "main.tf")); err != nil {
				t.Fatal(err)
			} else if strings.Contains(string(text), "\nmodule ") {
				s.terraform(t, "get")
			}
			s.terraform(t, "apply", "-auto-approve")
			if name != "database-writer" && name != "kubernetes-api" { // their servers are down at first, or all but one
				s.wantHealthy(t)
			}
			tt.check(t, s)
			s.wantSettled(t)
			s.terraform(t, "destroy", "-auto-approve", "-refresh=false") // the plan has just refreshed the state
			for _, d := range s.Directors {
				if got := table(t, d); got != "" {
					t.Errorf("left in the table of %s:\n%s", d.Host.Name(), got)
				}
				for _, address := range tt.vips {
					if has(t, d, address) {
						t.Errorf("left on %s: %s", d.Host.Name(), address)
					}
				}
			}
		})
	}
}

const (
	vip     = "192.0.2.100"
	service = vip + ":80"
)

func webServers(t *testing.T, s *deployment) {
	web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{80}, vip)
	web(t, s.Network, "rs2", "192.0.2.22/24", []uint16{80}, vip)
}

func webServersOnDirectors(t *testing.T, s *deployment) {
	for _, d := range s.Directors {
		if err := d.Host.RealServerDR(netip.MustParseAddr(vip)); err != nil {
			t.Fatal(err)
		}
		traffic.ServeWeb(t, d.Host, 80)
	}
}

// checkOnlyTheActiveOneBalances fails over. No request fails, because no connection loops between the directors.
func checkOnlyTheActiveOneBalances(t *testing.T, s *deployment) {
	const servers = "-A -t 192.0.2.100:80 -s rr\n-a -t 192.0.2.100:80 -r 192.0.2.11:80 -g -w 1\n" +
		"-a -t 192.0.2.100:80 -r 192.0.2.12:80 -g -w 1\n"
	balances := func(active, backup *director.Director) {
		t.Helper()
		lab.Eventually(t, active.Host.Name()+" alone balances", func() bool {
			return table(t, active) == servers && table(t, backup) == ""
		})
		for _, client := range []*lab.Host{s.Client, active.Host} {
			responses, err := traffic.Ask(t.Context(), client, netip.MustParseAddrPort(service), 100)
			if err != nil || responses["d1"] == 0 || responses["d2"] == 0 {
				t.Errorf("%v answered %s: %v", responses, client.Name(), err)
			}
		}
	}
	balances(s.D1, s.D2)
	failover(t, s.D1, "web")
	balances(s.D2, s.D1)
}

func checkTakeover(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip)
	s.wantResponses(t, service, "rs1", "rs2")
	if err := s.D1.Host.Cut(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d2 has the address", func() bool { return has(t, s.D2, vip) })
	s.wantResponses(t, service, "rs1", "rs2")
	if err := s.D1.Host.Restore(); err != nil {
		t.Fatal(err)
	}
	wantActive(t, s.D1, s.D2, vip)
}

// addInsideNetwork adds a network behind the directors, with two real servers that listen on these ports.
func addInsideNetwork(t *testing.T, s *deployment, ports ...uint16) {
	network := lab.Start(t)
	for i, d := range s.Directors {
		if err := d.Host.PlugInto(network, "eth1",
			netip.MustParsePrefix(fmt.Sprintf("10.0.0.1%d/24", i+1))); err != nil {
			t.Fatal(err)
		}
		h := web(t, network, fmt.Sprintf("rs%d", i+1), fmt.Sprintf("10.0.0.2%d/24", i+1), ports)
		if err := h.AddDefaultRoute(netip.MustParseAddr("10.0.0.1")); err != nil {
			t.Fatal(err)
		}
	}
}

func insideServers(t *testing.T, s *deployment) { addInsideNetwork(t, s, 8080) }

func checkNAT(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip, "10.0.0.1")
	s.wantResponses(t, service, "rs1", "rs2")
	failover(t, s.D1, "web-outside")
	wantActive(t, s.D2, s.D1, vip, "10.0.0.1")
	s.wantResponses(t, service, "rs1", "rs2")
}

func masterMasterServers(t *testing.T, s *deployment) {
	web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{80}, vip, "192.0.2.101")
	web(t, s.Network, "rs2", "192.0.2.22/24", []uint16{80}, vip, "192.0.2.101")
}

func checkMasterMaster(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip)
	wantActive(t, s.D2, s.D1, "192.0.2.101")
	both := func() {
		s.wantResponses(t, service, "rs1", "rs2")
		s.wantResponses(t, "192.0.2.101:80", "rs1", "rs2")
	}
	both()
	if err := s.D2.Host.Cut(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d1 has both addresses", func() bool { return has(t, s.D1, vip) && has(t, s.D1, "192.0.2.101") })
	both()
	if err := s.D2.Host.Restore(); err != nil {
		t.Fatal(err)
	}
	wantActive(t, s.D2, s.D1, "192.0.2.101")
}

func checkBothRespond(t *testing.T, s *deployment) { s.wantResponses(t, service, "rs1", "rs2") }

// tunnelServers puts the real servers behind a router.
func tunnelServers(t *testing.T, s *deployment) {
	network := lab.Start(t)
	router := s.Network.Host(t, "router", "192.0.2.2/24")
	if err := router.PlugInto(network, "eth1", netip.MustParsePrefix("198.51.100.1/24")); err != nil {
		t.Fatal(err)
	}
	if err := router.SetSysctl("net.ipv4.ip_forward", "1"); err != nil {
		t.Fatal(err)
	}
	for _, d := range s.Directors {
		if err := d.Host.AddDefaultRoute(netip.MustParseAddr("192.0.2.2")); err != nil {
			t.Fatal(err)
		}
	}
	for i := 1; i <= 2; i++ {
		address := fmt.Sprintf("198.51.100.2%d", i)
		h := web(t, network, fmt.Sprintf("rs%d", i), address+"/24", []uint16{80})
		if err := h.AddDefaultRoute(netip.MustParseAddr("198.51.100.1")); err != nil {
			t.Fatal(err)
		}
		run(t, h, "ip", "link", "add", "ipip0", "type", "ipip", "local", address)
		run(t, h, "ip", "address", "add", vip+"/32", "dev", "ipip0")
		run(t, h, "ip", "link", "set", "ipip0", "up")
		run(t, h, "iptables-legacy", "-t", "mangle", "-A", "OUTPUT", "-p", "tcp", "--tcp-flags", "SYN", "SYN", "-j", "TCPMSS", "--set-mss", "1440")
	}
}

const vip6 = "2001:db8::100"

func servers6(t *testing.T, s *deployment) {
	web(t, s.Network, "rs1", "2001:db8::21/64", []uint16{80}, vip6)
	web(t, s.Network, "rs2", "2001:db8::22/64", []uint16{80}, vip6)
}

func checkIPv6(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip6, "fe80::33")
	s.wantResponses(t, "["+vip6+"]:80", "rs1", "rs2")
	failover(t, s.D1, "web")
	wantActive(t, s.D2, s.D1, vip6, "fe80::33")
	s.wantResponses(t, "["+vip6+"]:80", "rs1", "rs2")
}

func markedServers(t *testing.T, s *deployment) {
	for _, d := range s.Directors {
		run(t, d.Host, "iptables-legacy-restore", "--noflush", filepath.Join(dir, "fwmark", "directors.rules"))
	}
	web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{80, 443}, vip)
	web(t, s.Network, "rs2", "192.0.2.22/24", []uint16{80, 443}, vip)
}

// checkOneServiceOfTwoPorts checks that persistence covers both ports: a client reaches the same server on either.
func checkOneServiceOfTwoPorts(t *testing.T, s *deployment) {
	first := s.firstToRespond(t, service)
	for _, target := range []string{vip + ":443", service, vip + ":443"} {
		if got := s.firstToRespond(t, target); got != first {
			t.Errorf("%s answered at %s, and %s at %s", first, service, got, target)
		}
	}
}

func sorryServers(t *testing.T, s *deployment) {
	s.servers = []*lab.Host{
		web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{80}, vip),
		web(t, s.Network, "rs2", "192.0.2.22/24", []uint16{80}, vip),
	}
	web(t, s.Network, "sorry", "192.0.2.99/24", []uint16{80}, vip)
}

func checkSorryServer(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip)
	s.wantResponses(t, service, "rs1", "rs2")
	// Simulate unplugged cables on the servers.
	for _, h := range s.servers {
		if err := h.Cut(); err != nil {
			t.Fatal(err)
		}
	}
	lab.Eventually(t, "d1 has the sorry server", func() bool {
		return strings.Contains(table(t, s.D1), "-r 192.0.2.99:80 -g -w 1\n")
	})
	s.wantResponses(t, service, "sorry")
	for _, h := range s.servers {
		if err := h.Restore(); err != nil {
			t.Fatal(err)
		}
	}
	lab.Eventually(t, "d1 has the servers back", func() bool {
		got := table(t, s.D1)
		return strings.Contains(got, "-r 192.0.2.21:80 -g -w 1\n") &&
			strings.Contains(got, "-r 192.0.2.22:80 -g -w 1\n")
	})
	s.wantResponses(t, service, "rs1", "rs2")
}

// nameServers adds name servers that respond to every query with their names. Health checks use their own addresses.
func nameServers(t *testing.T, s *deployment) {
	for i := 1; i <= 2; i++ {
		own := fmt.Sprintf("192.0.2.2%d", i)
		h := web(t, s.Network, fmt.Sprintf("rs%d", i), own+"/24", nil, vip)
		for _, address := range []string{own, vip} {
			var socket net.PacketConn
			if err := h.Do(func() (err error) {
				socket, err = (&net.ListenConfig{}).ListenPacket(t.Context(), "udp", address+":53")
				return err
			}); err != nil {
				t.Fatal(err)
			}
			lab.Background(t, nameServer{&dns.Server{PacketConn: socket, Handler: answerWith(h.Name())}}.Run)
		}
		var listener net.Listener
		if err := h.Do(func() (err error) {
			listener, err = (&net.ListenConfig{}).Listen(t.Context(), "tcp", ":53")
			return err
		}); err != nil {
			t.Fatal(err)
		}
		lab.Background(t, nameServer{&dns.Server{Listener: listener, Handler: answerWith(h.Name())}}.Run)
	}
}

func answerWith(name string) dns.HandlerFunc {
	return func(w dns.ResponseWriter, question *dns.Msg) {
		answer := new(dns.Msg).SetReply(question)
		answer.Answer = []dns.RR{&dns.TXT{Hdr: dns.RR_Header{Name: question.Question[0].Name, Rrtype: dns.TypeTXT,
			Class: dns.ClassINET}, Txt: []string{name}}}
		_ = w.WriteMsg(answer) // the client retries a lost query
	}
}

// nameServer serves DNS until its context is canceled.
type nameServer struct{ *dns.Server }

func (n nameServer) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = n.Shutdown() })
	defer stop()
	return n.ActivateAndServe()
}

// checkEachPacketIsScheduled checks that requests from the same port go to the servers in turn. The kernel keeps no
// connections for them.
func checkEachPacketIsScheduled(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip)
	socket, err := s.Client.DialContext(t.Context(), "udp", vip+":53")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = socket.Close() }()
	answers := map[string]int{}
	lab.Eventually(t, "both name servers answer", func() bool {
		question := new(dns.Msg).SetQuestion("example.com.", dns.TypeTXT)
		answer, _, err := (&dns.Client{Timeout: time.Second}).ExchangeWithConn(question, &dns.Conn{Conn: socket})
		if err == nil && len(answer.Answer) == 1 {
			answers[answer.Answer[0].(*dns.TXT).Txt[0]]++
		}
		return answers["rs1"] > 1 && answers["rs2"] > 1
	})
	if connections, err := s.D1.Host.Output(t.Context(), "ipvsadm", "-Lnc"); err != nil ||
		strings.Contains(connections, "UDP") {
		t.Errorf("the kernel remembers connections (%v):\n%s", err, connections)
	}
}

// databaseServers adds two servers, of which the first is the writer: Patroni reports the other as a replica.
func databaseServers(t *testing.T, s *deployment) {
	s.servers = []*lab.Host{
		web(t, s.Network, "rs1", "192.0.2.21/24", []uint16{5432}, vip),
		web(t, s.Network, "rs2", "192.0.2.22/24", []uint16{5432}, vip),
	}
	for i, h := range s.servers {
		servePatroni(t, h, func() bool { return int(s.writer.Load()) == i })
	}
}

func servePatroni(t *testing.T, h *lab.Host, isPrimary func() bool) {
	listener, err := h.Listen(t.Context(), "tcp", ":8008")
	if err != nil {
		t.Fatal(err)
	}

	respond := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		role := "primary"
		if !isPrimary() {
			role = "replica"
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintf(w, `{"state": "running", "role": %q, "patroni": {"version": "4.0.4", "scope": "db"}}`, role)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(respond)}}
	server.Start()
	t.Cleanup(server.Close)
}

func checkWriterIsFollowed(t *testing.T, s *deployment) {
	const writer = vip + ":5432"
	s.wantResponses(t, writer, "rs1")
	s.writer.Store(1)

	// Each director checks at its own time, and d2 holds the VIP at first if the apply has reached it earlier.
	for _, d := range s.Directors {
		lab.Eventually(t, d.Host.Name()+" has the second server alone", func() bool {
			got := table(t, d)
			return strings.Contains(got, "-r 192.0.2.22:5432 ") && !strings.Contains(got, "-r 192.0.2.21:5432 ")
		})
	}
	s.wantResponses(t, writer, "rs2")
}

// The ports of the large pool. The first is that of its variables.tf. There are fewer than there: a guest is slow.
const firstPort, ports = 9000, 50

func manyServers(t *testing.T, s *deployment) {
	all := make([]uint16, ports)
	for i := range all {
		all[i] = firstPort + uint16(i)
	}
	addInsideNetwork(t, s, all...)
}

func checkAllAreInTheTable(t *testing.T, s *deployment) {
	for _, d := range s.Directors {
		lab.Eventually(t, d.Host.Name()+" has all servers with their weight", func() bool {
			return strings.Count(table(t, d), " -m -w 1\n") == 2*ports
		})
	}
	s.wantResponses(t, service, "rs1", "rs2")
}

// A test applies every directory in examples/ that is a complete configuration.
func TestEveryExampleIsTested(t *testing.T) {
	t.Parallel()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("examples_test.go")
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := map[string]string{
		"quickstart": "provider", "provider": "provider", "resources": "provider", "data-sources": "provider",
		"functions": "provider",
		"guides":    "provider", "modules": "provider, and by those that use them",
		"migrate-from-keepalived": "by servicetest",
		"getting-started":         "by servicetest",
		"discovery":               "by TestDiscoveryLosesNoRequest",
		"load-balancing":          "by servicetest",
		"new-hosts":               "by servicetest",
		"proxy-pair":              "by servicetest",
		"dns-pair":                "by stacks/resolver",
		"container":               "by containertest",
		"monitoring":              "by make alerts",
		"source-nat":              "by stocktest",
		"anycast":                 "by demo-cluster",
	}
	for _, entry := range entries {
		if entry.IsDir() && elsewhere[entry.Name()] == "" &&
			!strings.Contains(string(source), fmt.Sprintf("%q:", entry.Name())) {
			t.Errorf("examples/%s is applied by no test", entry.Name())
		}
	}
}
