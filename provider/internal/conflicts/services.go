package conflicts

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

type plannedService struct {
	spec      spec.VirtualServer
	directors []string
}

// service returns a planned virtual server. A real server that refers to one is planned after it, and has to fit this form.
func (v view) service(name string) (s plannedService, planned bool) {
	s.directors = v.Having(plan.Service(name))
	if len(s.directors) > 0 {
		s.spec, planned = v.On(s.directors[0]).After.VirtualServers[name]
	}
	return s, planned
}

// endpointConflicts reports another virtual server that is planned for the same address and port.
func endpointConflicts(v view, o Object[spec.VirtualServer]) (errs spec.FieldErrors) {
	name := o.ID.Key
	service := o.Spec("")

	for _, director := range o.Directors {
		at := director + " " + service.Endpoint()
		if other, taken := v.byEndpoint[at]; taken && other != name {
			pointer := "/address"
			if service.FirewallMark != 0 {
				pointer = "/firewall_mark"
			}
			return spec.FieldErrors{{Pointer: pointer,
				Detail: fmt.Sprintf("%s is also served by virtual server %q of this configuration: a service can have "+
					"only one owner", service.Endpoint(), other)}}
		}
		v.byEndpoint[at] = name
	}

	// Two services with different endpoints can overlap only if one of them has additional ports.
	others := v.withAdditionalPorts
	if service.HasAdditionalPorts() {
		others = slices.Compact(slices.Sorted(maps.Values(v.byEndpoint)))
		v.withAdditionalPorts = append(v.withAdditionalPorts, name)
	}

	for _, other := range others {
		s, _ := v.service(other)
		sharesDirector := slices.ContainsFunc(o.Directors, func(d string) bool { return slices.Contains(s.directors, d) })
		if other != name && sharesDirector {
			errs = append(errs, service.PortConflict(&s.spec, fmt.Sprintf("virtual server %q of this configuration", other))...)
		}
	}
	return errs
}

// addServers records a resource that has real servers of a virtual server, and reports one of the other type.
func addServers[Spec any](v view, o Object[Spec]) (errs spec.FieldErrors) {
	service := cluster.NameIn(o.ID.Key)
	v.serverResources[service] = cmp.Or(v.serverResources[service], o.TypeName)

	if v.serverResources[service] != o.TypeName {
		errs = spec.FieldErrors{{Pointer: "/virtual_server", Detail: fmt.Sprintf(
			"virtual server %q has both lvs_real_server and lvs_real_server_group resources: a group owns all real "+
				"servers, so use only one of the two", service)}}
	}
	return append(errs, o.refersTo(v, "/virtual_server", spec.KindVirtualServer, service)...)
}

// fit checks real servers on these directors against their planned service. decided is false if the plan does not have
// the service yet.
func (v view) fit(name string, directors []string,
	admit func(spec.VirtualServer) spec.FieldErrors,
) (errs spec.FieldErrors, decided bool) {
	service, ok := v.service(name)
	if !ok {
		return nil, false
	}

	if absent := sets.Difference(directors, service.directors); len(absent) > 0 {
		errs = append(errs, spec.FieldError{Pointer: "/directors", Detail: fmt.Sprintf(
			"virtual server %q is not on %s: set directors = lvs_virtual_server.….directors, using the name of that "+
				"resource", name, diagnostic.JoinNames(absent))})
	}
	return append(errs, admit(service.spec)...), true
}

// concernsOwnedServer reports whether a conflict of a service is with a real server that has a resource. Terraform plans
// that resource after the service, and its plan decides whether the two fit.
func concernsOwnedServer(s *spec.Snapshot, service string, conflict spec.FieldError) bool {
	server, concernsServer := strings.CutPrefix(conflict.Pointer, spec.PointerToServers)
	if !concernsServer {
		return false
	}

	return s.Ownerships.Get(spec.KindRealServer, cluster.JoinKey(service, server)).Owner != "" ||
		s.Ownerships.Get(spec.KindRealServerGroup, service).Owner != ""
}

// loopWarnings warns of planned real servers that are a director of their virtual server, unless that follows a VRRP
// instance, or the director can derive that. Later plans pass on the director's own warning.
func (v view) loopWarnings(s *spec.Snapshot, service, pointer string,
	servers map[string]spec.RealServer,
) (warnings spec.Warnings) {
	planned, ok := v.service(service)
	if !ok || len(planned.directors) < 2 {
		return nil
	}

	if recommended.MayDeriveFollow(&planned.spec, len(s.AnycastAddresses) > 0, len(s.UnmanagedServices) > 0) {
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
