package witness

import (
	"maps"
	"slices"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// datagram is a query. refuses is nil if any response shows that the port serves.
type datagram struct {
	payload []byte
	refuses func(response []byte) bool
}

// queryFor returns the datagram with which a tracker of an instance gets a response from a UDP port.
func queryFor(d spec.Desired, instance string, port uint16) (_ datagram, ok bool) {
	isPort := func(p *int) bool { return p != nil && *p == int(port) }

	tracked := d.VRRPInstances[instance].TrackScripts
	for _, name := range slices.Sorted(maps.Keys(tracked)) {
		switch script := d.CheckScripts[name]; {
		case tracked[name].Inverse:
		case script.DNS != nil && isPort(script.DNS.Port):
			return dnsQuery(script.DNS)
		case script.UDP != nil && isPort(script.UDP.Port) && len(script.UDP.Expected()) > 0:
			return datagram{payload: script.UDP.Payload()}, true
		}
	}
	return datagram{}, false
}

func dnsQuery(check *spec.DNSCheck) (_ datagram, ok bool) {
	query := datagram{payload: probe.DNSQuery(check)}

	// By default, Unbound serves the tracker on loopback and refuses everyone else.
	if dns.StringToRcode[check.ExpectedRcode] != dns.RcodeRefused {
		query.refuses = isDNSRefusal
	}
	return query, query.payload != nil
}

// isDNSRefusal reads only the header, because the witness captures no more than the beginning of a response.
func isDNSRefusal(response []byte) bool {
	const rcodeByte, rcodeMask = 3, 0x0f
	return len(response) > rcodeByte && response[rcodeByte]&rcodeMask == dns.RcodeRefused
}
