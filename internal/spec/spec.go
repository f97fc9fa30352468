// Package spec defines the API types that the Terraform provider and the agent share: the desired state, its
// validation, and the responses of a director.
//
// It is pure: it uses no clock, socket or file, and imports only pemfile from this module. It validates everything that
// depends only on the values, once for both sides. The agent validates what depends on the host, such as whether an
// interface exists or a script is allowed.
package spec

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
)

// ServerKey identifies a real server: its virtual server's name, its own address and port.
type ServerKey struct {
	VirtualServer string
	Address       netip.AddrPort
}

// String returns the key as an import id: web/192.0.2.21:80, web/[2001:db8::1]:80.
func (k ServerKey) String() string { return k.VirtualServer + "/" + k.Address.String() }

// Compare orders keys by virtual server, and then by address.
func (k ServerKey) Compare(o ServerKey) int {
	return cmp.Or(cmp.Compare(k.VirtualServer, o.VirtualServer), k.Address.Compare(o.Address))
}

// ParseServerAddress reads the address:port of a real server as it appears in a URL or an import id. Only the canonical form
// is accepted, so that one server has one name.
func ParseServerAddress(s string) (netip.AddrPort, error) {
	address, err := netip.ParseAddrPort(s)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("%q is not address:port: write 192.0.2.21:80 or [2001:db8::1]:80", s)
	}
	if address.Addr().Zone() != "" || address.Addr().Is4In6() {
		return netip.AddrPort{}, fmt.Errorf("%q: a real server cannot have a zone or an IPv4-mapped address", s)
	}
	if canonical := address.String(); canonical != s {
		return netip.AddrPort{}, fmt.Errorf("%q is not in canonical form: write %s", s, canonical)
	}
	return address, nil
}

// ParseServerKey reads an import id of a real server: web/192.0.2.21:80.
func ParseServerKey(id string) (ServerKey, error) {
	service, server, found := strings.Cut(id, "/")
	if !found {
		return ServerKey{}, fmt.Errorf("%q does not name a real server: write VIRTUAL_SERVER/ADDRESS:PORT, for example web/192.0.2.21:80", id)
	}
	if errs := ValidateName(service); errs != nil {
		return ServerKey{}, errs
	}
	address, err := ParseServerAddress(server)
	if err != nil {
		return ServerKey{}, err
	}
	return ServerKey{VirtualServer: service, Address: address}, nil
}

// serverKeyOrZero parses a key for a lookup. An invalid key yields the zero ServerKey, which matches no server.
func serverKeyOrZero(id string) ServerKey {
	key, _ := ParseServerKey(id)
	return key
}

// unicast reports why an address cannot belong to a single host, or "".
func unicast(a netip.Addr) string {
	switch {
	case !a.IsValid():
		return "an address is required"
	case a.Zone() != "":
		return fmt.Sprintf("%s has a zone: remove %%%s", a, a.Zone())
	case a.Is4In6():
		return fmt.Sprintf("%s is an IPv4-mapped address: write %s", a, a.Unmap())
	case a.IsUnspecified(), a.IsMulticast(), a == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
		return fmt.Sprintf("%s is not a host address: use a unicast address", a)
	}
	return ""
}
