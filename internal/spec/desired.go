package spec

// Desired is the desired state of a director. It is shared between goroutines: Clone it before writing to its maps.
type Desired struct {
	// Revision counts the changes since the state was first stored, from 0.
	Revision       uint64
	VRRPInstances  map[string]VRRPInstance
	VirtualServers map[string]VirtualServer
	RealServers    Servers[RealServer]
	// Groups are the virtual servers whose real servers are a group.
	Groups map[string]Owned
	// Drains are the real servers in maintenance or removal. The latter are not in RealServers.
	Drains       Servers[Drain]
	CheckScripts map[string]CheckScript
	// Creations record which requests created objects, by CreationKey.
	Creations map[string]Creation
	// Ownerships record which Terraform resources own the objects.
	Ownerships Ownerships
	// PlanNotes record what Terraform plans intend for the objects.
	PlanNotes PlanNotes
	// Stages have the previous forms of virtual servers that are still in service, by name.
	Stages map[string]Stage
	// Missed has the changes that other directors have missed, by ID.
	Missed map[string]MissedChange
	// IPVSSettings is nil if the settings are not managed.
	IPVSSettings *IPVSSettings
	// AnycastAddresses are announced to BGPPeers.
	BGPPeers         map[string]BGPPeer
	AnycastAddresses map[string]AnycastAddress
}

// Clone returns a copy whose maps may be written to.
func (d Desired) Clone() Desired {
	for _, kind := range StoredKinds() {
		kind.storage().clone(&d)
	}
	return d
}

// Of returns the part that is about these virtual servers, together with all objects that belong to no virtual server.
// It shares maps with the receiver: do not write to them.
func (d Desired) Of(virtualServers ...string) Desired {
	d.VirtualServers = partOf(d.VirtualServers, virtualServers)
	d.Groups = partOf(d.Groups, virtualServers)
	d.RealServers = partOf(d.RealServers, virtualServers)
	d.Drains = partOf(d.Drains, virtualServers)
	return d
}

func partOf[M ~map[string]V, V any](m M, names []string) M {
	part := make(M, len(names))
	for _, name := range names {
		if v, ok := m[name]; ok {
			part[name] = v
		}
	}
	return part
}

// Objects returns the number of objects that count toward limits.objects.
func (d Desired) Objects() (n int) {
	for _, k := range kinds {
		if k.counted {
			n += k.storage.count(&d)
		}
	}
	return n
}

// Has reports whether an API object exists, and whether Objects counts its kind. The key is that of a Change.
func (d Desired) Has(kind Kind, key string) (exists, counts bool) {
	k := kind.info()
	if k == nil {
		return false, false
	}
	_, exists = k.storage.get(&d, key)
	return exists, k.counted
}

// Only returns a state that contains just one API object of the receiver, or nothing if there is no such object.
func (d Desired) Only(kind Kind, key string) (only Desired) {
	if k := kind.info(); k != nil {
		if value, ok := k.storage.get(&d, key); ok {
			only, _ = only.With(Change{Kind: kind, Key: key, Value: value}) // a stored key and value are valid
		}
	}
	return only
}

// Tracked reports whether the priority of a VRRP instance depends on the virtual server.
func (d Desired) Tracked(virtualServer string) bool {
	for _, v := range d.VRRPInstances {
		if _, tracks := v.TrackVirtualServers[virtualServer]; tracks {
			return true
		}
	}
	return false
}

// ServersOf returns the keys of a service's real servers in order.
func (d Desired) ServersOf(service string) []ServerKey {
	return partOf(d.RealServers, []string{service}).keys()
}
