// Package spectest builds desired states for table tests. They have one virtual server, "web", and number their VIPs and
// real servers. Options are members of the API's JSON objects, in which "@1" is real server 1. Invalid input panics.
package spectest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIP returns 192.0.2.n.
func VIP(n byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, n}) }

// Address returns 10.0.0.n:80.
func Address(n byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, n}), 80)
}

// Key returns the key of real server n.
func Key(n byte) string { return "web/" + Address(n).String() }

var serverNumber = regexp.MustCompile(`"@(\d+)"`)

// Decode decodes an object from its members. Later ones replace earlier ones.
func Decode[T any](options ...string) (v T) {
	members := map[string]json.RawMessage{}
	for _, option := range options {
		must(json.Unmarshal([]byte("{"+serverNumber.ReplaceAllString(option, `"10.0.0.$1:80"`)+"}"), &members))
	}
	data, err := json.Marshal(members)
	must(err)
	must(spec.Decode(data, &v))
	return v
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// Service returns a virtual server on port 80 of VIP 100, with direct routing.
func Service(options ...string) spec.VirtualServer {
	const defaults = `"address":"192.0.2.100","port":80,"forwarding_method":"dr","health_check":{"http":{}}`
	return Decode[spec.VirtualServer](append([]string{defaults}, options...)...)
}

// Web puts the virtual server.
func Web(options ...string) spec.Change {
	return spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: Service(options...)}
}

// Server puts a real server.
func Server(n byte, options ...string) spec.Change {
	return spec.Change{Kind: spec.KindRealServer, Key: Key(n), Value: Decode[spec.RealServer](options...)}
}

// Weight puts a real server with a weight.
func Weight(n byte, weight int) spec.Change { return Server(n, `"weight":`+strconv.Itoa(weight)) }

// Delete deletes a real server.
func Delete(n byte) spec.Change { return spec.Change{Kind: spec.KindRealServer, Key: Key(n)} }

// Drain puts a real server into maintenance.
func Drain(n byte) spec.Change {
	return spec.Change{Kind: spec.KindDrain, Key: Key(n), Value: spec.Drain{}}
}

// Grouped marks the real servers as a group.
func Grouped() spec.Change {
	return spec.Change{Kind: spec.KindRealServerGroup, Key: "web", Value: spec.Owned{}}
}

// Instance puts a VRRP instance on eth0, whose ID is the number of its VIP.
func Instance(name string, vip byte, options ...string) spec.Change {
	defaults := fmt.Sprintf(`"interface":"eth0","virtual_router_id":%d,"virtual_addresses":["%s/24"]`, vip, VIP(vip))
	return spec.Change{Kind: spec.KindVRRPInstance, Key: name, Value: Decode[spec.VRRPInstance](append([]string{defaults}, options...)...)}
}

// Anycast puts an anycast address.
func Anycast(name string, vip byte, options ...string) spec.Change {
	defaults := fmt.Sprintf(`"addresses":["%s"]`, VIP(vip))
	return spec.Change{Kind: spec.KindAnycastAddress, Key: name, Value: Decode[spec.AnycastAddress](append([]string{defaults}, options...)...)}
}

// Stage keeps the virtual server running as it is in a state.
func Stage(running spec.Desired) spec.Change {
	service := running.VirtualServers["web"]
	return spec.Change{Kind: spec.KindStage, Key: "web", Value: spec.Stage{
		Service: service, Servers: running.RealServers["web"], VIP: running.SourceOf(service.Address), Since: time.Now(),
	}}
}

// Owned sets the ownership of an object.
func Owned(kind spec.Kind, key string, is spec.Ownership) spec.Change {
	return spec.Change{Kind: spec.KindOwnership, Key: spec.OwnershipKey(kind, key), Value: is}
}

// With returns a state after some changes.
func With(d spec.Desired, changes ...spec.Change) spec.Desired {
	d, err := d.With(changes...)
	must(err)
	return d
}

// State applies changes to the virtual server with real servers 1 and 2, whose VIP is in the VRRP instance "vi".
func State(changes ...spec.Change) spec.Desired {
	return With(With(spec.Desired{}, Instance("vi", 100), Web(), Server(1), Server(2)), changes...)
}

// Weighted lists the real servers that have weight, such as "1 2*5" for weights 1 and 5.
func Weighted(d spec.Desired) string {
	var list []string
	for _, key := range d.ServersOf("web") {
		switch n, weight := key.Address.Addr().As4()[3], d.RealServers["web"][key.Address].Weight; {
		case weight == 1:
			list = append(list, fmt.Sprint(n))
		case weight > 1:
			list = append(list, fmt.Sprintf("%d*%d", n, weight))
		}
	}
	return strings.Join(list, " ")
}

// Flags lists the names that are set, sorted.
func Flags(set map[string]bool) string {
	return strings.Join(slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(name string) bool { return !set[name] }), " ")
}
