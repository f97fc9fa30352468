package witness

import (
	"maps"
	"slices"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// queryFor returns the datagram with which a tracker of an instance gets a response from a UDP port.
func queryFor(d spec.Desired, instance string, port uint16) (_ []byte, ok bool) {
	isPort := func(p *int) bool { return p != nil && *p == int(port) }

	tracked := d.VRRPInstances[instance].TrackScripts
	for _, name := range slices.Sorted(maps.Keys(tracked)) {
		switch script := d.CheckScripts[name]; {
		case tracked[name].Inverse:
		case script.DNS != nil && isPort(script.DNS.Port):
			query, err := new(dns.Msg).SetQuestion(dns.Fqdn(script.DNS.Name), dns.StringToType[script.DNS.Type]).Pack()
			return query, err == nil
		case script.UDP != nil && isPort(script.UDP.Port) && len(script.UDP.Expected()) > 0:
			return script.UDP.Payload(), true
		}
	}
	return nil, false
}
