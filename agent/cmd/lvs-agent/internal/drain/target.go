package drain

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Target selects real servers by their address.
type Target struct {
	// service is "" for all virtual servers.
	service string
	host    netip.Addr
	// port counts only if hasPort is set, because the servers of a firewall mark may have port 0.
	port    uint16
	hasPort bool
}

// ParseTarget reads the command's arguments: an optional virtual server, and an address with an optional port.
func ParseTarget(args []string) (t Target, _ error) {
	if len(args) > 1 {
		t.service = args[0]
	}

	address := args[len(args)-1]
	if server, err := netip.ParseAddrPort(address); err == nil {
		t.host, t.port, t.hasPort = server.Addr(), server.Port(), true
		return t, nil
	}

	host, err := netip.ParseAddr(strings.Trim(address, "[]"))
	if err != nil {
		return t, fmt.Errorf("%q is not the address of a real server: use one such as 192.0.2.21, 192.0.2.21:80 or [2001:db8::21]:80", address)
	}
	t.host = host
	return t, nil
}

func (t Target) String() string {
	text := t.host.String()
	if t.hasPort {
		text = netip.AddrPortFrom(t.host, t.port).String()
	}
	return strings.TrimPrefix(t.service+"/"+text, "/")
}

// find returns a director's servers that match, in order. Those that are being removed need no drain.
func (t Target) find(ctx context.Context, director *client.Client, s *spec.Snapshot) (keys []spec.ServerKey, _ error) {
	add := func(service, address string, state spec.RealServerState) {
		server, _ := netip.ParseAddrPort(address) // the agent has formatted it
		matches := (t.service == "" || t.service == service) && server.Addr() == t.host && (!t.hasPort || server.Port() == t.port)
		isLeaving := state.Drain != nil && state.Drain.Kind == spec.DrainRemoval
		if matches && !isLeaving {
			keys = append(keys, spec.ServerKey{VirtualServer: service, Address: server})
		}
	}

	hasStage := false
	for name, service := range s.VirtualServers {
		hasStage = hasStage || !service.Status.StagedUntil.IsZero()
		for address, server := range service.RealServers {
			add(name, address, server.Status)
		}
	}

	// A stage keeps deleted servers in service, which only the status shows.
	if hasStage {
		status, err := director.Status(ctx)
		if err != nil {
			return nil, err
		}
		for name, service := range status.VirtualServers {
			for address, server := range service.RealServers {
				add(name, address, server.RealServerState)
			}
		}
	}

	slices.SortFunc(keys, spec.ServerKey.Compare)
	return slices.Compact(keys), nil
}
