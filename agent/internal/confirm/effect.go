package confirm

import (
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
			was, existed := before.VirtualServers[c.Key]
			_, staged := before.Stages[c.Key]
			if is, exists := c.Value.(spec.VirtualServer); existed && exists && (staged || !spec.Equal(servicePath(was), servicePath(is))) {
				e.service = c.Key
			}
		case spec.KindVRRPInstance:
			was, existed := before.VRRPInstances[c.Key]
			if is, exists := c.Value.(spec.VRRPInstance); existed && exists {
				e.instance, e.hostWide, e.final = c.Key, !spec.Equal(instancePath(was), instancePath(is)), removesKey(was, is)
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
	switch {
	case was.Weight > 0 && (is.Weight == 0 || is.Backup && !was.Backup):
		e.final = e.final || service.Fences(was)
	case is.Weight > 0 && (staged || serverPath(was) != serverPath(is)):
		if e.service = key.VirtualServer; was.Weight == 0 {
			e.added = append(e.added, key)
		}
	}
}

// The following functions clear the fields that cannot change the path of a packet. Trials cover health checks and trackers.

func serverPath(v spec.RealServer) string {
	v.Description, v.HealthCheck, v.InitialState, v.OnFailure, v.DrainTimeout, v.SlowStart = "", nil, "", "", nil, nil
	return spec.ETag(v)
}

func servicePath(v spec.VirtualServer) spec.VirtualServer {
	v.HealthCheck, v.InitialState, v.OnFailure, v.DrainTimeout, v.SlowStart, v.Notify = nil, "", "", 0, 0, nil
	v.Clients = nil // a restriction is an explicit request
	return v
}

func instancePath(v spec.VRRPInstance) spec.VRRPInstance {
	v.Priority, v.Preempt, v.PreemptDelay, v.AdvertisementInterval, v.GARP = 0, false, 0, 0, spec.GARP{}
	v.AuthPass, v.AuthPassVersion, v.AuthHMAC, v.ServicePorts, v.Notify = "", 0, nil, nil, nil
	v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers, v.TrackPrimaryInterface, v.SyncGroup = nil, nil, nil, nil, ""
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
