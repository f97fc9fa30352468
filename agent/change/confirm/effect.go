package confirm

import (
	"cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// effect is what the changes of one write mean for traffic.
type effect struct {
	// final means that the write must stand: it removes a fenced server or a key.
	final bool
	// service is the virtual server whose traffic may take another path, and hostWide means that any traffic may.
	service  string
	hostWide bool
	// instance is the changed VRRP instance, and added has the servers that get their first weight.
	instance string
	added    []spec.ServerKey
}

func (e effect) changesPath() bool { return e.service != "" || e.hostWide }

// effectOf judges the changes of a write. A field counts unless it is listed as harmless, so new fields are confirmed too.
// Taking a server out is an explicit request, and has no effect here.
func effectOf(before spec.Desired, changes []spec.Change) (e effect) {
	for _, c := range changes {
		switch c.Kind {
		case spec.KindRealServer:
			key, _ := spec.ParseServerKey(c.Key) // it was validated
			is, _ := c.Value.(spec.RealServer)
			e.addServer(before, key, is)
		case spec.KindVirtualServer:
			if is, exists := c.Value.(spec.VirtualServer); exists {
				e.addService(before, c.Key, is)
			}
		case spec.KindVRRPInstance:
			if is, exists := c.Value.(spec.VRRPInstance); exists {
				e.addInstance(before, c.Key, is)
			}
		case spec.KindIPVSSettings:
			e.hostWide = true
		}
	}
	return e
}

// addServer adds the change of a real server. A deleted one has the zero value.
func (e *effect) addServer(before spec.Desired, key spec.ServerKey, is spec.RealServer) {
	was, _ := before.RealServers.Get(key)
	service := before.VirtualServers[key.VirtualServer]
	_, staged := before.Stages[key.VirtualServer]

	becomesBackupServer := is.Backup && !was.Backup
	losesTraffic := is.Weight == 0 || becomesBackupServer
	if was.Weight > 0 && losesTraffic {
		e.final = e.final || service.Fences(was)
		return
	}
	if is.Weight == 0 {
		return
	}

	// Even a harmless write may end a stage, which puts the whole edit into effect.
	if staged || serverPath(was) != serverPath(is) {
		e.service = key.VirtualServer
		if was.Weight == 0 {
			e.added = append(e.added, key)
		}
	}
}

// addService adds the put of a virtual server. A new one has no traffic to lose.
func (e *effect) addService(before spec.Desired, name string, is spec.VirtualServer) {
	was, existed := before.VirtualServers[name]
	if !existed {
		return
	}

	_, staged := before.Stages[name]
	if staged || !spec.Equal(servicePath(was), servicePath(is)) {
		e.service = name
	}
}

// addInstance adds the put of a VRRP instance, if that is an update.
func (e *effect) addInstance(before spec.Desired, name string, is spec.VRRPInstance) {
	was, existed := before.VRRPInstances[name]
	if !existed {
		return
	}

	e.instance = name
	e.hostWide = !spec.Equal(instancePath(was), instancePath(is))
	e.final = removesKey(was, is)
}

// The following functions clear the fields that cannot change the path of a packet. Trials cover health checks and trackers.

func serverPath(v spec.RealServer) string { return spec.ETag(v.Only(spec.ChangesPath)) }

func servicePath(v spec.VirtualServer) spec.VirtualServer {
	v.HealthCheck = nil
	v.InitialState = ""
	v.OnFailure = ""
	v.DrainTimeout = 0
	v.SlowStart = 0
	v.Notify = nil

	// An access restriction does stop traffic, but it is an explicit request.
	v.Clients = nil

	return v
}

func instancePath(v spec.VRRPInstance) spec.VRRPInstance {
	v.Priority = 0
	v.Preempt = false
	v.PreemptDelay = 0
	v.Recommended = false
	v.YieldOn = nil
	v.DrainTimeout = nil
	v.AdvertisementInterval = 0
	v.GARP = spec.GARP{}

	v.ChecksumCompatibility = cmp.Or(v.ChecksumCompatibility, spec.ChecksumRFC9568)
	v.AuthPass = ""
	v.AuthPassVersion = 0
	v.AuthHMAC = nil

	v.ServicePorts = nil
	v.Notify = nil

	v.TrackScripts = nil
	v.TrackInterfaces = nil
	v.TrackVirtualServers = nil
	v.TrackPrimaryInterface = nil
	v.AcceptMode, v.WithoutSSH, v.IsGateway = new(v.Accepts()), nil, false

	// Joining a sync group has its own confirmation in stoppedGroup.
	v.SyncGroup = ""

	return v
}

func removesKey(was, is spec.VRRPInstance) bool {
	if was.AuthHMAC == nil {
		return false
	}

	for id := range was.AuthHMAC.Keys {
		if is.AuthHMAC == nil || is.AuthHMAC.Keys[id] == nil {
			return true
		}
	}
	return false
}
