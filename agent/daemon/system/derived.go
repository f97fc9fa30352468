package system

import (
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
	facts := recommended.Facts{HasPartners: len(s.Partners.Known()) > 0, CanDrain: s.Host.Detours != nil}

	// The remaining facts cost system calls, and few configurations depend on them.
	for _, v := range d.VirtualServers {
		if action, _ := v.FailureAction(spec.RealServer{}); v.Recommended && action == spec.Remove && v.CanQuiesce() {
			facts.ExpiresTemplates = s.Settings.ExpiresTemplates()
			facts.ExpiresConnections = s.Settings.ExpiresConnections()
			facts.HostExpiresConnections = s.Settings.HostExpiresConnections()
			break
		}
	}
	for _, script := range d.CheckScripts {
		if script.OtherHosts() != nil {
			interfaces, _ := s.Host.Interfaces() // the status logs the error
			facts.Addresses = d.OwnAddresses(interfaces)
			break
		}
	}
	return facts
}
