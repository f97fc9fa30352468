package ipvs

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// realServerWarnings reports that a real server is in maintenance.
func realServerWarnings(s *spec.Snapshot, key string) spec.Warnings {
	k, err := spec.ParseServerKey(key)
	if err != nil {
		return nil
	}
	server := s.VirtualServers[k.VirtualServer].RealServers[k.Address.String()]
	if !inMaintenance(server.Status) {
		return nil
	}
	return spec.Warnings{maintenanceWarning(s, k.VirtualServer, k.Address.String())}
}

// realServerGroupWarnings reports which servers of a group are in maintenance.
func realServerGroupWarnings(s *spec.Snapshot, service string) (all spec.Warnings) {
	servers := s.VirtualServers[service].RealServers
	for _, address := range slices.Sorted(maps.Keys(servers)) {
		if inMaintenance(servers[address].Status) {
			all = append(all, maintenanceWarning(s, service, address))
		}
	}
	return all
}

func inMaintenance(s spec.RealServerState) bool {
	return s.Drain != nil && s.Drain.Kind == spec.DrainMaintenance
}

func maintenanceWarning(s *spec.Snapshot, service, address string) spec.Warning {
	v := s.VirtualServers[service].Spec
	return spec.Warning{
		Code: spec.WarningServerInMaintenance, Object: spec.KindRealServer.Named(service + "/" + address),
		Message: fmt.Sprintf("%s is in maintenance and gets no new connections%s", address, v.StillComing()),
		Fix:     spec.FixByRunning("to return it to service, run", fmt.Sprintf("lvs-agent drain --undo --cluster %s %s", service, address)),
	}
}

// virtualServerWarnings returns the director's warnings about a service, and those about its VIP.
func virtualServerWarnings(s *spec.Snapshot, name string) spec.Warnings {
	return slices.Concat(s.VirtualServers[name].WarningDetails, addressWarnings(s, name))
}

// addressWarnings reports that no VRRP instance has the address of a service. A director without any instance gets its
// traffic in another way, and so does one with an instance without addresses, whose hooks move them.
func addressWarnings(s *spec.Snapshot, name string) spec.Warnings {
	address := s.VirtualServers[name].Spec.Address
	if len(s.VRRPInstances) == 0 || !address.IsValid() || serving.Manages(s, address) {
		return nil
	}
	for _, instance := range s.VRRPInstances {
		if len(instance.Spec.VirtualAddresses) == 0 {
			return nil
		}
	}
	return spec.Warnings{{
		Code: spec.WarningAddressElsewhere, Object: spec.KindVirtualServer.Named(name),
		Message: fmt.Sprintf("no VRRP instance has the address %s: the service is unreachable unless the address is "+
			"routed to the director in another way", address),
	}}
}

// suppressible lists the codes that lvs_virtual_server accepts in meant.
var suppressible = lifecycle.Suppressible{
	spec.WarningAddressElsewhere: "no VRRP instance has the VIP",
	spec.WarningNotRedundant:     "no second director can serve it",
	spec.WarningUnconfirmed:      "no backup director can test a change by connecting to the VIP",
	spec.WarningNoHealthCheck:    "no effect, because only `lvs-agent doctor` reports it",
	spec.WarningServiceDown:      "the service is down",
	spec.WarningTCPCheckOfMySQL:  "a `tcp` check connects to port 3306",
}

// suppressibleOfServers lists the codes that lvs_real_server and lvs_real_server_group accept in meant.
var suppressibleOfServers = lifecycle.Suppressible{
	spec.WarningNATServerShared: "another `nat` service has the same server and port",
	spec.WarningUnconfirmed:     suppressible[spec.WarningUnconfirmed],
}

func reviewGroup(p *impact.Plan, c impact.Change[spec.RealServerGroup]) lifecycle.Findings {
	return lifecycle.Findings{Doubts: p.SharedNATServer(c, "/servers")}
}

func reviewServer(p *impact.Plan, c impact.Change[spec.RealServer]) lifecycle.Findings {
	return lifecycle.Findings{Doubts: p.SharedNATServer(asGroup(c), "/port")}
}

// ConfigWarnings reports a health check that gets the directors blocked.
func (m *virtualServerModel) ConfigWarnings() spec.Warnings {
	if v := m.ToSpec(""); v.HealthCheck != nil && v.HealthCheck.AbortsMySQLHandshake(v.Port) {
		return spec.Warnings{spec.HandshakeWarning(spec.KindVirtualServer.Named(m.Key()), "/health_check")}
	}
	return nil
}

// ConfigWarnings reports a health check that gets the directors blocked.
func (m *realServerModel) ConfigWarnings() spec.Warnings {
	key, _ := spec.ParseServerKey(m.Key()) // an unknown address leaves only the check's own port
	if v := m.ToSpec(""); v.HealthCheck != nil && v.HealthCheck.AbortsMySQLHandshake(int(key.Address.Port())) {
		return spec.Warnings{spec.HandshakeWarning(spec.KindRealServer.Named(m.Key()), "/health_check")}
	}
	return nil
}
