package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// queryTimeout bounds one query to one DNS server, including the connection.
const queryTimeout = 2 * time.Second

var errNoSuchName = errors.New("the name does not exist")

// HostSources returns the sources of this host.
func HostSources(readFile func(path string, limit int64) ([]byte, error)) Sources {
	return Sources{
		ReadFile: readFile,
		Dial: func(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", to.String())
		},
		Resolvers: func() ([]string, error) {
			c, err := dns.ClientConfigFromFile("/etc/resolv.conf")
			if err != nil || len(c.Servers) == 0 {
				return nil, errors.New("/etc/resolv.conf names no DNS server: set dns.resolvers")
			}
			return c.Servers, nil
		},
	}
}

// resolver sends the queries of one lookup over one connection. It uses only TCP, because Consul shortens UDP responses
// without marking them as truncated.
type resolver struct {
	dial func(context.Context, netip.AddrPort) (net.Conn, error)
	// servers starts with the one that conn leads to.
	servers []string
	conn    *dns.Conn
}

// query returns the first successful response of the servers.
func (r *resolver) query(ctx context.Context, name string, recordType uint16) (*dns.Msg, error) {
	request := new(dns.Msg).SetQuestion(dns.Fqdn(name), recordType)

	var failures []string
	for range r.servers {
		reused := r.conn != nil
		response, err := r.exchange(ctx, request)
		if err != nil && reused {
			// DNS servers limit the queries per connection, so a new one may succeed.
			r.close()
			response, err = r.exchange(ctx, request)
		}

		switch {
		case err != nil:
		case response.Rcode == dns.RcodeNameError:
			return nil, errNoSuchName
		case response.Rcode != dns.RcodeSuccess:
			err = errors.New(dns.RcodeToString[response.Rcode])
		default:
			return response, nil
		}

		failures = append(failures, fmt.Sprintf("resolver %s over TCP: %v", r.servers[0], withoutAddresses(err)))
		r.close()
		r.servers = slices.Concat(r.servers[1:], r.servers[:1])
	}
	return nil, errors.New(strings.Join(failures, "; "))
}

func (r *resolver) exchange(ctx context.Context, request *dns.Msg) (*dns.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	if r.conn == nil {
		conn, err := r.dial(ctx, spec.ResolverAddress(r.servers[0]))
		if err != nil {
			return nil, err
		}
		r.conn = &dns.Conn{Conn: conn}
	}

	conn := r.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()

	response, _, err := (&dns.Client{Timeout: queryTimeout}).ExchangeWithConnContext(ctx, request, conn)
	return response, err
}

func (r *resolver) close() {
	if r.conn != nil {
		_ = r.conn.Close() // nothing is left to send
		r.conn = nil
	}
}

// withoutAddresses drops the source port from an error, so that repeated failures have the same text.
func withoutAddresses(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	return err
}
