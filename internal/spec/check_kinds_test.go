package spec

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestHealthCheck_ValidatesEachKind(t *testing.T) {
	t.Parallel()
	zero := 0
	ask := func(change func(*DNSCheck)) *HealthCheck {
		v := DefaultDNSCheck()
		v.Name = "www.example.com"
		change(&v)
		return &HealthCheck{Probes: Probes{DNS: &v}}
	}
	mail := func(change func(*SMTPCheck)) *HealthCheck {
		v := DefaultSMTPCheck()
		change(&v)
		return &HealthCheck{Probes: Probes{SMTP: &v}}
	}
	answers := func(kind string, data ...string) *HealthCheck {
		return ask(func(v *DNSCheck) { v.Type, v.ExpectedAnswers = kind, data })
	}
	tls := DefaultTLSCheck()
	old := TLSCheck{MinimumVersion: "1.1"}
	const unknownTLS = `"1.1" is not supported: use one of 1.2, 1.3`
	for name, tt := range map[string]struct {
		check *HealthCheck
		want  FieldErrors
	}{
		"dns":                       {ask(func(*DNSCheck) {}), nil},
		"dns of the root":           {ask(func(v *DNSCheck) { v.Name = "." }), nil},
		"dns with an underscore":    {ask(func(v *DNSCheck) { v.Name, v.Type = "_dmarc.example.com", "TXT" }), nil},
		"dns over SCTP":             {ask(func(v *DNSCheck) { v.Protocol = SCTP }), one("/dns/protocol", `"sctp" is not supported: use one of udp, tcp`)},
		"dns of no port":            {ask(func(v *DNSCheck) { v.Port = &zero }), one("/dns/port", "0 is out of range: use 1 to 65535")},
		"dns of nobody":             {ask(func(v *DNSCheck) { v.Address = netip.IPv4Unspecified() }), one("/dns/address", "0.0.0.0 is not a host address: use a unicast address")},
		"dns without a name":        {ask(func(v *DNSCheck) { v.Name = "" }), one("/dns/name", "a name to query is required, such as www.example.com")},
		"dns with a space":          {ask(func(v *DNSCheck) { v.Name = "a b" }), one("/dns/name", `"a b" is not a domain name: write www.example.com, in ASCII, with at most 63 characters per label`)},
		"dns with an empty label":   {ask(func(v *DNSCheck) { v.Name = "a..b" }), one("/dns/name", `"a..b" is not a domain name: write www.example.com, in ASCII, with at most 63 characters per label`)},
		"dns with an umlaut":        {ask(func(v *DNSCheck) { v.Name = "bücher.example" }), one("/dns/name", `"bücher.example" is not a domain name: write www.example.com, in ASCII, with at most 63 characters per label`)},
		"dns of a code":             {ask(func(v *DNSCheck) { v.ExpectedRcode = "NXDOMAIN" }), nil},
		"dns of an unknown code":    {ask(func(v *DNSCheck) { v.ExpectedRcode = "3" }), one("/dns/expected_rcode", `"3" is not supported: use one of NOERROR, FORMERR, SERVFAIL, NXDOMAIN, NOTIMP, REFUSED`)},
		"dns of records for a code": {ask(func(v *DNSCheck) { v.ExpectedRcode, v.ExpectedAnswers = "NXDOMAIN", []string{"192.0.2.1"} }), one("/dns/expected_answers", "a response with the code NXDOMAIN has no records: remove the expected records, or expect NOERROR")},
		"dns of many records":       {answers("A", strings.Split(strings.Repeat("192.0.2.1 ", 33), " ")[:33]...), one("/dns/expected_answers", "33 records are expected: use at most 32")},
		"dns of addresses":          {answers("A", "192.0.2.1", "192.0.2.2"), nil},
		"dns of IPv6 for IPv4":      {answers("A", "192.0.2.1", "2001:db8::1"), one("/dns/expected_answers/1", `"2001:db8::1" is not valid data for a record of type A: write it as in a zone file`)},
		"dns of services":           {answers("SRV", "0 5 5060 sip.example.com"), nil},
		"dns of text":               {answers("TXT", `"v=spf1 -all"`), nil},
		"dns of nothing":            {answers("A", " "), one("/dns/expected_answers/0", "the text is empty: specify the record data, as in a zone file")},
		"dns of two lines":          {answers("A", "192.0.2.1\n$INCLUDE /etc/shadow"), one("/dns/expected_answers/0", `"192.0.2.1\n$INCLUDE /etc/shadow" is not valid data for a record of type A: write it as in a zone file`)},
		"grpc":                      {&HealthCheck{Probes: Probes{GRPC: &GRPCCheck{Service: "shop.v1.Cart", TLS: &tls}}}, nil},
		"grpc of a long service":    {&HealthCheck{Probes: Probes{GRPC: &GRPCCheck{Service: strings.Repeat("a", 4097)}}}, one("/grpc/service", "the text has 4097 bytes: use at most 4096")},
		"grpc of bytes":             {&HealthCheck{Probes: Probes{GRPC: &GRPCCheck{Service: "\xff"}}}, one("/grpc/service", `"\xff" is not valid UTF-8, which service names must be`)},
		"grpc over an old TLS":      {&HealthCheck{Probes: Probes{GRPC: &GRPCCheck{TLS: &old}}}, one("/grpc/tls/minimum_version", unknownTLS)},
		"smtp":                      {mail(func(v *SMTPCheck) { v.STARTTLS = &tls }), nil},
		"smtp as an address":        {mail(func(v *SMTPCheck) { v.Hello = "[192.0.2.11]" }), nil},
		"smtp as another command":   {mail(func(v *SMTPCheck) { v.Hello = "a\r\nMAIL FROM:<>" }), one("/smtp/hello", `"a\r\nMAIL FROM:<>" is not a valid EHLO name: write d1.example.com, or an address as [192.0.2.11]`)},
		"smtp as nobody":            {mail(func(v *SMTPCheck) { v.Hello = "" }), one("/smtp/hello", `"" is not a valid EHLO name: write d1.example.com, or an address as [192.0.2.11]`)},
		"smtp with TLS twice":       {mail(func(v *SMTPCheck) { v.STARTTLS, v.TLS = &tls, &tls }), one("/smtp/starttls", "TLS starts either with the connection or after EHLO: remove starttls or tls")},
		"smtp over an old TLS":      {mail(func(v *SMTPCheck) { v.TLS = &old }), one("/smtp/tls/minimum_version", unknownTLS)},
		"smtp with an old STARTTLS": {mail(func(v *SMTPCheck) { v.STARTTLS = &old }), one("/smtp/starttls/minimum_version", unknownTLS)},
		"udp":                       {&HealthCheck{Probes: Probes{UDP: &UDPCheck{}}}, nil},
		"udp of bytes":              {&HealthCheck{Probes: Probes{UDP: &UDPCheck{SendHex: "00FF", ExpectHex: strings.Repeat("0a", 1024)}}}, nil},
		"udp of half a byte":        {&HealthCheck{Probes: Probes{UDP: &UDPCheck{SendHex: "0"}}}, one("/udp/send_hex", `the text is not hexadecimal with two digits per byte: write 0aff`)},
		"udp of too many bytes":     {&HealthCheck{Probes: Probes{UDP: &UDPCheck{ExpectHex: strings.Repeat("0a", 1025)}}}, one("/udp/expect_hex", "it has 1025 bytes: use at most 1024")},
		"udp of text and bytes":     {&HealthCheck{Probes: Probes{UDP: &UDPCheck{Send: "a", SendHex: "61"}}}, one("/udp/send_hex", "a datagram is either text or hexadecimal: remove send or send_hex")},
		"udp to be text and bytes":  {&HealthCheck{Probes: Probes{UDP: &UDPCheck{Expect: "a", ExpectHex: "61"}}}, one("/udp/expect_hex", "a datagram is either text or hexadecimal: remove expect or expect_hex")},
		"ping":                      {&HealthCheck{Probes: Probes{Ping: &PingCheck{Address: netip.MustParseAddr("2001:db8::1")}}}, nil},
		"from an address":           {&HealthCheck{Probes: Probes{TCP: &TCPCheck{}}, Source: "2001:db8::11", FirewallMark: 1<<32 - 1}, nil},
		"from an interface":         {&HealthCheck{Probes: Probes{TCP: &TCPCheck{}}, Source: "bond0.100"}, nil},
		"from a range":              {&HealthCheck{Probes: Probes{TCP: &TCPCheck{}}, Source: "192.0.2.0/24"}, one("/source", `"192.0.2.0/24" is neither an address nor the name of a network interface: write 192.0.2.11 or eth1`)},
		"from everywhere":           {&HealthCheck{Probes: Probes{TCP: &TCPCheck{}}, Source: "0.0.0.0"}, one("/source", "0.0.0.0 is not a host address: use a unicast address")},
		"from IPv4 to IPv6":         {&HealthCheck{Probes: Probes{Ping: &PingCheck{Address: netip.MustParseAddr("2001:db8::1")}}, Source: "192.0.2.11"}, one("/source", "from source 192.0.2.11, the health check ping cannot reach 2001:db8::1, which is IPv6: use a source of that family, or an interface")},
		"with a mark beyond":        {&HealthCheck{Probes: Probes{TCP: &TCPCheck{}}, FirewallMark: 1 << 32}, one("/firewall_mark", "4294967296 is out of range: use 1 to 4294967295, or omit it")},
		"of a script from a source": {&HealthCheck{Script: &ScriptCheck{Name: "db"}, Source: "eth0", FirewallMark: 5}, FieldErrors{{"/source", "a script opens its own connections: omit it, or add another kind of check"}, {"/firewall_mark", "a script opens its own connections: omit it, or add another kind of check"}}},
		"ping of many":              {&HealthCheck{Probes: Probes{Ping: &PingCheck{Address: netip.MustParseAddr("ff02::1")}}}, one("/ping/address", "ff02::1 is not a host address: use a unicast address")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			good := DefaultHealthCheck()
			tt.check.Interval, tt.check.Timeout, tt.check.Rise, tt.check.Fall = good.Interval, good.Timeout, good.Rise, good.Fall
			if diff := cmp.Diff(tt.want, tt.check.Validate()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestHealthCheck_RejectsTargetsThatItCannotReach(t *testing.T) {
	t.Parallel()
	port := 8080
	service := DefaultVirtualServer()
	service.FirewallMark, service.Family, service.ForwardingMethod = 5, IPv4, DirectRouting
	server := netip.MustParseAddrPort("192.0.2.21:0")
	for name, tt := range map[string]struct {
		check HealthCheck
		want  FieldErrors
	}{
		"a port":    {HealthCheck{Probes: Probes{TCP: &TCPCheck{Port: &port}}}, nil},
		"a source":  {HealthCheck{Probes: Probes{Ping: &PingCheck{}}, Source: "192.0.2.11"}, nil},
		"another":   {HealthCheck{Probes: Probes{Ping: &PingCheck{}}, Source: "2001:db8::11"}, one("/health_check/source", "from source 2001:db8::11, the health check ping cannot reach 192.0.2.21, which is IPv4: use a source of that family, or an interface")},
		"none":      {HealthCheck{Probes: Probes{SMTP: &SMTPCheck{}}}, one("/port", "the health check smtp uses the server's port, which is 0: set a port on the check, or use nat and a port")},
		"no use":    {HealthCheck{Probes: Probes{Ping: &PingCheck{}}}, nil},
		"one knows": {HealthCheck{Probes: Probes{TCP: &TCPCheck{Port: &port}, UDP: &UDPCheck{}}}, one("/port", "the health check udp uses the server's port, which is 0: set a port on the check, or use nat and a port")},
	} {
		service.HealthCheck = &tt.check
		if diff := cmp.Diff(tt.want, service.Admit(server, DefaultRealServer())); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestHealthCheck_RejectsProtocolsThatTheServiceCannotSpeak(t *testing.T) {
	t.Parallel()
	port := 25
	for name, tt := range map[string]struct {
		protocol Protocol
		check    HealthCheck
		want     string // "" is nothing
	}{
		"smtp over TCP":           {TCP, HealthCheck{Probes: Probes{SMTP: &SMTPCheck{}}}, ""},
		"smtp over UDP":           {UDP, HealthCheck{Probes: Probes{SMTP: &SMTPCheck{}}}, "the health check smtp uses tcp, and the service's port is udp: set a separate port on the check, or use another kind"},
		"smtp at a port":          {UDP, HealthCheck{Probes: Probes{SMTP: &SMTPCheck{Port: &port}}}, ""},
		"grpc over SCTP":          {SCTP, HealthCheck{Probes: Probes{GRPC: &GRPCCheck{}}}, "the health check grpc uses tcp, and the service's port is sctp: set a separate port on the check, or use another kind"},
		"udp over TCP":            {TCP, HealthCheck{Probes: Probes{UDP: &UDPCheck{}}}, "the health check udp uses udp, and the service's port is tcp: set a separate port on the check, or use another kind"},
		"udp over UDP":            {UDP, HealthCheck{Probes: Probes{UDP: &UDPCheck{}}}, ""},
		"what name servers speak": {UDP, HealthCheck{Probes: Probes{DNS: &DNSCheck{Protocol: TCP}, TCP: &TCPCheck{}}}, ""},
		"HTTP/3":                  {UDP, HealthCheck{Probes: Probes{HTTP: &HTTPCheck{}}}, ""},
		"ping":                    {SCTP, HealthCheck{Probes: Probes{Ping: &PingCheck{}}}, ""},
	} {
		service := goodService()
		service.Protocol, service.OnFailure = tt.protocol, ""
		var ofService, ofServer FieldErrors
		if tt.want != "" {
			ofService, ofServer = one("/protocol", tt.want), one("/health_check", tt.want)
		}
		server := RealServer{Weight: 1, HealthCheck: &tt.check}
		if diff := cmp.Diff(ofServer, service.Admit(netip.MustParseAddrPort("192.0.2.21:80"), server)); diff != "" {
			t.Errorf("%s of a server (-want +got):\n%s", name, diff)
		}
		var got FieldErrors
		service.validateProtocol(&got, "/protocol", &tt.check)
		if diff := cmp.Diff(ofService, got); diff != "" {
			t.Errorf("%s of a service (-want +got):\n%s", name, diff)
		}
		service.FirewallMark = 5
		got = nil
		if service.validateProtocol(&got, "/protocol", &tt.check); got != nil {
			t.Errorf("%s of a firewall mark: %v", name, got)
		}
	}
}
