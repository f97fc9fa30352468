package spec

import (
	"net/netip"
	"slices"
	"strconv"
)

// Limits of Clients.
const (
	MaxAllowedNetworks = 10_000
	MaxClientRate      = 1_000_000
	// MaxBurstSeconds bounds a burst by the time that it takes to refill, which is how long a client is remembered.
	MaxBurstSeconds = 600
)

// Clients restricts who can use a virtual server.
type Clients struct {
	Allow []netip.Prefix `json:"allow" minItems:"1" maxItems:"10000" doc:"networks whose packets are accepted, in the service's address family; they may overlap"`
	Rate  *ClientRate    `json:"rate,omitzero" required:"false" doc:"limits the new connections of each client address; default: no limit"`
}

// ClientRate is a token bucket for the new connections of one client address.
type ClientRate struct {
	PerSecond int `json:"per_second" minimum:"1" maximum:"1000000" doc:"sustained rate"`
	Burst     int `json:"burst,omitzero" required:"false" minimum:"0" maximum:"1000000" doc:"connections that an idle client can open without delay; default: per_second"`
}

// Allows reports whether an address is in a listed network. Without a restriction, all are allowed.
func (c *Clients) Allows(client netip.Addr) bool {
	return c == nil || slices.ContainsFunc(c.Allow, func(network netip.Prefix) bool { return network.Contains(client) })
}

// Networks returns the allowed networks, or nil without a restriction.
func (c *Clients) Networks() []netip.Prefix {
	if c == nil {
		return nil
	}
	return c.Allow
}

// RestrictedLike returns an earlier form of a service with the clients of a later one, so that neither a stage nor a rollback
// readmits a client. It keeps its own restriction if the later form has none for its address family.
func (v VirtualServer) RestrictedLike(later VirtualServer) VirtualServer {
	if later.Clients != nil && later.AddressFamily() == v.AddressFamily() {
		v.Clients = later.Clients
	}
	return v
}

func (v *VirtualServer) validateClients() (errs FieldErrors) {
	if v.Clients == nil {
		return nil
	}

	switch n := len(v.Clients.Allow); {
	case n == 0:
		errs.add("/allow", "an empty list would reject every client: list a network, or remove clients to accept all")
	case n > MaxAllowedNetworks:
		errs.add("/allow", "%d networks are too many: use at most %d, and merge adjacent ones", n, MaxAllowedNetworks)
	default:
		errs = v.validateAllowedNetworks()
	}

	if rate := v.Clients.Rate; rate != nil {
		errs.within("/rate/per_second", rate.PerSecond, 1, MaxClientRate)
		if rate.Burst != 0 && rate.PerSecond > 0 {
			errs.within("/rate/burst", rate.Burst, 1, min(MaxClientRate, MaxBurstSeconds*min(rate.PerSecond, MaxClientRate)))
		}
	}
	return errs
}

func (v *VirtualServer) validateAllowedNetworks() (errs FieldErrors) {
	family := v.Family
	seen := make(map[netip.Prefix]bool, len(v.Clients.Allow))
	if v.Address.IsValid() {
		family = FamilyOf(v.Address)
	}

	at := func(i int) string { return "/allow/" + strconv.Itoa(i) }
	for i, network := range v.Clients.Allow {
		switch address := network.Addr(); {
		case !network.IsValid():
			errs.add(at(i), "a network is required, such as 10.0.0.0/8")
		case address.Is4In6():
			errs.add(at(i), "%s is IPv4-mapped and matches no packet: use an IPv4 network on an IPv4 service", network)
		case family != "" && FamilyOf(address) != family:
			errs.add(at(i), "%s is not %s like the service: remove it", network, family)
		case network != network.Masked():
			errs.add(at(i), "%s has host bits: use %s for the network, or %s/%d for the host",
				network, network.Masked(), address, address.BitLen())
		case seen[network]:
			errs.add(at(i), "%s is listed twice: remove one", network)
		}
		seen[network] = true
	}
	return errs
}
