package spec

// Kinds of API objects.
const (
	KindVRRPInstance  Kind = "vrrp_instance"
	KindVirtualServer Kind = "virtual_server"
	KindRealServer    Kind = "real_server"
	// KindRealServerGroup is all real servers of a virtual server, whose name is its key.
	KindRealServerGroup Kind = "real_server_group"
	KindCheckScript     Kind = "check_script"
	KindIPVSSettings    Kind = "ipvs_settings"
	KindAnycastAddress  Kind = "anycast_address"
	KindBGPPeer         Kind = "bgp_peer"
)

// Kinds of records that are stored alongside objects and have no route: see Drain, Creation, Ownership and PlanNote.
const (
	KindDrain     Kind = "drain"
	KindCreation  Kind = "creation"
	KindOwnership Kind = "ownership"
	KindPlanNote  Kind = "plan_note"
	KindStage     Kind = "stage"

	KindMissedChange Kind = "missed_change"
)

// kinds is the table of API objects, in display order. A kind follows the one that contains it.
var kinds = []*KindInfo{
	&VRRPInstanceKind.KindInfo,
	&VirtualServerKind.KindInfo,
	&RealServerKind.KindInfo,
	&RealServerGroupKind.KindInfo,
	&CheckScriptKind.KindInfo,
	&IPVSSettingsKind.KindInfo,
	&AnycastAddressKind.KindInfo,
	&BGPPeerKind.KindInfo,
}

// records is the table of the other stored kinds.
var records = map[Kind]storage{
	KindDrain:     byServer[Drain](func(d *Desired) *Servers[Drain] { return &d.Drains }),
	KindCreation:  byName[Creation](func(d *Desired) *map[string]Creation { return &d.Creations }),
	KindOwnership: byScope[Ownerships, Ownership]{func(d *Desired) *Ownerships { return &d.Ownerships }, splitOwnershipKey},
	KindPlanNote:  byScope[PlanNotes, PlanNote]{func(d *Desired) *PlanNotes { return &d.PlanNotes }, splitPlanNoteKey},
	KindStage:     byName[Stage](func(d *Desired) *map[string]Stage { return &d.Stages }),

	KindMissedChange: byName[MissedChange](func(d *Desired) *map[string]MissedChange { return &d.Missed }),
}

// VRRPInstanceKind describes VRRP instances.
var VRRPInstanceKind = namedKind[VRRPInstance, VRRPInstanceStatus, Object[VRRPInstance, VRRPInstanceState]]{
	KindInfo: KindInfo{
		Kind: KindVRRPInstance, Noun: "VRRP instance", Route: "/v1/vrrp-instances/{name}", Label: "instance",
		Renamable: true, renameDependents: Desired.renameFollowed, InUse: Desired.instanceInUse,
		hooks: func(d Desired, name string) map[string]Hook { return d.VRRPInstances[name].Notify },
	},
	validate: (*VRRPInstance).Validate,
	fit:      Desired.FitVRRPInstance,
	desired:  func(d *Desired) *map[string]VRRPInstance { return &d.VRRPInstances },
	status:   func(s Status) map[string]VRRPInstanceStatus { return s.VRRPInstances },
	snapshot: func(s *Snapshot) *map[string]Object[VRRPInstance, VRRPInstanceState] { return &s.VRRPInstances },
	entry:    instanceEntry,
}.describe()

// VirtualServerKind describes virtual servers.
var VirtualServerKind = namedKind[VirtualServer, VirtualServerStatus, VirtualServerSnapshot]{
	KindInfo: KindInfo{
		Kind: KindVirtualServer, Noun: "virtual server", Route: "/v1/virtual-servers/{name}", Label: "virtual_server",
		Renamable: true, renameDependents: Desired.renameServiceDependents,
		hooks: func(d Desired, name string) map[string]Hook { return d.VirtualServers[name].Notify },
	},
	validate: (*VirtualServer).Validate,
	fit:      Desired.FitVirtualServer,
	desired:  func(d *Desired) *map[string]VirtualServer { return &d.VirtualServers },
	status:   func(s Status) map[string]VirtualServerStatus { return s.VirtualServers },
	snapshot: func(s *Snapshot) *map[string]VirtualServerSnapshot { return &s.VirtualServers },
	entry:    serviceEntry,
}.describe()

// CheckScriptKind describes check scripts.
var CheckScriptKind = namedKind[CheckScript, CheckScriptStatus, Object[CheckScript, CheckScriptState]]{
	KindInfo: KindInfo{Kind: KindCheckScript, Noun: "check script", Route: "/v1/check-scripts/{name}", Label: "check_script"},
	validate: (*CheckScript).Validate,
	fit:      Desired.FitCheckScript,
	desired:  func(d *Desired) *map[string]CheckScript { return &d.CheckScripts },
	status:   func(s Status) map[string]CheckScriptStatus { return s.CheckScripts },
	snapshot: func(s *Snapshot) *map[string]Object[CheckScript, CheckScriptState] { return &s.CheckScripts },
	entry:    scriptEntry,
}.describe()

// AnycastAddressKind describes anycast addresses.
var AnycastAddressKind = namedKind[AnycastAddress, AnycastAddressState, Object[AnycastAddress, AnycastAddressState]]{
	KindInfo: KindInfo{
		Kind: KindAnycastAddress, Noun: "anycast address", Route: "/v1/anycast-addresses/{name}", Label: "anycast_address",
		Renamable: true,
		hooks:     func(d Desired, name string) map[string]Hook { return d.AnycastAddresses[name].Notify },
		Problem:   WarningAnycastNotAdvertised,
	},
	validate:  (*AnycastAddress).Validate,
	fit:       Desired.FitAnycastAddress,
	desired:   func(d *Desired) *map[string]AnycastAddress { return &d.AnycastAddresses },
	status:    func(s Status) map[string]AnycastAddressState { return s.AnycastAddresses },
	snapshot:  func(s *Snapshot) *map[string]Object[AnycastAddress, AnycastAddressState] { return &s.AnycastAddresses },
	entry:     NewObject[AnycastAddress, AnycastAddressState],
	condition: AnycastAddressState.condition,
}.describe()

// BGPPeerKind describes BGP peers.
var BGPPeerKind = namedKind[BGPPeer, BGPPeerState, Object[BGPPeer, BGPPeerState]]{
	KindInfo: KindInfo{
		Kind: KindBGPPeer, Noun: "BGP peer", Route: "/v1/bgp-peers/{name}", Label: "bgp_peer",
		Renamable: true, renameDependents: Desired.renameAdvertisedTo, InUse: Desired.peerInUse,
		Problem: WarningBGPSession,
	},
	validate:  (*BGPPeer).Validate,
	fit:       Desired.FitBGPPeer,
	desired:   func(d *Desired) *map[string]BGPPeer { return &d.BGPPeers },
	status:    func(s Status) map[string]BGPPeerState { return s.BGPPeers },
	snapshot:  func(s *Snapshot) *map[string]Object[BGPPeer, BGPPeerState] { return &s.BGPPeers },
	entry:     NewObject[BGPPeer, BGPPeerState],
	condition: BGPPeerState.condition,
}.describe()

// RealServerKind describes individual real servers. Their key is a ServerKey.
var RealServerKind = &Descriptor[RealServer, RealServerStatus]{
	KindInfo: KindInfo{
		Kind: KindRealServer, Noun: "real server", Route: "/v1/virtual-servers/{name}/real-servers/{server}",
		Label: "virtual_server", counted: true,
		storage:       byServer[RealServer](func(d *Desired) *Servers[RealServer] { return &d.RealServers }),
		addToSnapshot: (*Snapshot).addServers,
		etagIn: func(s *Snapshot, key string) string {
			server, found := s.serverEntry(key)
			return etagIfFound(server.Spec, server.ETag, found)
		},
	},
	ValidateKey: func(key string) FieldErrors {
		if _, err := ParseServerKey(key); err != nil {
			return FieldErrors{{Pointer: "/address", Detail: err.Error()}}
		}
		return nil
	},
	Validate: func(key string, v *RealServer) FieldErrors { return v.Validate(serverKeyOrZero(key).Address) },
	Fit:      func(d Desired, key string, v RealServer) Fit { return d.FitRealServer(serverKeyOrZero(key), v) },
	Find:     func(d Desired, key string) (RealServer, bool) { return d.RealServers.Get(serverKeyOrZero(key)) },
	State: func(s Status, key string) RealServerStatus {
		k := serverKeyOrZero(key)
		return s.VirtualServers[k.VirtualServer].RealServers[k.Address.String()]
	},
	InSnapshot:   (*Snapshot).server,
	SnapshotKeys: (*Snapshot).serverKeys,
}

// RealServerGroupKind describes groups of real servers. Only a marker and its discovery rule are stored for a group.
// Individual servers are found as a group too, so that creating a group cannot take them over by accident.
var RealServerGroupKind = &Descriptor[RealServerGroup, RealServerGroupStatus]{
	KindInfo: KindInfo{
		Kind: KindRealServerGroup, Noun: "real server group", Route: "/v1/virtual-servers/{name}/real-servers",
		Label:         "virtual_server",
		storage:       byName[Owned](func(d *Desired) *map[string]Owned { return &d.Groups }),
		addToSnapshot: (*Snapshot).addGroups,
		etagIn: func(s *Snapshot, name string) string {
			group, _ := s.group(name)
			return etagIfFound(group, s.VirtualServers[name].HiddenGroupETag, s.VirtualServers[name].RealServerGroup)
		},
	},
	ValidateKey: ValidateName,
	Validate:    func(_ string, v *RealServerGroup) FieldErrors { return v.Validate() },
	Fit:         Desired.FitRealServerGroup,
	Find: func(d Desired, key string) (RealServerGroup, bool) {
		group, owned := d.Group(key)
		return group, owned || len(group.Servers) > 0
	},
	State: func(s Status, key string) RealServerGroupStatus {
		return RealServerGroupStatus{RealServers: s.VirtualServers[key].RealServers}
	},
	InSnapshot:   (*Snapshot).group,
	SnapshotKeys: (*Snapshot).groupKeys,
}

// IPVSSettingsKind describes the IPVS settings, a singleton whose key is IPVSSettingsKey.
var IPVSSettingsKind = &Descriptor[IPVSSettings, IPVSSettingsState]{
	KindInfo: KindInfo{
		Kind: KindIPVSSettings, Noun: "IPVS settings", Route: "/v1/ipvs-settings",
		storage:       singleton[IPVSSettings]{func(d *Desired) **IPVSSettings { return &d.IPVSSettings }, IPVSSettingsKey},
		addToSnapshot: (*Snapshot).addSettings,
		etagIn: func(s *Snapshot, _ string) string {
			settings, found := dereference(s.IPVSSettings)
			return etagIfFound(settings.Spec, settings.ETag, found)
		},
	},
	ValidateKey: func(string) FieldErrors { return nil },
	Validate:    func(_ string, v *IPVSSettings) FieldErrors { return v.Validate() },
	Fit:         func(d Desired, _ string, v IPVSSettings) Fit { return d.FitIPVSSettings(v) },
	Find:        func(d Desired, _ string) (IPVSSettings, bool) { return dereference(d.IPVSSettings) },
	State:       func(s Status, _ string) IPVSSettingsState { return s.IPVSSettings },
	InSnapshot:  (*Snapshot).settings,
	SnapshotKeys: func(s *Snapshot) []string {
		if s.IPVSSettings == nil {
			return nil
		}
		return []string{IPVSSettingsKey}
	},
}
