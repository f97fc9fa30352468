package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Sources is how a director reaches DNS servers and files.
type Sources struct {
	// Dial opens a TCP connection to a DNS server.
	Dial func(context.Context, netip.AddrPort) (net.Conn, error)
	// Resolvers returns the host's DNS servers.
	Resolvers func() ([]string, error)
	// ReadFile returns the first bytes of a file that agent.hcl allows.
	ReadFile func(path string, limit int64) ([]byte, error)
}

type servers = map[netip.AddrPort]spec.RealServer

// listing is the result of one lookup.
type listing struct {
	servers servers
	// rejected describes the unusable entries.
	rejected []string
	// err is why the listing may be incomplete. Its servers can still be added, but it justifies no removal.
	err error
}

var (
	errEmpty       = errors.New("it lists no servers")
	errAllRejected = errors.New("all of its servers are rejected")
	errTooMany     = fmt.Errorf("it lists more than the limit of %d servers", spec.MaxDiscovered)
)

// newServer returns a server that gets no traffic before its first health check.
func newServer(weight int) spec.RealServer {
	return spec.RealServer{Weight: weight, InitialState: spec.InitialDown}
}

func (s Sources) lookup(ctx context.Context, rule *spec.Discovery) (l listing) {
	if rule.DNS != nil {
		l = s.lookupDNS(ctx, rule)
	} else {
		l = s.lookupFile(rule)
	}

	if len(l.servers) > spec.MaxDiscovered {
		return listing{err: errTooMany}
	}
	return l
}

// admitted returns the part of a listing that a virtual server can use. An empty result is an error.
func (l listing) admitted(d spec.Desired, service string, rule *spec.Discovery) listing {
	result := listing{servers: make(servers, len(l.servers)), rejected: slices.Clone(l.rejected), err: l.err}
	for address, server := range l.servers {
		if why := d.AdmitDiscovered(rule, spec.ServerKey{VirtualServer: service, Address: address}, server); why != "" {
			result.rejected = append(result.rejected, address.String()+": "+why)
		} else {
			result.servers[address] = server
		}
	}
	slices.Sort(result.rejected)

	switch {
	case len(result.servers) > 0:
	case len(result.rejected) > 0:
		result.err = cmp.Or(l.err, fmt.Errorf("%w, such as %s", errAllRejected, result.rejected[0]))
	default:
		result.err = cmp.Or(l.err, errEmpty)
	}
	return result
}

// rejections warns of unusable entries, unless the error already does.
func (l listing) rejections(rule *spec.Discovery) spec.Warnings {
	if len(l.rejected) == 0 || len(l.servers) == 0 {
		return nil
	}

	verdict := "are rejected, such as"
	if len(l.rejected) == 1 {
		verdict = "is rejected:"
	}
	message := fmt.Sprintf("%d of %s from %s %s %s",
		len(l.rejected), spec.Count(len(l.rejected)+len(l.servers), "server"), rule.Source(), verdict, l.rejected[0])
	return spec.Warnings{{Code: spec.WarningDiscoveryRejected, Message: message}}
}
