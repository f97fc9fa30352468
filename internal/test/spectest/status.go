package spectest

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Status returns the status of the virtual server, given the results of its health checks.
func Status(d spec.Desired, healthy func(netip.AddrPort) bool) spec.VirtualServerStatus {
	service, backups, passing := d.VirtualServers["web"], 0, 0
	status := spec.VirtualServerStatus{Identity: service.Identity(), RealServers: map[string]spec.RealServerStatus{}}
	for address, server := range d.RealServers["web"] {
		state := spec.RealServerState{Healthy: healthy(address)}
		if _, drained := d.Drains["web"][address]; drained {
			state.Drain = &spec.DrainState{Kind: spec.DrainMaintenance}
		} else if state.Healthy {
			state.Weight, backups = server.Weight, backups+server.Weight-server.PrimaryWeight()
			status.LiveWeight += server.PrimaryWeight()
			passing++
		}
		status.RealServers[address.String()] = spec.RealServerStatus{RealServerState: state}
	}
	status.State, status.FailingOpen = spec.ServiceUp, service.FailOpen.Applies(passing, len(status.RealServers))
	needed := service.Quorum.Weight - service.Quorum.Hysteresis
	if status.LiveWeight < needed {
		status.LiveWeight, status.BackupsActive = status.LiveWeight+backups, backups > 0
	}
	if status.LiveWeight < needed && !status.FailingOpen {
		status.State, status.SorryServer = spec.ServiceDown, service.SorryServer != nil
	}
	if stage, staged := d.Stages["web"]; staged {
		status.StagedUntil = stage.Deadline()
	}
	return status
}

// Alive is false for the real servers from number 90 up, which tests use as dead ones.
func Alive(address netip.AddrPort) bool { return address.Addr().As4()[3] < 90 }

// Snapshot returns the snapshot of a director that holds or announces the VIPs of the active objects.
func Snapshot(d spec.Desired, active ...string) *spec.Snapshot {
	status := spec.Status{Version: "test", VirtualServers: map[string]spec.VirtualServerStatus{"web": Status(d, Alive)}}
	status.VRRPInstances, status.AnycastAddresses = map[string]spec.VRRPInstanceStatus{}, map[string]spec.AnycastAddressState{}
	for _, object := range d.VIPObjects() {
		instance, anycast := spec.InstanceBackup, spec.AnycastNoPeer
		if slices.Contains(active, object.Name) {
			instance, anycast = spec.InstanceActive, spec.AnycastAdvertised
		}
		status.VRRPInstances[object.Name] = spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{State: instance}}
		status.AnycastAddresses[object.Name] = spec.AnycastAddressState{State: anycast}
	}
	return new(spec.NewSnapshot(d, status))
}
