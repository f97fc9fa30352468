package provider

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedServices records the virtual servers of the current plan. A real server that refers to one is planned after
// it. It has to fit the planned service, and a director only knows the present one.
type plannedServices struct {
	mu     sync.Mutex
	byName map[string]plannedService
	// byEndpoint has the names of the services, by director and endpoint.
	byEndpoint      map[string]string
	serverResources map[string]string // type name of the resource that the real servers have, by service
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
				Detail: fmt.Sprintf("%s is served by virtual server %q of this configuration, too: a service "+
					"has one owner", s.spec.Endpoint(), other)}}
		}
		p.byEndpoint[at] = name
	}
	return nil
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
			"virtual server %q has real servers of both kinds, lvs_real_server and lvs_real_server_group: a group "+
				"owns all of them, so use one kind", service)}}
	}
	p.serverResources[service] = resource
	return nil
}

// addServers records a resource that has real servers of a virtual server.
func addServers[Spec any](p *plannedObjects, o plannedObject[Spec]) spec.FieldErrors {
	service := nameIn(o.id.key)
	return append(p.services.setServerResource(service, o.typeName),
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
	if absent := without(directors, service.directors); len(absent) > 0 {
		errs = append(errs, spec.FieldError{Pointer: "/directors", Detail: fmt.Sprintf(
			"virtual server %q is not on %s: write directors = lvs_virtual_server.….directors, with the name of "+
				"that resource", name, joinNames(absent))})
	}
	return append(errs, admit(service.spec)...), true
}

// concernsOwnedServer reports whether a conflict of a service is with a real server that has a resource. Terraform plans
// that resource after the service, and its plan decides whether the two fit.
func concernsOwnedServer(s *spec.Snapshot, service string, conflict spec.FieldError) bool {
	server, is := strings.CutPrefix(conflict.Pointer, spec.PointerToServers)
	return is && (s.Ownerships.Get(spec.KindRealServer, joinKey(service, server)).Owner != "" ||
		s.Ownerships.Get(spec.KindRealServerGroup, service).Owner != "")
}

// loopWarnings warns of planned real servers that are a director of their virtual server, unless that follows a VRRP
// instance. Later plans pass on the director's own warning.
func (p *plannedServices) loopWarnings(s *spec.Snapshot, service, pointer string,
	servers map[string]spec.RealServer,
) (warnings spec.FieldErrors) {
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
		warnings = append(warnings, spec.FieldError{Pointer: pointer, Detail: fmt.Sprintf("%s is this director itself: "+
			"while another one is active, this one balances what it is sent once more, and some connections go in a "+
			"circle. Set follow = lvs_vrrp_instance.….name on the virtual server %q", server, service)})
	}
	return warnings
}

// plannedInstances records the VRRP instances of the current plan, by director. The directors do not know new ones yet,
// so they cannot report conflicts between two of them.
type plannedInstances struct {
	mu         sync.Mutex
	byDirector map[string]map[string]spec.VRRPInstance
}

// add records an instance, and reports its conflicts with those planned before.
func (p *plannedInstances) add(o plannedObject[spec.VRRPInstance]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]map[string]spec.VRRPInstance{}
	}
	for _, director := range o.directors {
		if p.byDirector[director] == nil {
			p.byDirector[director] = map[string]spec.VRRPInstance{}
		}
		planned, v := spec.Desired{VRRPInstances: p.byDirector[director]}, o.spec(director)
		for _, e := range planned.FitVRRPInstance(o.id.key, v).Conflicts {
			e.Pointer = o.pointer(director, e.Pointer)
			if !slices.Contains(errs, e) {
				errs = append(errs, e)
			}
		}
		p.byDirector[director][o.id.key] = v
	}
	return errs
}

// plannedSync records what the kernel cannot combine: connection sync, and real servers of another address family than
// their service. Terraform may plan either of them first, so each checks for the other.
type plannedSync struct {
	mu         sync.Mutex
	byDirector map[string]spec.Desired
}

// addSettings records planned IPVS settings, and reports planned servers that rule out connection sync.
func (p *plannedSync) addSettings(o plannedObject[spec.IPVSSettings]) (errs spec.FieldErrors) {
	return p.update(o.directors, func(director string, d *spec.Desired) spec.FieldErrors {
		v := o.spec(director)
		d.IPVSSettings = &v
		return d.FitIPVSSettings(v).Conflicts
	})
}

// addVirtualServer records a planned service, and reports a sorry server that rules out planned connection sync.
func (p *plannedSync) addVirtualServer(o plannedObject[spec.VirtualServer]) (errs spec.FieldErrors) {
	v := o.spec("")
	alone := spec.Desired{VirtualServers: map[string]spec.VirtualServer{o.id.key: v}}
	return p.update(o.directors, func(_ string, d *spec.Desired) spec.FieldErrors {
		d.VirtualServers[o.id.key] = v
		return syncConflicts(d.IPVSSettings, alone, "/sorry_server")
	})
}

// addRealServer records a planned real server, and reports that it rules out planned connection sync. Its service is
// planned before it, if at all.
func (p *plannedSync) addRealServer(o plannedObject[spec.RealServer]) (errs spec.FieldErrors) {
	key, err := spec.ParseServerKey(o.id.key)
	if err != nil {
		return spec.FieldErrors{{Pointer: "/address", Detail: err.Error()}}
	}
	return p.update(o.directors, func(_ string, d *spec.Desired) spec.FieldErrors {
		d.RealServers.Put(key, o.spec(""))
		service, ok := d.VirtualServers[key.VirtualServer]
		if !ok {
			return nil
		}
		service.SorryServer = nil
		return syncConflicts(d.IPVSSettings, spec.Desired{
			VirtualServers: map[string]spec.VirtualServer{key.VirtualServer: service},
			RealServers:    spec.Servers[spec.RealServer]{key.VirtualServer: {key.Address: {}}},
		}, "/address")
	})
}

// update calls plan for each of the directors, and returns the errors of the first that has any.
func (p *plannedSync) update(directors []string,
	plan func(director string, d *spec.Desired) spec.FieldErrors,
) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]spec.Desired{}
	}
	for _, name := range directors {
		d, ok := p.byDirector[name]
		if !ok {
			d = d.Clone()
		}
		found := plan(name, &d)
		p.byDirector[name] = d
		if errs == nil {
			errs = found
		}
	}
	return errs
}

// syncConflicts reports why an object and planned settings exclude each other, at the given attribute of the object.
func syncConflicts(settings *spec.IPVSSettings, object spec.Desired, pointer string) spec.FieldErrors {
	if settings == nil {
		return nil
	}
	var errs spec.FieldErrors
	for _, e := range object.FitIPVSSettings(*settings).Conflicts {
		errs = append(errs, spec.FieldError{Pointer: pointer, Detail: e.Detail})
	}
	return errs
}
