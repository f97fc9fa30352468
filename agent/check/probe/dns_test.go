package probe

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// nameServer serves queries for example.com over UDP and TCP on one port.
func nameServer(t *testing.T) string {
	t.Helper()
	zone := dns.NewServeMux()
	zone.HandleFunc("example.com.", func(w dns.ResponseWriter, question *dns.Msg) {
		response := new(dns.Msg).SetReply(question)
		for _, text := range map[string][]string{
			"www.example.com. A":      {"www.example.com. 60 IN CNAME web.example.com.", "web.example.com. 60 IN A 192.0.2.1", "web.example.com. 60 IN A 192.0.2.2"},
			"example.com. MX":         {"example.com. 60 IN MX 10 Mail.Example.com."},
			"example.com. TXT":        {`example.com. 60 IN TXT "v=spf1 -all"`},
			"example.com. AAAA":       {"example.com. 60 IN AAAA 2001:db8::1"},
			"large.example.com. A":    manyAddresses(100),
			"example.com. SOA":        {"example.com. 60 IN SOA ns.example.com. root.example.com. 1 2 3 4 5"},
			"nothing.example.com. A":  {},
			"late.example.com. A":     {"late.example.com. 60 IN A 192.0.2.3"},
			"refused.example.com. A":  nil,
			"missing.example.com. A":  nil,
			"servfail.example.com. A": nil,
		}[question.Question[0].Name+" "+dns.TypeToString[question.Question[0].Qtype]] {
			record, err := dns.NewRR(text)
			if err != nil {
				t.Error(err)
			}
			response.Answer = append(response.Answer, record)
		}
		switch label, _, _ := strings.Cut(question.Question[0].Name, "."); label {
		case "refused":
			response.Rcode = dns.RcodeRefused
		case "missing":
			response.Rcode = dns.RcodeNameError
		case "servfail":
			response.Rcode = dns.RcodeServerFailure
		case "late":
			other := response.Copy()
			other.Id, other.Rcode = response.Id+1, dns.RcodeServerFailure
			_ = w.WriteMsg(other) // the response to another query
			_ = w.WriteMsg(question)
		}
		if _, overUDP := w.RemoteAddr().(*net.UDPAddr); overUDP {
			response.Truncate(dns.MinMsgSize)
		}
		_ = w.WriteMsg(response) // a failure shows in the test's result
	})
	stream, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	datagrams, err := net.ListenPacket("udp", stream.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	for _, server := range []*dns.Server{{Listener: stream, Handler: zone}, {PacketConn: datagrams, Handler: zone}} {
		go func() { _ = server.ActivateAndServe() }()
	}
	t.Cleanup(func() { _, _ = stream.Close(), datagrams.Close() })
	return stream.Addr().String()
}

func manyAddresses(n int) (records []string) {
	for i := range n {
		records = append(records, fmt.Sprintf("large.example.com. 60 IN A 192.0.2.%d", i))
	}
	return records
}

// datagrams sends the given responses to each datagram, and returns the address.
func datagrams(t *testing.T, response func(question []byte) [][]byte) string {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		question := make([]byte, 64<<10)
		for {
			n, from, err := conn.ReadFrom(question)
			if err != nil {
				return
			}
			for _, datagram := range response(question[:n]) {
				_, _ = conn.WriteTo(datagram, from)
			}
		}
	}()
	return conn.LocalAddr().String()
}

// closedUDPPort returns an address where nothing listens.
func closedUDPPort(t *testing.T) string {
	t.Helper()
	return netip.AddrPortFrom(lab.Loopback(t), 53).String()
}

func TestDNS(t *testing.T) {
	t.Parallel()
	server := nameServer(t)
	query := func(name, kind string, change ...func(*spec.DNSCheck)) spec.DNSCheck {
		v := spec.DefaultDNSCheck()
		v.Name, v.Type = name, kind
		for _, c := range change {
			c(&v)
		}
		return v
	}
	expect := func(responses ...string) func(*spec.DNSCheck) {
		return func(v *spec.DNSCheck) { v.ExpectedAnswers = responses }
	}
	code := func(rcode string) func(*spec.DNSCheck) {
		return func(v *spec.DNSCheck) { v.ExpectedRcode = rcode }
	}
	overTCP := func(v *spec.DNSCheck) { v.Protocol = spec.TCP }
	for name, tt := range map[string]struct {
		check spec.DNSCheck
		want  string
	}{
		"a name":                         {query("www.example.com", "A"), "passed"},
		"a name over TCP":                {query("www.example.com", "A", overTCP), "passed"},
		"a name with a dot":              {query("www.example.com.", "A"), "passed"},
		"the expected addresses":         {query("www.example.com", "A", expect("192.0.2.2", "192.0.2.1")), "passed"},
		"another address":                {query("www.example.com", "A", expect("192.0.2.1", "192.0.2.9")), "the response does not contain the expected 192.0.2.9"},
		"IPv6":                           {query("example.com", "AAAA", expect("2001:DB8:0::1")), "passed"},
		"a mail server":                  {query("example.com", "MX", expect("10 mail.example.com")), "passed"},
		"a mail server of another rank":  {query("example.com", "MX", expect("20 mail.example.com")), "the response does not contain the expected 20 mail.example.com"},
		"text":                           {query("example.com", "TXT", expect(`"v=spf1 -all"`)), "passed"},
		"nothing of the type":            {query("nothing.example.com", "A"), "passed"},
		"nothing of the type, of some":   {query("nothing.example.com", "A", expect("192.0.2.1")), "the response does not contain the expected 192.0.2.1"},
		"no such name":                   {query("missing.example.com", "A"), "response code NXDOMAIN, want NOERROR"},
		"no such name, as expected":      {query("missing.example.com", "A", code("NXDOMAIN")), "passed"},
		"refused":                        {query("refused.example.com", "A"), "response code REFUSED, want NOERROR"},
		"out of order":                   {query("servfail.example.com", "A"), "response code SERVFAIL, want NOERROR"},
		"too much for a datagram":        {query("large.example.com", "A", expect("192.0.2.99")), "the response does not fit in a datagram: query over tcp"},
		"too much, and nothing expected": {query("large.example.com", "A"), "passed"},
		"much over TCP":                  {query("large.example.com", "A", overTCP, expect("192.0.2.99")), "passed"},
		"after answers to others":        {query("late.example.com", "A", expect("192.0.2.3")), "passed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := probeServer(t, longTimeout, ServerCheck{Server: key(server), DNS: &tt.check})
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDNSFromServersThatMisbehave(t *testing.T) {
	t.Parallel()
	garbage := func([]byte) [][]byte { return [][]byte{[]byte("SSH-2.0-OpenSSH_9.2p1\r\n")} }
	echo := func(question []byte) [][]byte { return [][]byte{question} }
	short := func([]byte) [][]byte { return [][]byte{{1, 2, 3}} }
	silent := func([]byte) [][]byte { return nil }
	for name, tt := range map[string]struct {
		protocol     spec.Protocol
		address      string
		shortTimeout bool
		want         string
	}{
		"refuses datagrams":            {spec.UDP, closedUDPPort(t), false, "connection refused"},
		"refuses connections":          {spec.TCP, probetest.ClosedPort(t), false, "connection refused"},
		"does not answer":              {spec.UDP, datagrams(t, silent), true, "no response within 100ms"},
		"does not accept":              {spec.TCP, probetest.Blackhole(t), true, "no response within 100ms"},
		"sends garbage":                {spec.UDP, datagrams(t, garbage), false, "the response is not DNS: bad rdata"},
		"sends three bytes":            {spec.UDP, datagrams(t, short), false, "the response is not DNS: short read"},
		"sends the question back":      {spec.UDP, datagrams(t, echo), true, "no response within 100ms"},
		"closes at once":               {spec.TCP, serve(t, hangUp), false, "the connection was closed without a response"},
		"closes in the answer":         {spec.TCP, serve(t, func(c net.Conn) { _, _ = c.Read(make([]byte, 512)); _, _ = c.Write([]byte{0, 100, 1}) }), false, "the connection was closed in the middle of the response"},
		"sends another protocol":       {spec.TCP, serve(t, greets("SSH-2.0-OpenSSH_9.2p1\r\n")), true, "no response within 100ms"},
		"sends megabytes of its own":   {spec.TCP, serve(t, endlessly(strings.Repeat("\x00\x01a", 1000))), false, "the response is not DNS: short read"},
		"sends megabytes of questions": {spec.TCP, serve(t, endlessly("\x00\x0c"+strings.Repeat("\x00", 12))), true, "no response within 100ms"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check, timeout := spec.DefaultDNSCheck(), longTimeout
			check.Name, check.Protocol = "www.example.com", tt.protocol
			if tt.shortTimeout {
				timeout = shortTimeout
			}
			got := probeServer(t, timeout, ServerCheck{Server: key(tt.address), DNS: &check})
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDNSUsesTheAddressAndPortOfTheCheck(t *testing.T) {
	t.Parallel()
	remote := netip.MustParseAddrPort(nameServer(t))
	port := int(remote.Port())
	check := spec.DefaultDNSCheck()
	check.Name, check.Address, check.Port = "www.example.com", remote.Addr(), &port
	if reason := probeServer(
		t,
		longTimeout,
		ServerCheck{Server: key("[2001:db8::1]:0"), DNS: &check},
	); reason != "passed" {
		t.Error(reason)
	}
}
