// Package spec defines the API types that the Terraform provider and the agent share: the desired state, its
// validation, and the responses of a director.
//
// It is pure: it uses no clock, socket or file, and imports only pemfile from this module. It validates everything that
// depends only on the values, once for both sides. The agent validates what depends on the host, such as whether an
// interface exists or a script is allowed.
//
// # Files
//
// Start with kinds.go, the table of all kinds of object, and desired.go, the state that contains them. An object's Validate
// method checks it by itself, and a Fit method of [Desired] checks it against the others.
//
// The objects:
//
//   - VRRP instance: vrrp_*.go, address_options.go, auth_hmac.go, extras.go (excluded addresses and routes), garp.go,
//     local_service.go, yield.go, vip_drain.go, virtual_link.go, virtual_rule.go
//   - Virtual server: virtual_server.go, clients.go, fail_open.go, failure.go, follow.go, persistence.go, ports.go,
//     quorum.go, service_key.go, slow_start.go, source_nat.go, tunnel.go
//   - Real server: real_server*.go, discovery*.go, servers.go, and its key in this file
//   - Health check and check script: *_check.go, check_script*.go, probes.go, digest.go, health.go, inconclusive.go,
//     status_range.go, vip_path.go
//   - Anycast: anycast_*.go, bgp_peer.go
//   - IPVS settings: ipvs_settings.go
//   - Hooks: hook.go, notification.go
//
// The state of a director:
//
//   - Kinds and their storage: kinds.go, kind_info.go, storage.go
//   - The desired state and changes to it: desired.go, change.go, fit.go, rename.go
//   - Records about objects: creation.go, drain.go, missed_change.go, ownership*.go, stage.go, unmanaged.go
//   - Terraform plans: plan_note*.go, planned_edit.go, vip_move.go
//
// What a director reports:
//
//   - Itself: status.go, snapshot.go, certificate.go, connections.go, facts.go, ipvs_table.go, token_info.go, traffic.go
//   - The cluster: cluster.go, serving.go, verdict.go, witness.go
//   - The past: event*.go, history.go, log.go
//   - Problems: errors.go, object_error.go, regression.go, warning*.go
//
// What all of them use:
//
//   - JSON: codec.go, explain.go (decoder errors), secret*.go, left_out.go (omitted secrets), sensitive*.go
//   - Values and text: duration.go, family.go, lists.go, name.go, one_line.go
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
