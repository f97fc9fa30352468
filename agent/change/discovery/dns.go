package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// lookupTimeout bounds all queries of one lookup.
const lookupTimeout = 10 * time.Second

var errTruncated = errors.New("the response exceeds the 64 KiB of a DNS message")

func (s Sources) lookupDNS(ctx context.Context, rule *spec.Discovery) (l listing) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	r := &resolver{dial: s.Dial, servers: rule.DNS.Resolvers}
	defer r.close()
	if len(r.servers) == 0 {
		r.servers, l.err = s.Resolvers()
		if l.err != nil {
			return l
		}
	}

	recordType := dns.StringToType[rule.DNS.Type]
	response, err := r.query(ctx, rule.DNS.Name, recordType)
	if err != nil {
		return listing{err: err}
	}

	l.servers = make(servers, len(response.Answer))
	if response.Truncated {
		l.err = errTruncated
	}

	if recordType == dns.TypeSRV {
		l.addTargets(ctx, r, rule, response)
		return l
	}
	for _, address := range addressesIn(response.Answer, recordType) {
		l.servers[netip.AddrPortFrom(address, uint16(rule.DNS.Port))] = newServer(rule.Weight)
	}
	return l
}

// addressesIn returns the addresses in the records of one type. It ignores their names, which may be the targets of a CNAME.
func addressesIn(records []dns.RR, recordType uint16) (all []netip.Addr) {
	for _, record := range records {
		var address netip.Addr
		switch r := record.(type) {
		case *dns.A:
			address, _ = netip.AddrFromSlice(r.A.To4())
		case *dns.AAAA:
			address, _ = netip.AddrFromSlice(r.AAAA)
		}
		if address.IsValid() && record.Header().Rrtype == recordType {
			all = append(all, address)
		}
	}
	return all
}

// addTargets adds the servers of SRV records. Those without the best priority are backup servers.
func (l *listing) addTargets(ctx context.Context, r *resolver, rule *spec.Discovery, response *dns.Msg) {
	additional := map[string][]dns.RR{}
	for _, record := range response.Extra {
		name := dns.CanonicalName(record.Header().Name)
		additional[name] = append(additional[name], record)
	}

	records := sortedSRV(response.Answer)
	heaviest := map[uint16]int{} // by priority
	for _, record := range records {
		target := dns.CanonicalName(record.Target)
		addresses, err := r.addressesOf(ctx, rule, target, additional[target])
		target = strings.TrimSuffix(target, ".")
		if err != nil {
			l.err = cmp.Or(l.err, fmt.Errorf("target %s: %w", target, err))
		} else if len(addresses) == 0 {
			l.rejected = append(l.rejected, target+": it has no address of the family of discovery.networks")
		}

		server := newServer(rule.Weight)
		server.Description = target[:min(len(target), spec.MaxDescription)]
		server.Backup = record.Priority > records[0].Priority

		// The heaviest record of each priority comes first, and gets the weight of the rule.
		heaviest[record.Priority] = max(heaviest[record.Priority], int(record.Weight))
		if heaviest[record.Priority] > 0 {
			server.Weight = scale(int(record.Weight), heaviest[record.Priority], rule.Weight)
		}

		for _, address := range addresses {
			if at := netip.AddrPortFrom(address, record.Port); l.servers[at].Weight == 0 {
				l.servers[at] = server
			}
		}
		if len(l.servers) > spec.MaxDiscovered {
			return
		}
	}
}

// sortedSRV returns the SRV records by priority, the heaviest first, so that the order of a response has no effect.
func sortedSRV(answer []dns.RR) (records []*dns.SRV) {
	for _, record := range answer {
		// The target "." means that the service is not available (RFC 2782).
		if srv, ok := record.(*dns.SRV); ok && srv.Target != "." {
			records = append(records, srv)
		}
	}

	slices.SortFunc(records, func(a, b *dns.SRV) int {
		return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(b.Weight, a.Weight), cmp.Compare(a.Target, b.Target))
	})
	return records
}

// scale converts a weight from one maximum to another. The result is never 0, which would take a server out.
func scale(weight, from, to int) int { return max(1, int(int64(weight)*int64(to)/int64(from))) }

// addressesOf returns the addresses of a target in the families of the rule. It queries those that the SRV response lacks.
func (r *resolver) addressesOf(ctx context.Context, rule *spec.Discovery, target string, additional []dns.RR) (all []netip.Addr, _ error) {
	for family, recordType := range map[spec.Family]uint16{spec.IPv4: dns.TypeA, spec.IPv6: dns.TypeAAAA} {
		if !rule.HasFamily(family) {
			continue
		}

		addresses := addressesIn(additional, recordType)
		if len(addresses) == 0 {
			switch response, err := r.query(ctx, target, recordType); {
			case err == nil:
				addresses = addressesIn(response.Answer, recordType)
			case !errors.Is(err, errNoSuchName):
				return nil, err
			}
		}
		all = append(all, addresses...)
	}
	return all, nil
}
