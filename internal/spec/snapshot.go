package spec

import (
	"maps"
	"strings"
)

// NewSnapshot combines a director's desired state and status.
func NewSnapshot(d Desired, s Status) Snapshot { return NextSnapshot(nil, d, s) }

// NextSnapshot is NewSnapshot, but shares what has not changed with the director's previous snapshot, which may be nil.
func NextSnapshot(previous *Snapshot, d Desired, s Status) Snapshot {
	snapshot := Snapshot{
		Name:          s.Name,
		Version:       s.Version,
		Revision:      d.Revision,
		Drift:         s.UnrepairedDrift(),
		WarningFields: s.WarningFields,
		Ownerships:    d.OwnershipReports(),
		Addresses:     s.Addresses,
		DefaultRoutes: s.DefaultRoutes,
		MissedChanges: d.MissedChanges(),
		MovesVIPs:     d.movesVIPs(),

		DerivedSync:       s.DerivedSync,
		RevertedDrift:     s.RevertedDrift,
		UnmanagedServices: s.IPVS.UnmanagedServices,

		// Provider 0.10.0 orders the directors of a verified write by this field.
		Verifies: true,
	}

	sameSpecs := previous != nil && previous.Revision == d.Revision
	if sameSpecs {
		snapshot.VirtualServers = make(map[string]VirtualServerSnapshot, len(previous.VirtualServers))
		for name, service := range previous.VirtualServers {
			snapshot.VirtualServers[name] = service.withStatus(s.VirtualServers[name])
		}
	}
	for _, k := range kinds {
		reusable := k.Kind == KindVirtualServer || k.Kind == KindRealServer
		if !sameSpecs || !reusable {
			k.addToSnapshot(&snapshot, d, s)
		}
	}

	// Plan notes change no revision, so this flag is never reused.
	for name, service := range snapshot.VirtualServers {
		service.EditPlanned = d.EditPlanned(name)
		if service.EditPlanned {
			snapshot.VirtualServers[name] = service
		}
	}
	return snapshot
}

// Specs returns the specs of a snapshot's objects.
func Specs[Spec, State any](objects map[string]Object[Spec, State]) map[string]Spec {
	all := make(map[string]Spec, len(objects))
	for name, o := range objects {
		all[name] = o.Spec
	}
	return all
}

// NewObject returns an object with its ETag.
func NewObject[Spec, State any](v Spec, state State) Object[Spec, State] {
	return Object[Spec, State]{Spec: v, Status: state, ETag: ETag(v)}
}

func instanceEntry(v VRRPInstance, s VRRPInstanceStatus) Object[VRRPInstance, VRRPInstanceState] {
	entry := NewObject(v, s.VRRPInstanceState)
	entry.SetWarnings(s.WarningDetails)
	return entry
}

func serviceEntry(v VirtualServer, s VirtualServerStatus) VirtualServerSnapshot {
	entry := NewObject(v, s.VirtualServerState)
	entry.SetWarnings(s.WarningDetails)
	return VirtualServerSnapshot{Object: entry, RealServers: map[string]Object[RealServer, RealServerState]{}}
}

// withStatus returns the same specs with another status. It copies the servers only if the state of one has changed.
func (v VirtualServerSnapshot) withStatus(s VirtualServerStatus) VirtualServerSnapshot {
	next := VirtualServerSnapshot{RealServers: v.RealServers}
	next.Spec = v.Spec
	next.ETag = v.ETag
	next.Status = s.VirtualServerState
	next.SetWarnings(s.WarningDetails)

	shared := true
	for address, server := range v.RealServers {
		if state := s.RealServers[address].RealServerState; state != server.Status {
			if shared {
				next.RealServers = maps.Clone(v.RealServers)
				shared = false
			}
			server.Status = state
			next.RealServers[address] = server
		}
	}
	return next
}

func scriptEntry(v CheckScript, s CheckScriptStatus) Object[CheckScript, CheckScriptState] {
	return NewObject(v, s.CheckScriptState)
}

func (s *Snapshot) addServers(d Desired, status Status) {
	// Most servers have the same spec, so the previous server's ETag usually saves a hash.
	var last Object[RealServer, RealServerState]
	for name, service := range s.VirtualServers {
		states := status.VirtualServers[name].RealServers
		for address, v := range d.RealServers[name] {
			if last.ETag == "" || last.Spec != v {
				last = NewObject(v, RealServerState{})
			}
			server := address.String()
			last.Status = states[server].RealServerState
			service.RealServers[server] = last
		}
	}
}

func (s *Snapshot) addGroups(d Desired, _ Status) {
	for name, group := range d.Groups {
		if service, ok := s.VirtualServers[name]; ok {
			service.RealServerGroup = true
			service.Discovery = group.Discovery
			s.VirtualServers[name] = service
		}
	}
}

func (s *Snapshot) addSettings(d Desired, status Status) {
	if d.IPVSSettings != nil {
		s.IPVSSettings = new(NewObject(*d.IPVSSettings, status.IPVSSettings))
	}
}

// WithHashesOfHidden returns a copy with the hashes that a caller needs if Hide is applied to the snapshot.
func (s *Snapshot) WithHashesOfHidden() *Snapshot {
	copied := *s
	copied.VirtualServers = maps.Clone(s.VirtualServers)
	for name, service := range s.VirtualServers {
		if SensitiveValues(service.Spec) != nil {
			service.HiddenEditTag = service.Spec.EditTag()
		}
		if service.RealServerGroup && SensitiveValues(service.RealServers) != nil {
			service.HiddenGroupETag = s.ETagOf(KindRealServerGroup, name)
		}
		copied.VirtualServers[name] = service
	}
	return &copied
}

// EditTag returns that of the spec on the director, even if some of its values are hidden.
func (v VirtualServerSnapshot) EditTag() string {
	if v.HiddenEditTag != "" {
		return v.HiddenEditTag
	}
	return v.Spec.EditTag()
}

// Service returns a virtual server. The snapshot may be nil.
func (s *Snapshot) Service(name string) (service VirtualServerSnapshot, ok bool) {
	if s != nil {
		service, ok = s.VirtualServers[name]
	}
	return service, ok
}

func (s *Snapshot) settings(string) (IPVSSettings, bool) {
	object, ok := dereference(s.IPVSSettings)
	return object.Spec, ok
}

func (s *Snapshot) server(key string) (RealServer, bool) {
	server, ok := s.serverEntry(key)
	return server.Spec, ok
}

func (s *Snapshot) serverEntry(key string) (Object[RealServer, RealServerState], bool) {
	service, address, _ := strings.Cut(key, "/")
	server, ok := s.VirtualServers[service].RealServers[address]
	return server, ok
}

func (s *Snapshot) group(name string) (RealServerGroup, bool) {
	service := s.VirtualServers[name]
	if service.Discovery != nil {
		return RealServerGroup{Servers: map[string]RealServer{}, Discovery: service.Discovery}, true
	}
	group := RealServerGroup{Servers: Specs(service.RealServers)}
	return group, service.RealServerGroup || len(group.Servers) > 0
}

// serverKeys returns the real servers that belong to no group.
func (s *Snapshot) serverKeys() (keys []string) {
	for name, service := range s.VirtualServers {
		if service.RealServerGroup {
			continue
		}
		for address := range service.RealServers {
			keys = append(keys, name+"/"+address)
		}
	}
	return keys
}

func (s *Snapshot) groupKeys() (keys []string) {
	for name, service := range s.VirtualServers {
		if service.RealServerGroup {
			keys = append(keys, name)
		}
	}
	return keys
}

// Servers returns the number of real servers. The snapshot may be nil.
func (s *Snapshot) Servers() (n int) {
	if s == nil {
		return 0
	}
	for _, service := range s.VirtualServers {
		n += len(service.RealServers)
	}
	return n
}
