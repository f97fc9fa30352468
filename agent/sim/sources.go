package sim

import (
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/discovery"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// Sources gives each director its own resolver, so that faults make the directors disagree.
func (h *host) Sources() discovery.Sources {
	return discovery.Sources{
		Dial:      h.dialResolver,
		Resolvers: func() ([]string, error) { return []string{"192.0.2.25"}, nil },
		ReadFile:  func(file string, _ int64) ([]byte, error) { return backend.PoolFile(filepath.Base(file)), nil },
	}
}

func (h *host) dialResolver(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	switch {
	case !h.director.online() || h.director.has(edit.DNSDown):
		<-ctx.Done()
		return nil, ctx.Err()
	case to.Port() != 53:
		return nil, syscall.ECONNREFUSED
	}
	client, server := net.Pipe()
	go func() {
		for conn := (&dns.Conn{Conn: server}); ; {
			if query, err := conn.ReadMsg(); err != nil || conn.WriteMsg(h.resolve(query)) != nil {
				return
			}
		}
	}()
	return client, nil
}

func (h *host) resolve(query *dns.Msg) *dns.Msg {
	name := &query.Question[0].Name
	pool, domain, _ := strings.Cut(*name, ".")
	switch fields, d := strings.Split(pool, "-"), h.director; {
	case strings.HasPrefix(domain, "target."):
	case d.has(edit.DNSEmpty):
		pool = fields[0]
	case d.has(edit.DNSPartial):
		pool = fields[0] + "-" + fields[1]
	case d.has(edit.DNSWrong):
		pool = fields[0] + "-31"
	case d.has(edit.DNSMoves):
		pool = edit.OtherColor(pool)
	}
	*name = pool + "." + domain
	return backend.Resolve(query)
}
