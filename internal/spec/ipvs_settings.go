package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// IPVSSettingsKey is the key of a director's only IPVSSettings.
const IPVSSettingsKey = "default"

// IPVSSettings are the host-wide IPVS settings of a director. An omitted setting is not changed. Removing a setting, or the
// whole object, restores the original value, except that IP forwarding and conntrack stay on.
type IPVSSettings struct {
	ConnectionSync *ConnectionSync `json:"connection_sync,omitzero" required:"false" doc:"synchronizes connections with other directors, so that they survive a failover"`
	Timeouts       *IPVSTimeouts   `json:"timeouts,omitzero" required:"false" doc:"how long idle connections are kept"`
	Sysctls        *IPVSSysctls    `json:"sysctls,omitzero" required:"false" doc:"kernel settings: net.ipv4.vs.* and IP forwarding"`
}

// ConnectionSync runs the kernel's two sync daemons: the master sends connections to other directors, and the backup
// receives theirs.
type ConnectionSync struct {
	Interface string     `json:"interface" doc:"network interface for sync messages; an IPv4 group requires it to have an IPv4 address"`
	Follow    string     `json:"follow,omitempty" doc:"VRRP instance: the master daemon runs while it is active here, and the backup daemon otherwise; if omitted, both always run"`
	SyncID    int        `json:"sync_id" minimum:"0" maximum:"255" required:"false" default:"0" doc:"ID in the messages; a backup accepts only messages with its ID, or all messages with 0"`
	Group     netip.Addr `json:"group" required:"false" doc:"default 224.0.0.81; multicast address of the messages, IPv4 or IPv6"`
	Port      int        `json:"port" minimum:"1" maximum:"65535" required:"false" default:"8848" doc:"UDP port of the messages"`
	TTL       int        `json:"ttl" minimum:"1" maximum:"255" required:"false" default:"1" doc:"TTL or hop limit of the messages"`
	Refresh   *Duration  `json:"refresh,omitzero" required:"false" doc:"how often this director resends a connection with traffic, so that other directors do not expire it; if unset, every minute"`
	MaxLength int        `json:"max_length,omitzero" minimum:"1024" maximum:"65487" required:"false" doc:"maximum size of a message in bytes; defaults to what fits in 1500 bytes with headers"`
}

// IPVSTimeouts are times in whole seconds, 1s to 576h.
type IPVSTimeouts struct {
	TCP    *Duration `json:"tcp,omitzero" required:"false" doc:"of an established TCP connection; the kernel's default is 15m"`
	TCPFin *Duration `json:"tcp_fin,omitzero" required:"false" doc:"of a TCP connection after a FIN; the kernel's default is 2m"`
	UDP    *Duration `json:"udp,omitzero" required:"false" doc:"of a UDP flow; the kernel's default is 5m"`
}

// IPVSSysctls have the kernel's names (Documentation/networking/ipvs-sysctl.rst).
type IPVSSysctls struct {
	ExpireNodestConn        *bool `json:"expire_nodest_conn,omitzero" required:"false" doc:"expire the connections of a removed real server immediately, instead of waiting for it to return"`
	ExpireQuiescentTemplate *bool `json:"expire_quiescent_template,omitzero" required:"false" doc:"expire persistence to a real server with weight 0 immediately"`
	ConnReuseMode           *int  `json:"conn_reuse_mode,omitzero" minimum:"0" maximum:"3" required:"false" doc:"handling of a new connection that reuses a recent port: 0 keeps the previous server, 1 reschedules it, 2 also reschedules after a FIN"`
	SloppyTCP               *bool `json:"sloppy_tcp,omitzero" required:"false" doc:"any TCP packet, not only a SYN, may begin a connection"`
	ScheduleICMP            *bool `json:"schedule_icmp,omitzero" required:"false" doc:"ICMP errors, such as those of path MTU discovery, are sent to the real server also for a connection that is not known here"`
	Conntrack               *bool `json:"conntrack,omitzero" required:"false" doc:"connections are kept in conntrack, too, so that netfilter rules see them"`
	IPForward               *bool `json:"ip_forward,omitzero" required:"false" doc:"the host forwards IPv4 packets (net.ipv4.ip_forward), as forwarding_method nat needs"`
	IPv6Forward             *bool `json:"ipv6_forward,omitzero" required:"false" doc:"the host forwards IPv6 packets (net.ipv6.conf.all.forwarding)"`
	IPNonlocalBind          *bool `json:"ip_nonlocal_bind,omitzero" required:"false" doc:"programs may bind an IPv4 address that the host does not have, such as a VIP on a backup (net.ipv4.ip_nonlocal_bind)"`
	IPv6NonlocalBind        *bool `json:"ipv6_nonlocal_bind,omitzero" required:"false" doc:"the same for IPv6 (net.ipv6.ip_nonlocal_bind)"`
	AcceptLocal             *bool `json:"accept_local,omitzero" required:"false" doc:"accept packets from the host's own addresses, so that programs on the active director can use a dr or tunnel service (net.ipv4.conf.all.accept_local)"`
}

// Limits of the settings.
const (
	// The kernel rejects more seconds than INT_MAX / HZ, 24 days and 20 hours at 1000 Hz.
	maxIPVSTimeout = 24 * 24 * time.Hour
	// A backup takes no less than 1024, and a message over IPv6 no more than 65535 with its headers.
	minSyncLength = 1024
	maxSyncLength = 65487
)

// DefaultConnectionSync returns the kernel's defaults (IP_VS_SYNC_GROUP, IP_VS_SYNC_PORT).
func DefaultConnectionSync() ConnectionSync {
	return ConnectionSync{Group: netip.AddrFrom4([4]byte{224, 0, 0, 81}), Port: 8848, TTL: 1}
}

// UnmarshalJSONFrom fills in the defaults.
func (v *ConnectionSync) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain ConnectionSync
	*v = DefaultConnectionSync()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// Validate reports all invalid fields. Only the director can check that its kernel and host support the settings.
func (v *IPVSSettings) Validate() FieldErrors {
	var errs FieldErrors
	if s := v.ConnectionSync; s != nil {
		errs = append(errs, s.validate().Under("/connection_sync")...)
	}
	if t := v.Timeouts; t != nil {
		errs.timeout("/timeouts/tcp", t.TCP)
		errs.timeout("/timeouts/tcp_fin", t.TCPFin)
		errs.timeout("/timeouts/udp", t.UDP)
	}
	if s := v.Sysctls; s != nil && s.ConnReuseMode != nil {
		errs.within("/sysctls/conn_reuse_mode", *s.ConnReuseMode, 0, 3)
	}
	return errs
}

func (v *ConnectionSync) validate() FieldErrors {
	var errs FieldErrors
	if v.Interface == "" {
		errs.add("/interface", "an interface is required, such as eth0")
	} else {
		errs.interfaceName("/interface", v.Interface)
	}
	errs.reference("/follow", v.Follow)
	errs.within("/sync_id", v.SyncID, 0, 255)

	switch g := v.Group; {
	case !g.IsValid() || !g.IsMulticast():
		errs.add("/group", "%s is not a multicast address: use 224.0.0.81, or omit group", g)
	case g.Zone() != "" || g.Is4In6():
		errs.add("/group", "%s: a group cannot have a zone or be an IPv4-mapped address", g)
	}

	errs.within("/port", v.Port, 1, 65535)
	errs.within("/ttl", v.TTL, 1, 255)
	errs.timeout("/refresh", v.Refresh)
	if v.MaxLength != 0 {
		errs.within("/max_length", v.MaxLength, minSyncLength, maxSyncLength)
	}
	return errs
}

// timeout reports a timeout that the kernel would round, or take for "leave it as it is".
func (e *FieldErrors) timeout(pointer string, d *Duration) {
	switch {
	case d == nil:
	case d.Std() < time.Second || d.Std() > maxIPVSTimeout:
		e.add(pointer, "%s is out of range: use 1s to %s", d, maxIPVSTimeout)
	case d.Std()%time.Second != 0:
		e.add(pointer, "%s is not a whole number of seconds: use %s", d, d.Std().Round(time.Second))
	}
}

// FitIPVSSettings reports how settings would fit the other objects.
func (d Desired) FitIPVSSettings(v IPVSSettings) Fit {
	fit := Fit{Conflicts: d.AnycastConflicts(IPVSSettingsKey, v)}
	if conflict := v.SourceNATConflict(); conflict != "" {
		if names := d.SourceNATServices(); names != nil {
			fit.Conflicts.add("/sysctls/conntrack", "virtual server %s: %s", FirstFew(names), conflict)
		}
	}

	if v.ConnectionSync == nil {
		return fit
	}
	if follow := v.ConnectionSync.Follow; follow != "" {
		refer(&fit, "/connection_sync/follow", "VRRP instance", d.VRRPInstances, follow)
	}

	const otherFamily = "has a different address family than its virtual server: " +
		"the kernel does not support connection sync with such servers; remove one of them"
	for _, key := range d.RealServers.keys() {
		if service, ok := d.VirtualServers[key.VirtualServer]; ok && crossesFamilies(service, key.Address.Addr()) {
			fit.Conflicts.add("/connection_sync", "real server %s %s", key, otherFamily)
			return fit
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.VirtualServers)) {
		if service := d.VirtualServers[name]; service.SorryServer != nil && crossesFamilies(service, service.SorryServer.Address) {
			fit.Conflicts.add("/connection_sync", "the sorry server of %s %s", name, otherFamily)
			return fit
		}
	}
	return fit
}

// unsynced reports a server that the kernel rejects while a sync daemon runs.
func (d Desired) unsynced(service VirtualServer, server netip.Addr) FieldErrors {
	if d.IPVSSettings == nil || d.IPVSSettings.ConnectionSync == nil || !crossesFamilies(service, server) {
		return nil
	}
	return FieldErrors{{Pointer: "/address", Detail: fmt.Sprintf(
		"%s has a different address family than its virtual server: "+
			"the kernel does not support such servers with connection sync (IPVS settings); remove one of them", server)}}
}

// crossesFamilies reports whether a tunnel carries the service's family inside another one.
func crossesFamilies(service VirtualServer, server netip.Addr) bool {
	return service.AddressFamily() != FamilyOf(server)
}

// ForwardingSysctl returns the name of the sysctl in IPVSSettings that turns on IP forwarding for a family.
func ForwardingSysctl(family Family) string {
	if family == IPv6 {
		return "ipv6_forward"
	}
	return "ip_forward"
}

// SetsForwarding reports whether the settings turn IP forwarding of a family on or off. v may be nil.
func (v *IPVSSettings) SetsForwarding(family Family) bool {
	if v == nil || v.Sysctls == nil {
		return false
	}
	if family == IPv6 {
		return v.Sysctls.IPv6Forward != nil
	}
	return v.Sysctls.IPForward != nil
}
