package daemon

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The writes of the admission tests. Without options, each one is the object that newServingAgent starts with.

// The VIPs. The real servers have only the first.
const (
	initialVIP = "192.0.2.100"
	otherVIP   = "192.0.2.101"
)

// The real servers, which backends simulates.
var (
	// The old servers respond to /v1. The service starts with oldA and oldB.
	oldA = netip.MustParseAddrPort("192.0.2.21:80")
	oldB = netip.MustParseAddrPort("192.0.2.22:80")
	oldC = netip.MustParseAddrPort("192.0.2.23:80")

	oldAOnPort81 = netip.AddrPortFrom(oldA.Addr(), 81)
	oldBOnPort81 = netip.AddrPortFrom(oldB.Addr(), 81)

	// The new servers also respond to /v2.
	newA = netip.MustParseAddrPort("192.0.2.31:80")
	newB = netip.MustParseAddrPort("192.0.2.32:80")
	newC = netip.MustParseAddrPort("192.0.2.33:80")

	deadA = netip.MustParseAddrPort("192.0.2.91:80")
	deadB = netip.MustParseAddrPort("192.0.2.92:80")
)

type (
	servers = []netip.AddrPort
	weights = map[netip.AddrPort]int
)

// onlyOnce is the interval of all checks, so that no test depends on a later round.
const onlyOnce = spec.Duration(time.Hour)

// write is a request below /v1/. Without a body it is a DELETE.
type write struct{ path, body string }

// newWrite encodes an object after applying options to it.
func newWrite[T any](path string, object T, options ...func(*T)) write {
	for _, apply := range options {
		apply(&object)
	}

	body, err := spec.EncodeWithSecrets(object)
	if err != nil {
		panic(err)
	}
	return write{path, string(body)}
}

func (w write) dryRun() write { return write{w.path + "?dry_run=true", w.body} }

func httpCheck(path string) *spec.HealthCheck {
	check := spec.DefaultHealthCheck()
	check.Interval = onlyOnce
	check.HTTP = new(spec.DefaultHTTPCheck())
	check.HTTP.Path = path
	return &check
}

type serviceOption = func(*spec.VirtualServer)

// putService writes the virtual server "web".
func putService(options ...serviceOption) write {
	v := spec.DefaultVirtualServer()
	v.Address = netip.MustParseAddr(initialVIP)
	v.Port = 80
	v.ForwardingMethod = spec.DirectRouting
	v.HealthCheck = httpCheck("/v1")
	return newWrite("virtual-servers/web", v, options...)
}

func onOtherVIP(v *spec.VirtualServer)      { v.Address = netip.MustParseAddr(otherVIP) }
func onPort81(v *spec.VirtualServer)        { v.Port = 81 }
func usingNAT(v *spec.VirtualServer)        { v.ForwardingMethod = spec.NAT }
func failingOpen(v *spec.VirtualServer)     { v.FailOpen = &spec.FailOpen{} }
func requiringVIP(v *spec.VirtualServer)    { v.HealthCheck.RequireVIP = new(true) }
func withoutDraining(v *spec.VirtualServer) { v.DrainTimeout = 0 }

func withSorryServer(v *spec.VirtualServer) {
	v.SorryServer = &spec.SorryServer{Address: netip.MustParseAddr("192.0.2.39"), Port: 80}
}

func checkPath(path string) serviceOption {
	return func(v *spec.VirtualServer) { v.HealthCheck.HTTP.Path = path }
}

func quorum(weight int) serviceOption {
	return func(v *spec.VirtualServer) { v.Quorum.Weight = weight }
}

func hysteresis(weight int) serviceOption {
	return func(v *spec.VirtualServer) { v.Quorum.Hysteresis = weight }
}

func scheduler(name string) serviceOption {
	return func(v *spec.VirtualServer) { v.Scheduler = name }
}

type serverOption = func(*spec.RealServer)

const groupPath = "virtual-servers/web/real-servers"

func serverPath(server netip.AddrPort) string { return groupPath + "/" + server.String() }

func putServer(server netip.AddrPort, options ...serverOption) write {
	return newWrite(serverPath(server), spec.DefaultRealServer(), options...)
}

func deleteServer(server netip.AddrPort) write { return write{path: serverPath(server)} }

func asBackupServer(s *spec.RealServer) { s.Backup = true }

func weight(n int) serverOption {
	return func(s *spec.RealServer) { s.Weight = n }
}

func ownCheckPath(path string) serverOption {
	return func(s *spec.RealServer) { s.HealthCheck = httpCheck(path) }
}

// putGroup replaces all real servers.
func putGroup(members ...netip.AddrPort) write {
	return putGroupOf(spec.DefaultRealServer(), members...)
}

func putGroupOf(each spec.RealServer, members ...netip.AddrPort) write {
	group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
	for _, address := range members {
		group.Servers[address.String()] = each
	}
	return newWrite(groupPath, group)
}

type instanceOption = func(*spec.VRRPInstance)

func instanceOn(iface, vip string) spec.VRRPInstance {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID = 51
	v.Interface = iface
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix(vip + "/24")}
	return v
}

// putInstance writes the VRRP instance "web".
func putInstance(options ...instanceOption) write {
	return newWrite("vrrp-instances/web", instanceOn("eth0", initialVIP), options...)
}

func withOtherVIP(v *spec.VRRPInstance) {
	v.VirtualAddresses[0] = netip.MustParsePrefix(otherVIP + "/24")
}
func withOtherRouterID(v *spec.VRRPInstance) { v.VirtualRouterID = 52 }
func inSyncGroup(v *spec.VRRPInstance)       { v.SyncGroup = "group" }
func trackingScript(v *spec.VRRPInstance)    { v.TrackScripts = map[string]spec.Track{"gate": {}} }

func onInterface(name string) instanceOption {
	return func(v *spec.VRRPInstance) { v.Interface = name }
}

func priority(n int) instanceOption {
	return func(v *spec.VRRPInstance) { v.Priority = n }
}

func trackingInterface(name string, track spec.Track) instanceOption {
	return func(v *spec.VRRPInstance) { v.TrackInterfaces = map[string]spec.Track{name: track} }
}

func trackingService(track spec.Track) instanceOption {
	return func(v *spec.VRRPInstance) { v.TrackVirtualServers = map[string]spec.Track{"web": track} }
}

// alsoHolding adds excluded addresses.
func alsoHolding(addresses ...string) instanceOption {
	return func(v *spec.VRRPInstance) {
		for _, address := range addresses {
			v.ExcludedAddresses = append(v.ExcludedAddresses, spec.ExcludedAddress{Address: netip.MustParsePrefix(address + "/24")})
		}
	}
}

var (
	forwardingOn  = putSysctls(spec.IPVSSysctls{IPForward: new(true)})
	forwardingOff = putSysctls(spec.IPVSSysctls{IPForward: new(false)})
)

func putSysctls(sysctls spec.IPVSSysctls) write {
	return newWrite("ipvs-settings", spec.IPVSSettings{Sysctls: &sysctls})
}

// putScript writes the check script "gate". result is "pass" or "fail".
func putScript(result string) write {
	script := spec.DefaultCheckScript()
	script.Command = []string{"/etc/lvs-agent/scripts/gate", result}
	script.Interval = onlyOnce
	script.Timeout = onlyOnce
	return newWrite("check-scripts/gate", script)
}

// storedService stands for the hash of the stored virtual server in PlannedEdit.Updates, which a table cannot know.
const storedService = "stored"

// The edits that several tests plan.
var (
	updatesService = spec.PlannedEdit{Updates: storedService}
	replacesBoth   = replacesBothWith(newA, newB)
	dropsVIP       = spec.PlannedEdit{RemovesVIP: true}
	retiresWeb     = spec.PlannedEdit{Compound: true, RemovesVIP: true, Destroys: true, Removes: servers{oldA, oldB}}
	movesWeb       = spec.PlannedEdit{Compound: true, RemovesVIP: true, AddsVIP: true, Moves: true, Updates: storedService}
)

// replacesBothWith is the edit that removes the two initial servers and adds others.
func replacesBothWith(added ...netip.AddrPort) spec.PlannedEdit {
	edit := spec.PlannedEdit{Compound: true, Removes: servers{oldA, oldB}, Weights: weights{}}
	for _, server := range added {
		edit.Weights[server] = 1
	}
	return edit
}

// withServiceUpdate adds an update of the virtual server to an edit.
func withServiceUpdate(edit spec.PlannedEdit) spec.PlannedEdit {
	edit.Updates = storedService
	return edit
}

// planNote returns the note with which a plan announces its edit of the virtual server.
func (a *servingAgent) planNote(intent spec.PlanIntent, edit spec.PlannedEdit) write {
	if edit.Updates == storedService {
		service := a.sys.Store.Desired().VirtualServers["web"]
		edit.Updates = service.EditTag()
	}

	intent.Edit = &edit
	return newWrite("plan-notes", spec.PlanNoteRequest{Kind: spec.KindVirtualServer, Key: "web", PlanIntent: intent})
}
