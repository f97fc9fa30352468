package wiretest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

const (
	drain    = "eth0/ipv4/51"
	patience = 20 * time.Second
)

// site has a client and three directors, of which the first holds the VIP.
type site struct {
	*testing.T
	ipv6    bool
	network *lab.Network
	vip     netip.Addr
	vips    []detour.VIP
	client  *lab.Host
	a, b, c *director
}

// director stands for an agent, which repeats its calls.
type director struct {
	*lab.Host
	site    *site
	address netip.Addr

	mu         sync.Mutex
	kernel     *detour.Kernel
	forwarding *detour.Forwarding
	keeps      bool

	interrupted, flushed atomic.Bool
}

func inBothFamilies(t *testing.T, test func(*site)) {
	t.Parallel()
	for _, family := range []string{"IPv4", "IPv6"} {
		t.Run(family, func(t *testing.T) {
			t.Parallel()
			test(newSite(t, family == "IPv6"))
		})
	}
}

func newSite(t *testing.T, ipv6 bool) *site {
	s := &site{T: t, ipv6: ipv6, network: lab.Start(t)}
	s.vip = s.prefix(0, 100).Addr()
	s.vips = []detour.VIP{{Address: s.vip, Interface: "eth0"}}
	s.client = s.network.Host(t, "client", s.prefix(0, 1).String())
	s.a, s.b, s.c = s.director("a", 11), s.director("b", 12), s.director("c", 13)
	s.must(s.a.AddAddress(s.hostPrefix()))
	return s
}

func (s *site) prefix(subnet, host int) netip.Prefix {
	return netip.MustParsePrefix(fmt.Sprintf(s.either("10.77.%d.%d/24", "fd77:%d::%d/64"), subnet, host))
}

func (s *site) hostPrefix() netip.Prefix { return netip.PrefixFrom(s.vip, s.vip.BitLen()) }

func (s *site) either(ipv4, ipv6 string) string {
	if s.ipv6 {
		return ipv6
	}
	return ipv4
}

func (s *site) must(err error) {
	s.Helper()
	if errors.Is(err, detour.ErrUnsupported) {
		testmark.Unavailable(s.T, "a kernel that can drain: "+err.Error())
	}
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) run(h *lab.Host, command string) string {
	s.Helper()
	output, err := h.Output(s.Context(), strings.Fields(command)...)
	s.must(err)
	return output
}

func (s *site) director(name string, number int) *director {
	own := s.prefix(0, number)
	d := &director{Host: s.network.Host(s, name, own.String()), site: s, address: own.Addr(), kernel: detour.NewKernel()}
	s.serve(d.Host, ":80")
	s.Cleanup(d.kill)

	lab.Background(s, func(ctx context.Context) error {
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(200 * time.Millisecond):
				_ = d.update(func() {}) // the connections show a failure
			}
		}
	})
	return d
}

// serve sends the first letter of the host's name, and then echoes. Its IPv4 connections are on IPv6 sockets, which are
// bound to the interface on port 81.
func (s *site) serve(h *lab.Host, address string) {
	var config net.ListenConfig
	config.SetMultipathTCP(false)
	if address == ":81" {
		config.Control = func(_, _ string, c syscall.RawConn) error {
			return c.Control(func(fd uintptr) { _ = syscall.BindToDevice(int(fd), "eth0") })
		}
	}

	var listener net.Listener
	s.must(h.Do(func() (err error) {
		listener, err = config.Listen(s.Context(), "tcp", address)
		return err
	}))
	s.Cleanup(func() { _ = listener.Close() })

	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(s.Context(), func() { _ = conn.Close() })
			go func() {
				_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(h.Name()[:1]), conn))
				_ = conn.Close()
			}()
		}
	}()
}

// update changes what the director repeats, and repeats it.
func (d *director) update(change func()) error {
	d.mu.Lock()
	defer d.mu.Unlock()

	change()
	return d.Do(func() (err error) {
		if d.keeps {
			err = d.kernel.Keep(drain, d.site.vips)
		}
		if d.forwarding != nil {
			err = errors.Join(err, d.kernel.Forward(drain, *d.forwarding))
		}
		return err
	})
}

func (d *director) keep() { d.site.must(d.update(func() { d.keeps = true })) }

func (d *director) forwardTo(former *director, except ...detour.Ports) {
	d.site.must(d.update(func() {
		d.forwarding = &detour.Forwarding{VIPs: d.site.vips, To: []netip.Addr{former.address}, Except: except}
		d.forwarding.Interrupted = func() { d.interrupted.Store(true) }
		d.forwarding.Flushed = func() { d.flushed.Store(true) }
	}))
}

func (d *director) finish() {
	d.site.must(d.update(func() { d.keeps, d.forwarding = false, nil }))
	d.site.must(d.Do(func() error { return errors.Join(d.kernel.StopForwarding(drain), d.kernel.Release(drain)) }))
}

func (d *director) kill() {
	_ = d.update(func() { d.keeps, d.forwarding = false, nil })
	d.kernel.Close()
}

func (d *director) awaitCount(want int, except ...detour.Ports) {
	d.site.Helper()
	lab.Eventually(d.site, fmt.Sprint(want, " connections on ", d.Name()), func() bool {
		var count int
		d.site.must(d.Do(func() (err error) { count, err = d.kernel.Count(drain, except...); return err }))
		return count == want
	})
}

func (d *director) reset(want int, except ...detour.Ports) {
	d.site.Helper()
	var count int
	d.site.must(d.Do(func() (err error) { count, err = d.kernel.Reset(d.site.vips, except...); return err }))
	if count != want {
		d.site.Errorf("%d connections were reset, want %d", count, want)
	}
}

func (d *director) hasCopy() bool {
	return strings.Contains(d.site.run(d.Host, "ip address show lo"), d.site.vip.String())
}

func (d *director) wantClean() {
	d.site.Helper()
	if tables := d.site.run(d.Host, "nft list tables"); strings.Contains(tables, "lvs-") || d.hasCopy() {
		d.site.Errorf("%s still has the VIP or a table: %s", d.Name(), tables)
	}
}

// move moves the VIP with a drain. Instead of hearing an announcement, everyone has to resolve their neighbors again.
func (s *site) move(from, to *director, except ...detour.Ports) {
	from.keep()
	to.forwardTo(from, except...)
	s.must(to.AddAddress(s.hostPrefix()))
	s.run(from.Host, "ip address del dev eth0 "+s.hostPrefix().String())

	from.keep()
	for _, h := range []*lab.Host{s.client, from.Host, to.Host} {
		s.run(h, "ip neighbor flush dev eth0")
	}
}

// open connects to the VIP, and checks which host responds.
func (s *site) open(from *lab.Host, port uint16, want string) net.Conn {
	s.Helper()
	return s.dial(from, net.Dialer{}, netip.AddrPortFrom(s.vip, port), want)
}

func (s *site) dial(from *lab.Host, dialer net.Dialer, to netip.AddrPort, want string) (conn net.Conn) {
	s.Helper()
	dialer.Timeout = patience
	s.must(from.Do(func() (err error) { conn, err = dialer.Dial("tcp", to.String()); return err }))
	s.Cleanup(func() { _ = conn.Close() })

	name := make([]byte, 1)
	_ = conn.SetDeadline(time.Now().Add(patience))
	if _, err := conn.Read(name); err != nil || string(name) != want {
		s.Fatalf("a new connection reached %q, want %q: %v", name, want, err)
	}
	return conn
}

func echo(conn net.Conn, size int) error {
	_ = conn.SetDeadline(time.Now().Add(patience))
	go func() { _, _ = conn.Write(bytes.Repeat([]byte("x"), size)) }() // the read shows a failure
	_, err := io.CopyN(io.Discard, conn, int64(size))
	return err
}

// wantWorking sends enough for segmentation offload to apply.
func (s *site) wantWorking(conns ...net.Conn) {
	s.Helper()
	for i, conn := range conns {
		if err := echo(conn, 1<<20); err != nil {
			s.Fatalf("connection %d: %v", i, err)
		}
	}
}

func (s *site) wantReset(conn net.Conn, afterBytes int) {
	s.Helper()
	_ = conn.SetDeadline(time.Now().Add(patience))
	_, err := conn.Write(make([]byte, afterBytes))
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	if !errors.Is(err, syscall.ECONNRESET) {
		s.Fatalf("got %v, want a reset", err)
	}
}

// behind returns a host on a second network, with a router.
func (s *site) behind(router *lab.Host, name string) *lab.Host {
	network := lab.Start(s)
	h := network.Host(s, name, s.prefix(1, 2).String())
	s.must(router.PlugInto(network, "eth1", s.prefix(1, 1)))
	s.must(router.SetSysctl(s.either("net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding"), "1"))
	s.must(h.AddDefaultRoute(s.prefix(1, 1).Addr()))
	return h
}
