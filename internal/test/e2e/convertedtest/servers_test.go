package convertedtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// serve starts a real server on the host that has its address.
func (w *side) serve(t *testing.T, at netip.AddrPort) {
	t.Helper()
	host := w.servers
	for _, d := range w.directors {
		if found, err := d.host.Has(at.Addr()); err == nil && found {
			host = d.host
		}
	}
	if found, err := host.Has(at.Addr()); err != nil || !found {
		if err := host.AddAddress(netip.PrefixFrom(at.Addr(), at.Addr().BitLen())); err != nil {
			t.Fatal(err)
		}
	}
	serve := serveWeb
	if special, is := w.sample.kinds()[at.Port()]; is {
		serve = special
	}
	stop, err := serve(t, host, at)
	if err != nil {
		t.Fatal(err)
	}
	w.dies[at] = stop
	t.Cleanup(stop)
}

// server serves on an address of a host until it is stopped.
type server func(t *testing.T, h *lab.Host, at netip.AddrPort) (stop func(), err error)

// kinds returns the servers for ports that do not use HTTP.
func (s *sample) kinds() map[uint16]server {
	if s.name != "checks" {
		return nil
	}
	return map[uint16]server{25: serveMail, 53: serveNames, 443: serveTLS, 514: serveLog, 8000: servePing}
}

func serveWeb(t *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	web, err := traffic.ListenWeb(t.Context(), h, at)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = web.Run(ctx)
	}()
	return func() {
		cancel()
		<-ended
	}, nil
}

func serveTLS(t *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	listener, err := h.Listen(t.Context(), "tcp", at.String())
	if err != nil {
		return nil, err
	}
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "ready\n") // an error means that the client has disconnected
	}))
	_ = web.Listener.Close()
	web.Listener = listener
	web.StartTLS()
	return web.Close, nil
}

// serveMail is an SMTP server that accepts every command.
func serveMail(t *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	listener, err := h.Listen(t.Context(), "tcp", at.String())
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = client.Close() }()
				_, _ = fmt.Fprint(client, "220 mail.example.com\r\n")
				for lines := bufio.NewScanner(client); lines.Scan(); {
					if strings.HasPrefix(strings.ToUpper(lines.Text()), "QUIT") {
						_, _ = fmt.Fprint(client, "221 bye\r\n")
						return
					}
					_, _ = fmt.Fprint(client, "250 mail.example.com\r\n")
				}
			}()
		}
	}()
	return func() { _ = listener.Close() }, nil
}

func listenPacket(t *testing.T, h *lab.Host, at netip.AddrPort) (socket net.PacketConn, err error) {
	err = h.Do(func() (err error) {
		socket, err = (&net.ListenConfig{}).ListenPacket(t.Context(), "udp", at.String())
		return err
	})
	return socket, err
}

func serveNames(t *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	socket, err := listenPacket(t, h, at)
	if err != nil {
		return nil, err
	}
	started := make(chan struct{})
	names := &dns.Server{PacketConn: socket, NotifyStartedFunc: func() { close(started) },
		Handler: dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
			answer := new(dns.Msg).SetReply(question)
			answer.Answer = []dns.RR{&dns.A{A: net.IPv4(192, 0, 2, 1), Hdr: dns.RR_Header{Name: question.Question[0].Name,
				Rrtype: dns.TypeA, Class: dns.ClassINET}}}
			_ = w.WriteMsg(answer)
		})}
	go func() { _ = names.ActivateAndServe() }()
	<-started
	return func() { _ = names.Shutdown() }, nil
}

// serveLog receives datagrams without responding.
func serveLog(t *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	socket, err := listenPacket(t, h, at)
	if err != nil {
		return nil, err
	}
	return func() { _ = socket.Close() }, nil
}

// servePing adds the address, so that the host replies to echo requests.
func servePing(_ *testing.T, h *lab.Host, at netip.AddrPort) (func(), error) {
	address := &netlink.Addr{IPNet: &net.IPNet{IP: at.Addr().AsSlice(), Mask: net.CIDRMask(at.Addr().BitLen(), at.Addr().BitLen())}}
	return func() {
		_ = h.Do(func() error {
			link, err := netlink.LinkByName("eth0")
			if err != nil {
				return err
			}
			return netlink.AddrDel(link, address) // it has gone already when it is called again
		})
	}, nil
}
