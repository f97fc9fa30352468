package conntable

import (
	"context"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// stateTemplate replaces the state of a persistence template.
const stateTemplate = "TEMPLATE"

// states has the kernel's names (tcp_state_name_table and sctp_state_name_table in net/netfilter/ipvs).
var states = []string{
	"ESTABLISHED", "SYN_SENT", "SYN_RECV", "FIN_WAIT", "TIME_WAIT", "CLOSE", "CLOSE_WAIT", "LAST_ACK", "LISTEN", "SYNACK", "NONE", "UDP",
	"INIT1", "INIT", "C-SENT", "C-REPLIED", "C-WAIT", "COOKIE", "C-ECHOED", "S-SENT", "S-RECEIVED", "S-ACK-SENT", "REJECTED", "CLOSED",
	stateTemplate,
}

// Query returns the entries that match, with the names of their services. It stops early when the context is done. An error
// is about the filter.
func Query(ctx context.Context, table iter.Seq[Entry], d spec.Desired, f spec.ConnectionFilter) (found spec.Connections, _ error) {
	isClient, err := matcher("client", f.Client)
	if err != nil {
		return found, err
	}
	isServer, err := matcher("real server", f.RealServer)
	if err != nil {
		return found, err
	}

	if _, exists := d.VirtualServers[f.VirtualServer]; f.VirtualServer != "" && !exists {
		return found, fmt.Errorf("virtual server %q does not exist on this director: lvs-agent status lists them", f.VirtualServer)
	}
	state := strings.ToUpper(f.State)
	if state != "" && !slices.Contains(states, state) {
		return found, fmt.Errorf("state %q is unknown: use one of %s", f.State, strings.Join(states, ", "))
	}

	services := indexServices(d)
	for e := range table {
		if ctx.Err() != nil {
			found.Truncated = true
			break
		}

		if e.IsTemplate() {
			e.State = stateTemplate
		}
		name := services.of(e)
		inState := state == "" || state == e.State
		ofService := f.VirtualServer == "" || name == f.VirtualServer
		if !isClient(e.Client) || !isServer(e.Server) || !inState || !ofService {
			continue
		}

		if len(found.Connections) == f.Limit {
			found.Truncated = true
			break
		}
		virtual, mark := destinationOf(e, d.VirtualServers[name])
		found.Connections = append(found.Connections, spec.Connection{
			Protocol:      strings.ToLower(e.Protocol),
			Client:        e.Client,
			Virtual:       virtual,
			FirewallMark:  mark,
			VirtualServer: name,
			RealServer:    e.Server,
			State:         e.State,
			Synced:        !e.Local,
			Expires:       spec.Duration(e.Expires),
		})
	}

	slices.SortFunc(found.Connections, func(a, b spec.Connection) int { return a.Client.Compare(b.Client) })
	return found, nil
}

// destinationOf keeps a mark from being shown as an address. The mark of additional ports is internal, and stands for the VIP.
func destinationOf(e Entry, v spec.VirtualServer) (virtual netip.AddrPort, mark uint32) {
	switch mark = e.mark(); {
	case mark == 0:
		return e.Virtual, 0
	case v.HasAdditionalPorts():
		return netip.AddrPortFrom(v.Address, 0), 0
	case e.Virtual.Addr().Is6():
		return netip.AddrPortFrom(netip.IPv6Unspecified(), 0), mark
	}
	return netip.AddrPortFrom(netip.IPv4Unspecified(), 0), mark
}

func matcher(what, text string) (func(netip.AddrPort) bool, error) {
	if text == "" {
		return func(netip.AddrPort) bool { return true }, nil
	}
	if want, err := netip.ParseAddrPort(text); err == nil {
		return func(a netip.AddrPort) bool { return a == want }, nil
	}
	if want, err := netip.ParseAddr(text); err == nil {
		return func(a netip.AddrPort) bool { return a.Addr() == want }, nil
	}
	if network, err := netip.ParsePrefix(text); err == nil {
		return func(a netip.AddrPort) bool { return network.Contains(a.Addr()) }, nil
	}
	return nil, fmt.Errorf("%s %q is invalid: use an address, ADDRESS:PORT or a network such as 192.0.2.0/24", what, text)
}

// serviceIndex finds the service of an entry. Only a template shows its mark, so the connections of a firewall_mark are found by
// real server.
type serviceIndex struct {
	byEndpoint spec.ServiceIndex
	byMark     map[familyMark]string
	byServer   map[netip.Addr]string
}

// familyMark identifies a service, because IPv4 and IPv6 may use the same mark.
type familyMark struct {
	mark uint32
	ipv6 bool
}

func indexServices(d spec.Desired) serviceIndex {
	index := serviceIndex{d.IndexServices(), map[familyMark]string{}, map[netip.Addr]string{}}
	for name, v := range d.VirtualServers {
		if mark := v.Mark(); mark != 0 {
			index.byMark[familyMark{mark, v.AddressFamily() == spec.IPv6}] = name
		}
		if v.FirewallMark == 0 {
			continue
		}
		for _, key := range slices.Concat(d.ServersOf(name), d.Removing(name)) {
			if other, seen := index.byServer[key.Address.Addr()]; seen && other != name {
				index.byServer[key.Address.Addr()] = "" // ambiguous
			} else {
				index.byServer[key.Address.Addr()] = name
			}
		}
	}
	return index
}

func (index serviceIndex) of(e Entry) string {
	if mark := e.mark(); mark != 0 {
		return index.byMark[familyMark{mark, e.Virtual.Addr().Is6()}]
	}
	if name, ok := index.byEndpoint.Find(spec.Protocol(strings.ToLower(e.Protocol)), e.Virtual); ok {
		return name
	}
	return index.byServer[e.Server.Addr()]
}
