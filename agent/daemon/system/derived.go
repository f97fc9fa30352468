package system

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has what package recommended needs to know about this director.

// KubeProxyInterface exists where kube-proxy runs in IPVS mode.
const KubeProxyInterface = "kube-ipvs0"

// HasKubeProxy implements ipvssettings.Config.HasKubeProxy.
func (s *System) HasKubeProxy() bool {
	interfaces, _ := s.Host.Interfaces() // the status logs the error
	_, has := interfaces[KubeProxyInterface]
	return has
}

// Facts returns the present facts. It does not block.
func (s *System) Facts(d spec.Desired) recommended.Facts {
	facts := recommended.Facts{
		HasPartners:  len(s.Partners.Known()) > 0,
		CanDrain:     s.Host.Detours != nil,
		CannotFilter: s.Host.Links.CannotFilter(),
		ReachedApart: s.Members.ReachedApart(d),
	}

	// The remaining facts cost system calls, so they are read only if some object may depend on them.
	if len(d.VirtualServers) > 0 {
		facts.ExpiresTemplates = s.Settings.ExpiresTemplates()
		facts.ExpiresConnections = s.Settings.ExpiresConnections()
		facts.HostExpiresConnections = s.Settings.HostExpiresConnections()
	}

	probesOtherHost := false
	for _, script := range d.CheckScripts {
		probesOtherHost = probesOtherHost || script.OtherHosts() != nil
	}
	if mayBeServer := len(d.VirtualServers) > 0 && len(d.VRRPInstances) > 0; mayBeServer || probesOtherHost {
		facts.Addresses = s.ownAddresses(d)
		facts.SharesIPVS = mayBeServer && s.Balancer.SharesTable()
	}
	return facts
}

func (s *System) ownAddresses(d spec.Desired) []netip.Addr {
	interfaces, _ := s.Host.Interfaces() // the status logs the error
	return d.OwnAddresses(interfaces)
}
