package serving

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const fixPrimaries = `demote all but one, or set role = "writable" if several may accept writes`

// MultiplePrimaries returns a problem if several real servers of a service pass a check for the primary role.
func (c Cluster) MultiplePrimaries(name string) (_ spec.Warning, found bool) {
	for _, d := range c.names() {
		service, _ := c[d].Service(name)
		var primaries []string
		for address, server := range service.RealServers {
			// A server is healthy without a reason only after a round that passed.
			passed := server.Status.Healthy && server.Status.Reason == ""
			check := service.Spec.Resolve(server.Spec).HealthCheck
			if passed && check != nil && check.SelectsPrimary() {
				primaries = append(primaries, address)
			}
		}

		if len(primaries) > 1 {
			slices.Sort(primaries)
			return primariesWarning(spec.KindVirtualServer.Named(name), "real servers", primaries), true
		}
	}

	return spec.Warning{}, false
}

// multiplePrimaries returns a problem if a tracker for the primary role passes on several directors.
func (v vip) multiplePrimaries() (_ spec.Warning, found bool) {
	passing := map[string][]string{}
	for _, m := range v.members {
		for _, name := range m.scripts {
			script := v.Cluster[m.director].CheckScripts[name]
			passed := script.Status.Passing && script.Status.Reason == ""
			if passed && script.Spec.SelectsPrimary() {
				passing[name] = append(passing[name], m.director)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(passing)) {
		if len(passing[name]) > 1 {
			return primariesWarning(v.subject, "the databases on", passing[name]), true
		}
	}
	return spec.Warning{}, false
}

func primariesWarning(object spec.Subject, noun string, primaries []string) spec.Warning {
	return spec.Warning{
		Code: spec.WarningMultiplePrimaries, Object: object, Fix: fixPrimaries, Step: spec.Inspect(fixPrimaries, spec.AgentLogCommand),
		Message: noun + " " + spec.FirstFew(primaries) + " each have the primary role",
	}
}
