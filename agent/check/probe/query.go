package probe

import (
	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// QueryOf returns the datagram with which a health check gets a response from a UDP port of its server, or nil if it has none.
func QueryOf(check *spec.HealthCheck, port uint16) []byte {
	isPort := func(p *int) bool { return p == nil || *p == int(port) }

	switch c := check; {
	case c.DNS != nil && c.DNS.Protocol == spec.UDP && !c.DNS.Address.IsValid() && isPort(c.DNS.Port):
		return DNSQuery(c.DNS)
	case c.UDP != nil && len(c.UDP.Expected()) > 0 && !c.UDP.Address.IsValid() && isPort(c.UDP.Port):
		return append([]byte{}, c.UDP.Payload()...) // an empty one is a query too
	}
	return nil
}

// DNSQuery returns the datagram of a dns check, or nil if its name cannot be encoded.
func DNSQuery(check *spec.DNSCheck) []byte {
	payload, _ := dnsQuestion(check).Pack()
	return payload
}

func dnsQuestion(check *spec.DNSCheck) *dns.Msg {
	return new(dns.Msg).SetQuestion(dns.Fqdn(check.Name), dns.StringToType[check.Type])
}
