package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

// Limits of discovery.
const (
	// MaxDiscovered is the number of servers in one DNS response or file.
	MaxDiscovered = 2000
	// MaxDiscoveryFile is the size of a file in bytes.
	MaxDiscoveryFile = 1 << 20

	maxDiscoveryNetworks = 100
	maxResolvers         = 3
)

// Discovery is the rule by which each director finds the servers of a group. The director stores them as ordinary real servers.
type Discovery struct {
	DNS         *DNSDiscovery  `json:"dns,omitzero" required:"false" doc:"DNS records that list the servers"`
	File        string         `json:"file,omitzero" required:"false" doc:"instead of dns: a JSON file in the file_sd format of Prometheus, listed in tracked_files in agent.hcl"`
	Networks    []netip.Prefix `json:"networks" doc:"servers outside these networks are rejected"`
	Weight      int            `json:"weight" minimum:"1" maximum:"65535" required:"false" default:"100" doc:"weight of each server; with SRV records, of the heaviest one"`
	Interval    Duration       `json:"interval" required:"false" doc:"default 5s; time between lookups; 1s to 1h"`
	RemoveAfter Duration       `json:"remove_after" required:"false" doc:"default 30s; how long successful lookups must omit a server before it drains; 1s to 24h"`
}

// DNSDiscovery is the query of a Discovery.
type DNSDiscovery struct {
	Name      string   `json:"name" doc:"fully qualified domain name"`
	Type      string   `json:"type" enum:"A,AAAA,SRV" required:"false" default:"A" doc:"record type"`
	Port      int      `json:"port,omitzero" minimum:"0" maximum:"65535" required:"false" doc:"port of the servers, for A and AAAA records"`
	Resolvers []string `json:"resolvers,omitempty" required:"false" doc:"DNS servers to try in order, as address or address:port; defaults to those in /etc/resolv.conf"`
}

// DefaultDiscovery returns a rule with all defaults. The weight leaves slow start a range to ramp over.
func DefaultDiscovery() Discovery {
	return Discovery{Weight: 100, Interval: Duration(5 * time.Second), RemoveAfter: Duration(30 * time.Second)}
}

// DefaultDNSDiscovery returns a query with all defaults.
func DefaultDNSDiscovery() DNSDiscovery { return DNSDiscovery{Type: "A"} }

// UnmarshalJSONFrom fills in the defaults.
func (v *Discovery) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain Discovery
	*v = DefaultDiscovery()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// UnmarshalJSONFrom fills in the defaults.
func (v *DNSDiscovery) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain DNSDiscovery
	*v = DefaultDNSDiscovery()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// Validate reports the invalid fields.
func (v *Discovery) Validate() (errs FieldErrors) {
	switch {
	case (v.DNS == nil) == (v.File == ""):
		errs.add("", "set exactly one of dns and file")
	case v.DNS != nil:
		errs = v.DNS.validate().Under("/dns")
	default:
		if err := ValidateTrackedFile(v.File); err != nil {
			errs.add("/file", "%s", err)
		}
	}

	errs.within("/weight", v.Weight, 1, MaxWeight)
	if d := v.Interval.Std(); d < time.Second || d > time.Hour {
		errs.add("/interval", "%s is out of range: use 1s to 1h", d)
	}
	if d := v.RemoveAfter.Std(); d < time.Second || d > 24*time.Hour {
		errs.add("/remove_after", "%s is out of range: use 1s to 24h", d)
	}
	return append(errs, v.validateNetworks()...)
}

func (v *Discovery) validateNetworks() (errs FieldErrors) {
	if n := len(v.Networks); n == 0 || n > maxDiscoveryNetworks {
		errs.add("/networks", "list 1 to %d networks that contain the servers, such as 10.1.0.0/16", maxDiscoveryNetworks)
		return errs
	}

	for i, network := range v.Networks {
		switch at := fmt.Sprintf("/networks/%d", i); {
		case !network.IsValid() || network.Addr().Is4In6():
			errs.add(at, "this is not a network: write 10.1.0.0/16 or 2001:db8::/64")
		case network != network.Masked():
			errs.add(at, "%s has host bits set: write %s", network, network.Masked())
		}
	}
	if errs != nil || v.DNS == nil {
		return errs
	}

	lacksIPv4 := v.DNS.Type == "A" && !v.HasFamily(IPv4)
	lacksIPv6 := v.DNS.Type == "AAAA" && !v.HasFamily(IPv6)
	if lacksIPv4 || lacksIPv6 {
		errs.add("/networks", "no network can contain the address of an %s record: change the networks or dns.type", v.DNS.Type)
	}
	return errs
}

func (v *DNSDiscovery) validate() (errs FieldErrors) {
	if _, isName := dns.IsDomainName(v.Name); !isName || strings.ContainsFunc(v.Name, notInName) {
		errs.add("/name", "%q is not a domain name: write web.example.com, in ASCII, with at most 63 characters per label", OneLine(v.Name))
	}

	errs.oneOf("/type", v.Type, []string{"A", "AAAA", "SRV"})
	errs.within("/port", v.Port, 0, 65535)
	if v.Type == "SRV" && v.Port != 0 {
		errs.add("/port", "SRV records have their own ports: remove port")
	}

	if len(v.Resolvers) > maxResolvers {
		errs.add("/resolvers", "list at most %d resolvers", maxResolvers)
		return errs
	}
	for i, text := range v.Resolvers {
		if at := ResolverAddress(text); unicast(at.Addr()) != "" || at.Port() == 0 {
			errs.add(fmt.Sprintf("/resolvers/%d", i), "%q is not the address of a DNS server: "+
				"write 192.0.2.53, 127.0.0.1:8600 or [2001:db8::53]:53", OneLine(text))
		}
	}
	return errs
}

// ResolverAddress parses an address with an optional port. It returns the zero value for other text.
func ResolverAddress(text string) netip.AddrPort {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(address, 53)
	}
	address, _ := netip.ParseAddrPort(text)
	return address
}

// Source names the DNS records or the file.
func (v *Discovery) Source() string {
	if v.DNS == nil {
		return v.File
	}
	return "DNS " + v.DNS.Type + " " + v.DNS.Name
}

// SameSource reports whether two rules make the same lookup. Either may be nil, which matches nothing.
func (v *Discovery) SameSource(other *Discovery) bool {
	if v == nil || other == nil {
		return false
	}
	return v.File == other.File && Equal(v.DNS, other.DNS)
}

// Contains reports whether an address is in the rule's networks.
func (v *Discovery) Contains(address netip.Addr) bool {
	return slices.ContainsFunc(v.Networks, func(n netip.Prefix) bool { return n.Contains(address) })
}

// HasFamily reports whether the rule has a network of an address family.
func (v *Discovery) HasFamily(family Family) bool {
	return slices.ContainsFunc(v.Networks, func(n netip.Prefix) bool { return FamilyOf(n.Addr()) == family })
}

const fencedDiscovery = `discovery delays the removal of servers, which a fenced virtual server (on_failure = "remove" with ` +
	`drain_timeout = "0s") cannot allow: give it a drain_timeout, or list the servers in an earlier apply`

// admitDiscovery reports why a virtual server could not use any server that a rule finds. The rule may be nil.
func (v *VirtualServer) admitDiscovery(rule *Discovery) (errs FieldErrors) {
	if rule == nil {
		return nil
	}

	if v.Fences(RealServer{}) {
		errs.add("/discovery", "%s", fencedDiscovery)
	}
	if family := v.AddressFamily(); v.ForwardingMethod != Tunnel && v.Address.IsValid() && !rule.HasFamily(family) {
		errs.add("/discovery/networks", "no network is %s like the service: add one, or use the forwarding method tunnel", family)
	}

	if rule.DNS != nil && rule.DNS.Type != "SRV" {
		for _, e := range v.admit(netip.AddrPortFrom(v.Address, uint16(rule.DNS.Port)), RealServer{}) {
			if e.Pointer == "/port" {
				errs.add("/discovery/dns/port", "%s", e.Detail)
			}
		}
	}
	return errs
}

// AdmitDiscovered returns why a rule cannot add a server to a virtual server, or "".
func (d Desired) AdmitDiscovered(rule *Discovery, key ServerKey, server RealServer) string {
	if !rule.Contains(key.Address.Addr()) {
		return "it is outside discovery.networks"
	}
	if key.Address.Addr() == d.VirtualServers[key.VirtualServer].Address {
		return "it is the VIP"
	}
	if errs := append(server.Validate(key.Address), d.fitServer(key, server).Conflicts...); len(errs) > 0 {
		return errs[0].Detail
	}
	return ""
}
