// Package recommended derives the safe value of what a recommended object omits. Its functions are pure: they depend only on the
// stored configuration and on Facts. An explicit value always wins. docs/decisions/defaults.md has the reasons.
package recommended

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Facts is what the rules need to know about a director.
type Facts struct {
	// HasPartners means that it knows another director.
	HasPartners bool
	// CanDrain means that it can forward and reset the connections of a former active director.
	CanDrain bool
	// ExpiresTemplates means that net.ipv4.vs.expire_quiescent_template is on.
	ExpiresTemplates bool
	// ExpiresConnections means that net.ipv4.vs.expire_nodest_conn is on, and HostExpiresConnections that the host's operator or
	// another program has turned it on.
	ExpiresConnections, HostExpiresConnections bool
	// Addresses are its own, without the VIPs.
	Addresses []netip.Addr
	// SharesIPVS means that another program is known to have IPVS services.
	SharesIPVS bool
	// CannotFilter means that the kernel has rejected the nftables table that closes ports of the VIPs.
	CannotFilter bool
	// ReachedApart has the instances whose other members are all agents that have responded without the link of the adverts.
	ReachedApart map[string]bool
}

// Usual returns the facts of a director in a working pair, for a caller that knows none.
func Usual() Facts {
	return Facts{HasPartners: true, CanDrain: true, ExpiresTemplates: true, ExpiresConnections: true}
}

// Values has what is derived, by object. An object without any derived value has no entry.
type Values struct {
	Instances map[string]*spec.DerivedInstance
	Services  map[string]*spec.DerivedService
}

// Derive returns the configuration that a director runs, and the values by which it differs from the stored one.
func Derive(stored spec.Desired, facts Facts) (spec.Desired, Values) {
	d := DerivationOf(stored, facts)
	return d.Desired, d.Values
}

// DerivationOf is Derive with all results.
func DerivationOf(stored spec.Desired, facts Facts) Derivation {
	d, _ := new(Deriver).Update(stored, facts, Changes{Other: true})
	return d
}

// WithoutDrains returns running instances without their derived drain_timeout.
func (values Values) WithoutDrains(running map[string]spec.VRRPInstance) map[string]spec.VRRPInstance {
	all := maps.Clone(running)
	for name, v := range all {
		if derived := values.Instances[name]; derived != nil && derived.DrainTimeout != nil {
			v.DrainTimeout = nil
			all[name] = v
		}
	}
	return all
}

// sysctlsOf returns the zero value if none is configured.
func sysctlsOf(d spec.Desired) spec.IPVSSysctls {
	if d.IPVSSettings == nil || d.IPVSSettings.Sysctls == nil {
		return spec.IPVSSysctls{}
	}
	return *d.IPVSSettings.Sysctls
}
