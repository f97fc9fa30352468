package wiretest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/nftables"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

type services = map[string]spec.VirtualServer

var friend, stranger = netip.MustParseAddr("198.51.100.1"), netip.MustParseAddr("203.0.113.1")

func allow(networks ...string) *spec.Clients {
	c := &spec.Clients{}
	for _, text := range networks {
		c.Allow = append(c.Allow, netip.MustParsePrefix(text))
	}
	return c
}

func restricted(port int, networks ...string) spec.VirtualServer {
	return spec.VirtualServer{Address: vip, Protocol: spec.TCP, Port: port, ForwardingMethod: spec.NAT, Clients: allow(networks...)}
}

func mustDo(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wire is a director and a client that sends from any address. Counters at the hooks of IPVS show what it would receive.
type wire struct {
	host
	// remote and local are raw sockets, by whether they are for IPv4.
	remote, local map[bool]int
	counters      *nftables.Conn
}

func newWire(t *testing.T) *wire {
	t.Helper()
	network := lab.Start(t)
	w := &wire{host: hostOn(t, network, "192.0.2.100/24", "2001:db8::100/64")}
	client := network.Host(t, "client", "192.0.2.1/24", "2001:db8::1/64")
	mustDo(t, w.IP(t.Context(), "route add default via 192.0.2.1"))
	w.remote, w.local = rawSockets(t, client), rawSockets(t, w.Host)
	const sent = "meta l4proto { tcp, udp, sctp }"
	w.nft(`table inet test { counter arrived {}; counter passed {}; counter strangers {};
		chain marks { type filter hook prerouting priority -150; ` + sent + ` counter name arrived th dport 7 meta mark set 7; }
		chain ipvs { ip saddr 203.0.113.1 counter name strangers drop; counter name passed drop; }
		chain input { type filter hook input priority 98; ` + sent + ` jump ipvs; }
		chain output { type filter hook output priority -98; ` + sent + ` jump ipvs; }; }`)
	namespace, err := netns.GetFromName(w.Namespace())
	mustDo(t, err)
	w.counters, err = nftables.New(nftables.AsLasting(), nftables.WithNetNSFd(int(namespace)))
	mustDo(t, err)
	t.Cleanup(func() { _, _ = w.counters.CloseLasting(), namespace.Close() })
	return w
}

func rawSockets(t *testing.T, h *lab.Host) map[bool]int {
	t.Helper()
	sockets := map[bool]int{}
	for is4, domain := range map[bool]int{true: unix.AF_INET, false: unix.AF_INET6} {
		mustDo(t, h.Do(func() (err error) {
			sockets[is4], err = unix.Socket(domain, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
			return err
		}))
		t.Cleanup(func() { _ = unix.Close(sockets[is4]) })
	}
	return sockets
}

func (w *wire) count(name string) int {
	w.t.Helper()
	counter, err := w.counters.GetObject(&nftables.CounterObj{Table: &nftables.Table{Name: "test", Family: nftables.TableFamilyINet}, Name: name})
	mustDo(w.t, err)
	return int(counter.(*nftables.CounterObj).Packets)
}

// packet goes to the VIP of its source's family. By default it is a TCP SYN of a usual size.
type packet struct {
	from             netip.Addr
	sourcePort, port uint16
	protocol         spec.Protocol
	// continues makes it part of an open connection, and probe gives it the size of a witness's SYN.
	continues, probe, local bool
}

func (w *wire) send(p packet) error {
	segment, protocol := make([]byte, 40), byte(unix.IPPROTO_TCP)
	binary.BigEndian.PutUint32(segment, uint32(p.sourcePort)<<16|uint32(p.port))
	if !p.continues {
		segment[12], segment[13] = 1, 2 // SCTP's INIT and TCP's SYN
	}
	switch {
	case p.probe:
		segment = segment[:24]
	case p.protocol == spec.UDP:
		protocol = unix.IPPROTO_UDP
	case p.protocol == spec.SCTP:
		protocol = unix.IPPROTO_SCTP
	}
	socket := w.remote[p.from.Is4()]
	if p.local {
		socket = w.local[p.from.Is4()]
	}
	if p.from.Is4() {
		header := []byte{0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol, 0, 0}
		return unix.Sendto(socket, slices.Concat(header, p.from.AsSlice(), vip.AsSlice(), segment), 0, &unix.SockaddrInet4{Addr: vip.As4()})
	}
	header := []byte{0x60, 0, 0, 0, 0, byte(len(segment)), protocol, 64}
	return unix.Sendto(socket, slices.Concat(header, p.from.AsSlice(), vip6.AsSlice(), segment), 0, &unix.SockaddrInet6{Addr: vip6.As16()})
}

// passed sends packets, and returns how many of them reach IPVS.
func (w *wire) passed(packets ...packet) int {
	w.t.Helper()
	before, arrivals := w.count("passed")+w.count("strangers"), w.count("arrived")
	for _, p := range packets {
		if err := w.send(p); !p.local || !errors.Is(err, unix.EPERM) {
			mustDo(w.t, err)
			arrivals++
		}
	}
	lab.Eventually(w.t, "the packets arrive", func() bool { return w.count("arrived") >= arrivals })
	return w.count("passed") + w.count("strangers") - before
}

func (w *wire) wantPassed(packets ...packet) {
	w.t.Helper()
	w.want(true, packets...)
}

func (w *wire) wantDropped(packets ...packet) {
	w.t.Helper()
	w.want(false, packets...)
}

func (w *wire) want(passes bool, packets ...packet) {
	w.t.Helper()
	for _, p := range packets {
		if got := w.passed(p) == 1; got != passes {
			w.t.Errorf("%s %+v: passed is %t", p.from, p, got)
		}
	}
}

// everyFilter has a restricted service for each way in which IPVS finds one, and two open ones.
func everyFilter(address netip.Addr, clients *spec.Clients) services {
	all := services{"marked": {FirewallMark: 7, Family: spec.FamilyOf(address), Clients: clients}}
	for name, v := range (services{
		"tcp":      {Protocol: spec.TCP, Port: 80, Clients: clients},
		"sctp":     {Protocol: spec.SCTP, Port: 81, Clients: clients},
		"ports":    {Protocol: spec.TCP, Port: 443, AdditionalPorts: []string{"500-600"}, Clients: clients},
		"ftp":      {Protocol: spec.TCP, Port: 21, Persistence: &spec.Persistence{}, Clients: clients},
		"any":      {Protocol: spec.UDP, Clients: clients},
		"open":     {Protocol: spec.TCP, Port: 8080},
		"open-udp": {Protocol: spec.UDP, Port: 80},
	}) {
		v.Address = address
		all[name] = v
	}
	return all
}

func TestOnlyAllowedClientsReachIPVS(t *testing.T) {
	t.Parallel()
	w := newWire(t)
	r := w.open()
	for address, network := range map[netip.Addr]string{vip: "198.51.100.128/25", vip6: "2001:db8:1:8::/61"} {
		clients := allow(network)
		inside, outside := clients.Allow[0].Addr().Next(), clients.Allow[0].Addr().Prev()
		single := outside.Prev()
		clients.Allow = append(clients.Allow, netip.PrefixFrom(single, single.BitLen()))
		set(t, r, everyFilter(address, clients))
		for _, p := range []packet{
			{port: 80}, {port: 80, continues: true}, {port: 80, local: true}, {port: 80, probe: true}, {port: 81, protocol: spec.SCTP},
			{port: 443}, {port: 550}, {port: 7}, {port: 7, protocol: spec.SCTP}, {port: 21}, {port: 20}, {port: 40000},
			{port: 53, protocol: spec.UDP}, {port: 0, protocol: spec.UDP},
		} {
			for _, p.from = range []netip.Addr{inside, single, outside} {
				w.want(p.from != outside, p)
			}
		}
		for _, p := range []packet{{port: 8080}, {port: 81}, {port: 601}, {port: 80, protocol: spec.UDP}, {port: 80, protocol: spec.SCTP}} {
			p.from = outside
			w.wantPassed(p)
		}
		if drops := r.Drops(); drops["tcp"] != (ruleset.Drops{NotAllowed: 4}) || len(drops) != 6 {
			t.Errorf("the drops are %v", drops)
		}
	}
}

func TestOnlyProbesOfDirectorsAreExempt(t *testing.T) {
	t.Parallel()
	w, web, server := newWire(t), restricted(80, "10.0.0.0/8"), netip.MustParseAddrPort("192.0.2.12:80")
	r := w.open()
	for _, web.Follow = range []string{"", "web"} {
		mustDo(t, r.Set(spec.Desired{VirtualServers: services{"web": web}, RealServers: spec.Servers[spec.RealServer]{"web": {server: {}}}}))
		w.want(web.Follow != "", packet{from: server.Addr(), port: 80, probe: true})
	}
	r.AdmitWitnesses([]netip.Addr{friend, vip6})
	w.wantPassed(packet{from: friend, port: 80, probe: true})
	w.wantDropped(packet{from: friend, port: 80}, packet{from: server.Addr(), port: 80}, packet{from: stranger, port: 80, probe: true})
	r.AdmitWitnesses(nil)
	w.wantDropped(packet{from: friend, port: 80, probe: true})
}

func TestRateLimitsNewConnectionsOfEachClient(t *testing.T) {
	t.Parallel()
	w := newWire(t)
	r := w.open()
	for address, everyone := range map[netip.Addr]string{vip: "0.0.0.0/0", vip6: "::/0"} {
		for _, v := range []spec.VirtualServer{{Protocol: spec.TCP}, {Protocol: spec.SCTP}, {Protocol: spec.UDP}, {Protocol: spec.UDP, OnePacket: true}} {
			for round, burst := range []int{5, 20} {
				v.Address, v.Port, v.Clients = address, 80, allow(everyone)
				v.Clients.Rate = &spec.ClientRate{PerSecond: 1, Burst: burst}
				set(t, r, services{"web": v})
				var openings []packet
				for port := range 100 {
					openings = append(openings, packet{from: address.Next(), sourcePort: uint16(100*round + port), port: 80, protocol: v.Protocol})
				}
				began, before := time.Now(), r.Drops()["web"].OverRate
				passed := w.passed(openings...)
				if dropped := int(r.Drops()["web"].OverRate - before); passed < burst || passed > burst+int(time.Since(began).Seconds()) || passed+dropped != 100 {
					t.Errorf("%s with burst %d: %d passed and %d were dropped", v.Endpoint(), burst, passed, dropped)
				}
				open, other := openings[0], openings[99]
				open.continues, other.from = true, address.Prev()
				if passed := w.passed(slices.Repeat([]packet{open}, 100)...); passed == 100 == v.OnePacket {
					t.Errorf("%s, one_packet %t: %d packets of an open connection passed", v.Endpoint(), v.OnePacket, passed)
				}
				w.wantPassed(other)
			}
		}
	}
}

func TestAFullRateTableRejectsNoNewClient(t *testing.T) {
	t.Parallel()
	w, web := newWire(t), restricted(80, "198.18.0.0/15")
	web.Clients.Rate = &spec.ClientRate{PerSecond: 1, Burst: 600}
	set(t, w.open(), services{"web": web})
	first := packet{from: netip.MustParseAddr("198.18.0.1"), port: 80, local: true}
	last := first
	for range ruleset.RateTableSize * 5 / 4 { // an insertion can fail while the table grows
		_, last.from = w.send(last), last.from.Next()
	}
	if known, late := w.passed(slices.Repeat([]packet{first}, 1000)...), w.passed(slices.Repeat([]packet{last}, 1000)...); known == 1000 || late != 1000 {
		t.Errorf("%d connections of the first client passed, and %d of one that found the table full", known, late)
	}
	w.wantDropped(packet{from: stranger, port: 80})
}

func TestUpdatesNeitherOpenNorCloseTheFilter(t *testing.T) {
	t.Parallel()
	w := newWire(t)
	r := w.open()
	set(t, r, services{"web": restricted(80, "198.51.100.0/24")})
	w.wantDropped(packet{from: stranger, port: 80})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	total := make(chan int, 1)
	go func() {
		sent := 0
		for ; ctx.Err() == nil; sent++ {
			_, _ = w.send(packet{from: friend, port: 80}), w.send(packet{from: stranger, port: 80}) // the counters show a failure
		}
		total <- sent
	}()
	for i := range 100 {
		web := restricted(80, netip.PrefixFrom(friend, 8+i%25).Masked().String(), fmt.Sprintf("10.%d.0.0/16", i))
		if i%3 == 0 {
			web.Clients.Rate = &spec.ClientRate{PerSecond: spec.MaxClientRate}
		}
		set(t, r, services{fmt.Sprint("web", i/10): web, "other": restricted(1000+i/5, "0.0.0.0/0")})
	}
	stop()
	sent := <-total
	lab.Eventually(t, "all packets arrive", func() bool { return w.count("arrived") == 1+2*sent })
	if passed, leaked, dropped := w.count("passed"), w.count("strangers"), int(r.Drops()["web9"].NotAllowed); passed != sent || leaked > 0 || dropped != 1+sent || sent == 0 {
		t.Errorf("of %d packets each, %d allowed and %d rejected ones passed, and %d drops were counted", sent, passed, leaked, dropped)
	}
}

func TestAFormerEndpointIsFilteredUntilIPVSLacksIt(t *testing.T) {
	t.Parallel()
	w := newWire(t)
	var asked, gone atomic.Bool
	r := w.open(func(c *ruleset.Config) {
		c.Balanced = func(spec.VirtualServer) bool {
			asked.Store(true)
			return !gone.Load()
		}
	})
	lab.Background(t, r.Run)
	set(t, r, services{"web": restricted(80, "198.51.100.0/24")})
	set(t, r, services{"web": restricted(81, "10.0.0.0/8")}, "web")
	set(t, r, nil, "web")
	lab.Eventually(t, "IPVS is queried", asked.Load)
	w.wantDropped(packet{from: friend, port: 80}, packet{from: stranger, port: 80}, packet{from: stranger, port: 81})
	gone.Store(true)
	lab.Eventually(t, "the table is deleted", func() bool { return !strings.Contains(w.nft("list tables"), ruleset.ClientTableName) })
}

func TestFilterEditsLeaveNothingToRepair(t *testing.T) {
	t.Parallel()
	h, dice, state := newHost(t), rand.New(rand.NewPCG(1, 2)), everyFilter(vip6, nil)
	r, names := h.open(), slices.Sorted(maps.Keys(state))
	for range 100 {
		var clients *spec.Clients
		if n := dice.IntN(6); n > 0 {
			clients = allow("::/0", "2001:db8::/32", "2001:db8:1::/48", "2001:db8:2::/48", "2001:db8:3::/48", "2001:db8::1/128")
			dice.Shuffle(6, func(i, j int) { clients.Allow[i], clients.Allow[j] = clients.Allow[j], clients.Allow[i] })
			if clients.Allow = clients.Allow[:n]; n > 2 {
				clients.Rate = &spec.ClientRate{PerSecond: n}
			}
		}
		name := names[dice.IntN(len(names))]
		state[name] = everyFilter(vip6, clients)[name]
		set(t, r, state, name)
	}
	edited, restarted := h.words(), h.open()
	if set(t, restarted, state); restarted.Metrics().Writes > 0 {
		t.Error("a restart rewrites the table")
	}
	if err := h.open().Release(); err != nil || h.nft("list ruleset") != "" {
		t.Errorf("Release returned %v, and left:\n%s", err, h.nft("list ruleset"))
	}
	set(t, h.open(), state)
	if diff := cmp.Diff(h.words(), edited); diff != "" {
		t.Errorf("(-fresh +edited):\n%s", diff)
	}
}

func TestSavedFiltersLoad(t *testing.T) {
	t.Parallel()
	for address, clients := range map[netip.Addr]*spec.Clients{vip: allow("10.0.0.0/8", "10.0.0.0/13", "10.0.0.1/32"), vip6: allow("2001:db8::/33", "::/0")} {
		h := newHost(t)
		clients.Rate = &spec.ClientRate{PerSecond: 50}
		set(t, h.open(), everyFilter(address, clients))
		want := h.words()
		h.nft("flush ruleset\n" + h.nft("list ruleset"))
		if diff := cmp.Diff(want, h.words()); diff != "" {
			t.Errorf("(-saved +loaded):\n%s", diff)
		}
	}
}

func TestFilterDriftIsRepairedUnderAnyPolicy(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	r := h.open(func(c *ruleset.Config) { c.DriftPolicy = drift.Report })
	set(t, r, services{"web": restricted(80, "10.0.0.0/8")})
	lab.Background(t, r.Run)
	want := h.words()
	for _, change := range []string{
		"flush ruleset",
		"add table ip lvs-clients { flags dormant; }",
		"chain ip lvs-clients input { policy drop; }",
		"insert rule ip lvs-clients input tcp dport { 80, 81 } accept",
		"flush chain ip lvs-clients tcp_192.0.2.100_80-denied",
		"add element ip lvs-clients tcp_192.0.2.100_80-allow8 { 203.0.0.0 }",
		"flush set ip lvs-clients tcp_192.0.2.100_80-allow8",
		"flush map ip lvs-clients ports; add element ip lvs-clients ports { 192.0.2.100 . tcp . 80 : accept }",
	} {
		before := r.Metrics().Drift["clients"]
		h.nft(change)
		lab.Eventually(t, change+" is noticed and undone", func() bool { return r.Metrics().Drift["clients"] > before && cmp.Equal(h.words(), want) })
	}
}

func TestAServiceWithoutItsFilterIsReported(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	// Only the process that owns a table can change it, and the table is deleted when that process exits.
	owner := h.Command(t.Context(), "nft", "--interactive")
	input, err := owner.StdinPipe()
	mustDo(t, err)
	mustDo(t, owner.Start())
	fmt.Fprintln(input, "add table ip lvs-clients-probe { flags owner; }; add table ip lvs-clients { flags owner; }")
	lab.Eventually(t, "the table is taken", func() bool { return h.nft("list tables") != "" })

	var changes atomic.Int32
	r, web := h.open(func(c *ruleset.Config) { c.UnfilteredChanged = func(...string) { changes.Add(1) } }), restricted(80, "10.0.0.0/8")
	if errs := r.Check(web); len(errs) != 1 || errs[0].Pointer != "/clients" {
		t.Errorf("Check returned %v", errs)
	}
	err = r.Set(spec.Desired{VirtualServers: services{"web": web, "open": everyFilter(vip, nil)["open"]}})
	if spec.Concerning(err, spec.KindVirtualServer, "web") == nil || r.Unfiltered("web") == "" || r.Problem("web") == "" || r.Problem("open") != "" {
		t.Errorf("Set returned %v, and the problems are %q and %q", err, r.Problem("web"), r.Problem("open"))
	}
	mustDo(t, input.Close())
	_ = owner.Wait()
	lab.Background(t, r.Run)
	lab.Eventually(t, "the filter is written", func() bool { return r.Problem("web") == "" && changes.Load() == 2 })
	if web.Clients = (&spec.Clients{Allow: web.Clients.Allow, Rate: &spec.ClientRate{PerSecond: 1}}); r.Check(web) != nil {
		t.Errorf("Check returned %v", r.Check(web))
	}
}

// BenchmarkChangeOneNetwork measures the comparison and the kernel's transactions. bench-nftables measures the API's write.
func BenchmarkChangeOneNetwork(b *testing.B) {
	for _, size := range []int{10, spec.MaxAllowedNetworks} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			var states [2]services
			for i := range states {
				var networks []string
				for n := range size {
					networks = append(networks, fmt.Sprintf("10.%d.%d.0/24", n>>8, n&255))
				}
				networks[size/2] = fmt.Sprintf("172.16.%d.0/24", i)
				states[i] = services{"web": restricted(80, networks...)}
			}
			r := newHost(b).open()
			set(b, r, states[1])
			for i := 0; b.Loop(); i++ {
				set(b, r, states[i%2], "web")
			}
		})
	}
}
