package conflicts

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// plannedServices records the virtual servers of the current plan. A real server that refers to one is planned after
// it. It has to fit the planned service, and a director only knows the present one.
type plannedServices struct {
	mu     sync.Mutex
	byName map[string]plannedService
	// byEndpoint has the names of the services, by director and endpoint.
	byEndpoint          map[string]string
	withAdditionalPorts []string
	serverResources     map[string]string // type name of the resource that the real servers have, by service
}

type plannedService struct {
	spec      spec.VirtualServer
	directors []string
}

// add records a virtual server, and reports another one that is planned for the same address and port.
func (p *plannedServices) add(name string, s plannedService) spec.FieldErrors {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byName == nil {
		p.byName, p.byEndpoint = map[string]plannedService{}, map[string]string{}
	}
	p.byName[name] = s
	for _, director := range s.directors {
		at := director + " " + s.spec.Endpoint()
		if other, taken := p.byEndpoint[at]; taken && other != name {
			pointer := "/address"
			if s.spec.FirewallMark != 0 {
				pointer = "/firewall_mark"
			}
			return spec.FieldErrors{{Pointer: pointer,
				Detail: fmt.Sprintf("%s is also served by virtual server %q of this configuration: a service can have "+
					"only one owner", s.spec.Endpoint(), other)}}
		}
		p.byEndpoint[at] = name
	}
	return p.portConflicts(name, s)
}

// portConflicts reports the ports that another planned service on the same directors has too. The caller holds mu.
func (p *plannedServices) portConflicts(name string, s plannedService) (errs spec.FieldErrors) {
	others := p.withAdditionalPorts
	if s.spec.HasAdditionalPorts() {
		others, p.withAdditionalPorts = slices.Sorted(maps.Keys(p.byName)), append(p.withAdditionalPorts, name)
	}
	for _, other := range others {
		if o := p.byName[other]; other != name && len(cluster.Without(s.directors, o.directors)) < len(s.directors) {
			errs = append(errs, s.spec.PortConflict(&o.spec, fmt.Sprintf("virtual server %q of this configuration", other))...)
		}
	}
	return errs
}

func (p *plannedServices) get(name string) (plannedService, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s, ok := p.byName[name]
	return s, ok
}

// setServerResource records which resource type has the real servers of a virtual server. It reports a conflict if both
// types do.
func (p *plannedServices) setServerResource(service, resource string) spec.FieldErrors {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.serverResources == nil {
		p.serverResources = map[string]string{}
	}
	if owner, owned := p.serverResources[service]; owned && owner != resource {
		return spec.FieldErrors{{Pointer: "/virtual_server", Detail: fmt.Sprintf(
			"virtual server %q has both lvs_real_server and lvs_real_server_group resources: a group owns all real "+
				"servers, so use only one of the two", service)}}
	}
	p.serverResources[service] = resource
	return nil
}

// addServers records a resource that has real servers of a virtual server.
func addServers[Spec any](p *Plan, o Object[Spec]) spec.FieldErrors {
	service := cluster.NameIn(o.ID.Key)
	return append(p.services.setServerResource(service, o.TypeName),
		o.refersTo(p, "/virtual_server", spec.KindVirtualServer, service)...)
}

// fit checks real servers on these directors against their planned service. decided is false if the plan does not have
// the service yet.
func (p *plannedServices) fit(name string, directors []string,
	admit func(spec.VirtualServer) spec.FieldErrors,
) (errs spec.FieldErrors, decided bool) {
	service, ok := p.get(name)
	if !ok {
		return nil, false
	}
	if absent := cluster.Without(directors, service.directors); len(absent) > 0 {
		errs = append(errs, spec.FieldError{Pointer: "/directors", Detail: fmt.Sprintf(
			"virtual server %q is not on %s: set directors = lvs_virtual_server.….directors, using the name of that "+
				"resource", name, diagnostic.JoinNames(absent))})
	}
	return append(errs, admit(service.spec)...), true
}

// concernsOwnedServer reports whether a conflict of a service is with a real server that has a resource. Terraform plans
// that resource after the service, and its plan decides whether the two fit.
func concernsOwnedServer(s *spec.Snapshot, service string, conflict spec.FieldError) bool {
	server, is := strings.CutPrefix(conflict.Pointer, spec.PointerToServers)
	return is && (s.Ownerships.Get(spec.KindRealServer, cluster.JoinKey(service, server)).Owner != "" ||
		s.Ownerships.Get(spec.KindRealServerGroup, service).Owner != "")
}

// loopWarnings warns of planned real servers that are a director of their virtual server, unless that follows a VRRP
// instance. Later plans pass on the director's own warning.
func (p *plannedServices) loopWarnings(s *spec.Snapshot, service, pointer string,
	servers map[string]spec.RealServer,
) (warnings spec.Warnings) {
	planned, ok := p.get(service)
	if !ok || len(planned.directors) < 2 {
		return nil
	}
	byAddress := map[netip.AddrPort]spec.RealServer{}
	for address, server := range servers {
		if parsed, err := netip.ParseAddrPort(address); err == nil {
			byAddress[parsed] = server
		}
	}
	for _, server := range planned.spec.ReturnsTo(s.Addresses, byAddress) {
		warnings = append(warnings, spec.Warning{
			Code: spec.WarningForwardingLoop, Object: spec.KindVirtualServer.Named(service), Pointer: pointer,
			Message: fmt.Sprintf("%s is this director itself: as a backup it balances forwarded packets again, so some connections loop", server),
			Fix:     fmt.Sprintf("set follow = lvs_vrrp_instance.….name on the virtual server %q", service),
		})
	}
	return warnings
}
