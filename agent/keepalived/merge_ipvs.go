package keepalived

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// mergedService is a virtual server with its real servers, on the directors that have the same one.
type mergedService struct {
	*service
	name, label string
	directors   []string
	// invalid is set if an agent would reject the service. The remarks give the reason.
	invalid bool
}

// validate drops the real servers that an agent would reject, and then validates the service.
func (b *mergedService) validate() {
	b.servers = slices.DeleteFunc(b.servers, func(r *server) bool {
		errs := append(r.Validate(r.key()), b.Admit(r.key(), r.RealServer)...)
		if errs != nil {
			b.omit(r.at, "not converted: %s", errs)
		}
		return errs != nil
	})

	if errs := b.Validate(); errs != nil {
		b.invalid, b.remarks = true, nil
		b.omit(b.at, "not converted: %s", errs)
	}
}

// mergeServices matches the services of all directors. Services that differ stay separate, because merging their real
// servers could send writes to two databases.
func mergeServices(directors []*director) []*mergedService {
	var all []*mergedService
	at := map[string][]*mergedService{}
	for _, d := range directors {
		for _, v := range d.services {
			key := v.Endpoint()
			one := &mergedService{service: v, directors: []string{d.name}}
			same := slices.IndexFunc(at[key], func(b *mergedService) bool { return b.same(v) })

			switch {
			case slices.ContainsFunc(at[key], func(b *mergedService) bool { return slices.Contains(b.directors, d.name) }):
				v.omit(v.at, "omitted: %s already has this service", d.name)
				d.remarks = append(d.remarks, v.remarks...)
			case same >= 0:
				b := at[key][same]
				b.directors = append(b.directors, d.name)
				b.remarks = append(b.remarks, v.remarks...)
			default:
				if len(at[key]) > 0 {
					v.todo(v.at, "%s and %s differ in it (%s), so each keeps its own: if that is a mistake, make them equal",
						strings.Join(at[key][0].directors, ", "), d.name, at[key][0].difference(v))
				}
				at[key] = append(at[key], one)
				all = append(all, one)
			}
		}
	}

	nameServices(all, at)
	return all
}

// nameServices gives each service a unique name. byEndpoint has the variants of each endpoint among the directors.
func nameServices(all []*mergedService, byEndpoint map[string][]*mergedService) {
	var names namespace
	for _, b := range all {
		name := b.proposedName()
		if len(byEndpoint[b.Endpoint()]) > 1 {
			name += "-" + b.directors[0]
		}
		if names.taken[name] && b.FirewallMark == 0 {
			name += "-" + strings.ReplaceAll(b.Address.String(), ":", "-")
		}
		b.name = names.unique(objectName(name))
	}
}

// portNames maps well-known ports to service names.
var portNames = map[int]string{
	21: "ftp", 22: "ssh", 25: "smtp", 53: "dns", 80: "http", 110: "pop3", 123: "ntp", 143: "imap", 389: "ldap", 443: "https", 465: "smtps",
	514: "syslog", 587: "submission", 636: "ldaps", 993: "imaps", 995: "pop3s", 1812: "radius", 3306: "mysql", 5060: "sip", 5432: "postgresql", 5672: "amqp",
	6379: "redis", 6443: "kubernetes", 11211: "memcached", 27017: "mongodb",
}

// proposedName derives a descriptive name for the service.
func (b *mergedService) proposedName() string {
	switch {
	case b.service.name != "":
		return b.service.name
	case b.group != "":
		return b.group
	case b.FirewallMark != 0:
		return "mark-" + itoa(int(b.FirewallMark))
	case b.Port == 0:
		return "all-ports"
	}

	name := cmp.Or(portNames[b.Port], "port-"+itoa(b.Port))
	usuallyUDP := b.Port == 53 || b.Port == 123 || b.Port == 514
	if b.Protocol != spec.TCP && !usuallyUDP {
		name += "-" + string(b.Protocol)
	}
	return name
}

// same reports whether a director's service is identical to b.
func (b *mergedService) same(v *service) bool { return b.difference(v) == "" }

// difference describes how a service differs from b, or returns "".
func (b *mergedService) difference(v *service) string {
	if here, other := b.keys(), v.keys(); !slices.Equal(here, other) {
		return "real servers " + join(here) + " and " + join(other)
	}

	mine := fieldsOf(b.VirtualServer)
	others := fieldsOf(v.VirtualServer)
	if names := mine.differences(others); len(names) > 0 {
		return names[0] + " " + shownValue(mine.get(names[0])) + " and " + shownValue(others.get(names[0]))
	}

	for _, r := range v.servers {
		for _, own := range b.servers {
			if own.key() == r.key() && !spec.Equal(own.RealServer, r.RealServer) {
				return "real server " + r.key().String()
			}
		}
	}
	return ""
}

func (r *server) key() netip.AddrPort { return netip.AddrPortFrom(r.address, uint16(r.port)) }

// keys returns the addresses of the real servers in order.
func (v *service) keys() []netip.AddrPort {
	keys := make([]netip.AddrPort, len(v.servers))
	for i, r := range v.servers {
		keys[i] = r.key()
	}
	slices.SortFunc(keys, netip.AddrPort.Compare)
	return keys
}
