package doctortest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

func causes() []cause {
	const web4, web6, arpIgnore = "VRRP instance web4", "VRRP instance web6", "net.ipv4.conf.eth0.arp_ignore"
	lacking := []string{
		"real server dr4/192.0.2.21:80", "real server dr6/[2001:db8::21]:80",
		"real server tunnel4/192.0.2.21:80", "real server tunnel6/[2001:db8::21]:80",
	}
	return []cause{
		{name: "agent_down", make: deadAgent, on: d1, where: []string{"lvs-agent"}},
		{name: "forwarding_off", make: natWithoutForwarding, on: d1, where: []string{"net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"},
			verdict: []spec.WarningCode{spec.WarningNotServed}},
		{name: "server_lacks_route", make: natWithoutRoute, on: d1, where: []string{"back4/192.0.2.22:80", "back6/[2001:db8::22]:80"}},
		{name: "send_redirects", make: redirectingNAT, on: d1, where: []string{"net.ipv4.conf.eth0.send_redirects"}},
		{name: "udp_flows_stay", make: udp, on: d1, where: []string{"net.ipv4.vs.expire_nodest_conn"}},
		{name: "server_lacks_address: active director", make: serverWithoutAddresses, on: d1, where: lacking},
		{name: "server_lacks_address: backup", make: serverWithoutAddresses, on: d2, where: lacking},
		{name: "server_answers_arp", make: talkativeServer, on: d1, where: []string{"real server 192.0.2.21", "real server 192.0.2.21"},
			duplicatesVIP: true, verdict: []spec.WarningCode{spec.WarningServingUnknown}},
		{name: "tunnel_too_narrow", make: largeSegments, on: d1, where: []string{"real server vgue/192.0.2.21:82", lacking[3]}},
		{name: "adverts_at_odds", make: foreignRouter, on: d1, where: []string{web4}},
		{name: "adverts_dropped: in", make: firewall("INPUT", d2), on: d2, where: []string{web4},
			duplicatesVIP: true, verdict: []spec.WarningCode{spec.WarningServingUnknown}},
		{name: "adverts_dropped: out", make: firewall("OUTPUT", d1), on: d1, where: []string{web4},
			duplicatesVIP: true, verdict: []spec.WarningCode{spec.WarningServingUnknown}},
		{name: "adverts_unheard", make: deafDirectors, on: d1, where: []string{web4, web6},
			duplicatesVIP: true, verdict: []spec.WarningCode{spec.WarningServingUnknown}},
		{name: "rp_filter", make: defaultRouteElsewhere, on: d1, where: []string{"net.ipv4.conf.eth0.rp_filter"}},
		{name: "arp_ignore: silent", make: silentDirector, on: d1, where: []string{arpIgnore}},
		{name: "arp_ignore: backup", on: d2, where: []string{arpIgnore}, make: onDirector(d2,
			"ip address add 192.0.2.100/32 dev lo", "ip address del 192.0.2.100/32 dev lo")},
		{name: "conntrack_full", make: manyConnections, on: d1, where: []string{"net.netfilter.nf_conntrack_max"}},
		{name: "certificate_ends", make: certificate(-30*24*time.Hour, 48*time.Hour), on: d1, where: []string{"d1.pem"}},
		{name: "clock_wrong", make: certificate(24*time.Hour, 30*24*time.Hour), on: d1, where: []string{"d1.pem"}},
		{name: "disk_full", make: fullDisk, on: d1, where: []string{"state"}},
		{name: "two_agents", make: secondAgent, on: d1, where: []string{"this host"}},
		{name: "keepalived_runs", make: keepalived, on: d1, where: []string{"keepalived.conf"}},
		{name: "partner_differs", make: udpWithOnePacket, on: d1, where: []string{"director d2"}, compares: true,
			verdict: []spec.WarningCode{spec.WarningNotRedundant}},
		{name: "warning", make: closedPort, on: d1, where: []string{"real server closed/192.0.2.21:9"},
			verdict: []spec.WarningCode{spec.WarningNotServed}},
		{name: "scheduler_missing", make: missingScheduler, on: d1, where: []string{"virtual server hashed"},
			verdict: []spec.WarningCode{spec.WarningNotServed}},
		{name: "ipvs_missing", make: missingIPVS, on: d1, where: []string{"IPVS"},
			verdict: []spec.WarningCode{spec.WarningServingUnknown}},
	}
}

func onDirector(d func(*pair) *director.Director, script, undo string) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) func() {
		t.Helper()
		shell(t, d(p).Host, script)
		return func() { shell(t, d(p).Host, undo) }
	}
}

func deadAgent(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	if err := p.D1.Kill(); err != nil {
		t.Fatal(err)
	}
	return func() { p.D1.MustStart(t) }
}

// service adds a virtual server with real servers to d1.
func service(t *testing.T, p *pair, name, text string, servers ...string) (undo func()) {
	t.Helper()
	put(t, p.D1, "virtual-servers/"+name, text)
	for _, server := range servers {
		put(t, p.D1, "virtual-servers/"+name+"/real-servers/"+server, `{}`)
	}
	return func() { p.D1.MustCall(t, http.MethodDelete, "/v1/virtual-servers/"+name+"?cascade=true", "") }
}

func nat(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undo4 := service(t, p, "nat4", `{"address":"192.0.2.100","port":81,"forwarding_method":"nat"}`, "192.0.2.21:80")
	undo6 := service(t, p, "nat6", `{"address":"2001:db8::100","port":81,"forwarding_method":"nat"}`, "[2001:db8::21]:80")
	return func() { undo4(); undo6() }
}

func natWithoutForwarding(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undo = nat(t, p)
	lab.Eventually(t, "the status reports both services", func() bool { return strings.Count(status(t, p.D1), spec.ReasonPathFails) == 2 })
	return undo
}

func redirectingNAT(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const set = "sysctl -qw net.ipv4.ip_forward=%[1]d net.ipv6.conf.all.forwarding=%[1]d net.ipv4.conf.eth0.send_redirects=%[1]d"
	undoNAT := nat(t, p)
	shell(t, p.D1.Host, fmt.Sprintf(set, 1))
	return func() {
		shell(t, p.D1.Host, fmt.Sprintf(set, 0))
		undoNAT()
	}
}

// natWithoutRoute has clients of two NAT services, and only rs1 routes its responses through the director.
func natWithoutRoute(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const forward = "sysctl -qw net.ipv4.ip_forward=%[1]d net.ipv6.conf.all.forwarding=%[1]d"
	const route = `
		ip route %[1]s 192.0.2.1 via 192.0.2.11
		ip route %[1]s 2001:db8::1 via 2001:db8::11
		sysctl -qw net.ipv6.conf.eth0.accept_redirects=0`
	shell(t, p.D1.Host, fmt.Sprintf(forward, 1))
	shell(t, p.RS1.Host, fmt.Sprintf(route, "add"))
	var undos []func()
	for name, prefix := range map[string]string{"back4": "192.0.2.", "back6": "2001:db8::"} {
		at := func(host string, port uint16) netip.AddrPort {
			return netip.AddrPortFrom(netip.MustParseAddr(prefix+host), port)
		}
		undos = append(undos, service(t, p, name, fmt.Sprintf(`{"address":"%s100","port":84,"forwarding_method":"nat"}`, prefix), at("21", 80).String()))
		if _, err := traffic.Ask(t.Context(), p.Client, at("100", 84), 1); err != nil {
			t.Fatal(err)
		}
		put(t, p.D1, "virtual-servers/"+name+"/real-servers/"+at("22", 80).String(), `{}`)
	}
	return func() {
		for _, undo := range undos {
			undo()
		}
		shell(t, p.RS1.Host, fmt.Sprintf(route, "del"))
		shell(t, p.D1.Host, fmt.Sprintf(forward, 0))
	}
}

func udp(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	return service(t, p, "dns", `{"address":"192.0.2.100","port":53,"protocol":"udp","forwarding_method":"dr"}`, "192.0.2.21:53", "192.0.2.22:53")
}

func udpWithOnePacket(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	return service(t, p, "dns", `{"address":"192.0.2.100","port":53,"protocol":"udp","forwarding_method":"dr","one_packet":true}`, "192.0.2.21:53")
}

func closedPort(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undo = service(t, p, "closed", `{"address":"192.0.2.100","port":9,"forwarding_method":"dr","health_check":{"interval":"1s","timeout":"900ms","tcp":{}}}`, "192.0.2.21:9")
	lab.Eventually(t, "the server was checked", func() bool {
		return !strings.Contains(p.D1.MustCall(t, http.MethodGet, "/v1/virtual-servers/closed", ""), "not checked yet")
	})
	return undo
}

// serverWithoutAddresses removes all VIPs from rs1, which keeps passing its checks. Like a container host, rs1 also forwards
// packets, so traffic for a missing VIP loops back to the active director.
func serverWithoutAddresses(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	shell(t, p.RS1.Host, `
		sysctl -qw net.ipv4.ip_forward=1
		ip address del 192.0.2.100/32 dev lo
		ip address del 2001:db8::100/128 dev lo
		ip link set tunnel4 down
		ip link set tunnel6 down`)
	return func() {
		shell(t, p.RS1.Host, `
			sysctl -qw net.ipv4.ip_forward=0
			ip address add 192.0.2.100/32 dev lo
			ip address add 2001:db8::100/128 dev lo
			ip link set tunnel4 up
			ip link set tunnel6 up
			ip address replace 2001:db8::101/128 dev tunnel6 nodad`)
	}
}

func talkativeServer(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const set = "sysctl -qw net.ipv4.conf.all.arp_ignore=%[1]d net.ipv4.conf.eth0.arp_ignore=%[1]d; ip address %s 2001:db8::100/128 dev eth0"
	shell(t, p.RS1.Host, fmt.Sprintf(set, 0, "add")+" nodad")
	return func() { shell(t, p.RS1.Host, fmt.Sprintf(set, 1, "del")) }
}

func largeSegments(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	p.announceSegmentSize(t, p.RS1.Host, 1460)
	return func() { p.announceSegmentSize(t, p.RS1.Host, 1400) }
}

// configured changes the instances of d2. Undo makes both directors forget what they have seen meanwhile.
func (p *pair) configured(t *testing.T, name, text string) (undo func()) {
	t.Helper()
	put(t, p.D2, "vrrp-instances/"+name, text)
	becomesActive(t, p.D2, name)
	return func() {
		for _, d := range []*director.Director{p.D2, p.D1} {
			for _, priority := range []int{p.priority(d) + 1, p.priority(d)} {
				put(t, d, "vrrp-instances/"+name, fmt.Sprintf(map[string]string{"web4": instance4, "web6": instance6}[name], priority))
			}
		}
	}
}

func foreignRouter(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	return p.configured(t, "web4", `{"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.200/24"]}`)
}

func deafDirectors(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	other := func(instance string) string {
		return strings.Replace(fmt.Sprintf(instance, 100), `"virtual_router_id":51`, `"virtual_router_id":52`, 1)
	}
	undo4, undo6 := p.configured(t, "web4", other(instance4)), p.configured(t, "web6", other(instance6))
	return func() { undo4(); undo6() }
}

func firewall(chain string, of func(*pair) *director.Director) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		shell(t, of(p).Host, "iptables-legacy -I "+chain+" -p 112 -j DROP")
		becomesActive(t, p.D2, "web4")
		return func() { shell(t, of(p).Host, "iptables-legacy -D "+chain+" -p 112 -j DROP") }
	}
}

// defaultRouteElsewhere gives d1 a management network with the default route, and has a client behind a router connect to
// the virtual address.
func defaultRouteElsewhere(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	shell(t, p.D1.Host, `
		ip link add eth1 type dummy
		ip address add 198.51.100.11/24 dev eth1
		ip link set eth1 up
		ip route add default via 198.51.100.1
		sysctl -qw net.ipv4.conf.eth0.rp_filter=1`)
	shell(t, p.Client, `
		ip neigh flush to 192.0.2.100
		busybox ping -c 1 192.0.2.100 >/dev/null # an ARP request from the other address would be dropped uncounted
		ip address add 203.0.113.9/32 dev lo
		busybox ping -c 1 -W 1 -I 203.0.113.9 192.0.2.100 >/dev/null && exit 1
		ip address del 203.0.113.9/32 dev lo`)
	return func() { shell(t, p.D1.Host, "ip link del eth1; sysctl -qw net.ipv4.conf.eth0.rp_filter=0") }
}

func silentDirector(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	put(t, p.D1, "vrrp-instances/single", `{"virtual_router_id":60,"interface":"eth0","virtual_addresses":["192.0.2.110/32"]}`)
	shell(t, p.D1.Host, "sysctl -qw net.ipv4.conf.eth0.arp_ignore=2")
	return func() {
		shell(t, p.D1.Host, "sysctl -qw net.ipv4.conf.eth0.arp_ignore=0")
		p.D1.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/single", "")
	}
}

// manyConnections fills the conntrack table, whose limit applies to all namespaces.
func manyConnections(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const limit, flows = "/proc/sys/net/netfilter/nf_conntrack_max", 2000
	const rule = "OUTPUT -m conntrack --ctstate INVALID -j ACCEPT"
	shell(t, p.D1.Host, "iptables-legacy -I "+rule)
	before, err := os.ReadFile(limit)
	if err != nil {
		t.Fatal(err)
	}

	// A busy guest can take longer to open the flows than the 30 s after which they expire by default.
	const timeout = "/proc/sys/net/netfilter/nf_conntrack_udp_timeout"
	shell(t, p.D1.Host, "echo 180 >"+timeout)
	defer shell(t, p.D1.Host, "echo 30 >"+timeout)

	for port := range flows {
		conn, err := p.D1.Host.DialContext(t.Context(), "udp", fmt.Sprintf("192.0.2.1:%d", 10000+port))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = conn.Write([]byte("x")) // may return the ICMP error of the previous datagram
		_ = conn.Close()
	}
	write(t, limit, fmt.Appendf(nil, "%d", flows*21/20))
	return func() {
		write(t, limit, before)
		shell(t, p.D1.Host, "iptables-legacy -D "+rule)
	}
}

// certificate gives d1 a new certificate, with a validity period given as offsets from now.
func certificate(begins, ends time.Duration) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(begins), NotAfter: time.Now().Add(ends)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		secret, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		files := map[string][]byte{
			filepath.Join(p.Agent.Dir, "d1.pem"):     pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
			filepath.Join(p.Agent.Dir, "d1-key.pem"): pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
		}
		before := map[string][]byte{}
		for file, content := range files {
			if before[file], err = os.ReadFile(file); err != nil {
				t.Fatal(err)
			}
			write(t, file, content)
		}
		return func() {
			for file, content := range before {
				write(t, file, content)
			}
			lab.Eventually(t, "the API has its certificate again", func() bool {
				_, _, err := p.D1.Call(t.Context(), http.MethodGet, "/readyz", "")
				return err == nil
			})
		}
	}
}

func fullDisk(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	file := p.file(p.D1, "state/fill")
	var disk unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(file), &disk); err != nil {
		t.Fatal(err)
	}
	const left = 512 << 10
	write(t, file, make([]byte, int64(disk.Bavail)*disk.Bsize-left))
	return func() {
		if err := os.Remove(file); err != nil {
			t.Error(err)
		}
	}
}

func secondAgent(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	dir := t.TempDir()
	socket := filepath.Join(dir, "api")
	write(t, filepath.Join(dir, "agent.hcl"), fmt.Appendf(nil, "listen = %q\nstate_dir = %q\n", "unix://"+socket, dir))
	agent := p.D1.Host.Command(t.Context(), lab.Program("lvs-agent"), "run", "--config", filepath.Join(dir, "agent.hcl"))
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "the second agent serves", func() bool { _, err := os.Stat(socket); return err == nil })
	return func() {
		if err := agent.Process.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if err := agent.Wait(); err != nil {
			t.Error(err)
		}
	}
}

// keepalived has one of the virtual addresses on d1.
func keepalived(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	k, err := p.D1.Host.StartKeepalived(t.Context(), `vrrp_instance forgotten {
		state MASTER
		interface eth0
		virtual_router_id 99
		virtual_ipaddress { 192.0.2.101/24 }
	}`, "--vrrp")
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := k.Kill(); err != nil {
			t.Error(err)
		}
	}
}

// withoutModules prevents the kernel from loading modules, and removes without from the depmod(8) indexes.
func withoutModules(t *testing.T, without string) (undo func()) {
	t.Helper()
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join("/lib/modules", unix.ByteSliceToString(name.Release[:]))
	hidden := dir + ".hidden"
	if err := os.Rename(dir, hidden); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, list := range []string{"modules.builtin", "modules.dep"} {
		text, err := os.ReadFile(filepath.Join(hidden, list))
		if err != nil {
			t.Fatal(err)
		}
		var left strings.Builder
		for line := range strings.Lines(string(text)) {
			if !strings.Contains(line, without) {
				left.WriteString(line)
			}
		}
		write(t, filepath.Join(dir, list), []byte(left.String()))
	}
	return func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(hidden, dir); err != nil {
			t.Fatal(err)
		}
	}
}

func missingScheduler(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undoService := service(t, p, "hashed", `{"address":"192.0.2.100","port":82,"scheduler":"mh","forwarding_method":"nat"}`)
	undoModules := withoutModules(t, "ip_vs_mh")
	shell(t, p.D1.Host, "until ipvsadm -D -t 192.0.2.100:82 && rmmod ip_vs_mh; do :; done")
	return func() {
		undoModules()
		undoService()
	}
}

func missingIPVS(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undoModules := withoutModules(t, "ip_vs")
	for _, d := range p.Directors { // each repairs its own table
		if err := d.Kill(); err != nil {
			t.Fatal(err)
		}
		shell(t, d.Host, "ipvsadm -C")
	}
	shell(t, p.D1.Host, "rmmod $(sed -n 's/^\\(ip_vs_[a-z]*\\) .*/\\1/p' /proc/modules) ip_vs")
	p.D1.MustStart(t)
	p.D2.MustStart(t)
	return func() {
		undoModules()
		shell(t, p.D1.Host, "modprobe ip_vs")
	}
}
