package spec

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"time"
)

// VRRPInstance is one virtual router (RFC 9568) as one director takes part in it: the same virtual
// router id and addresses everywhere, its own interface and priority.
type VRRPInstance struct {
	VirtualRouterID       int                             `json:"virtual_router_id" minimum:"1" maximum:"255" doc:"VRID, 1 to 255, the same on every director of the virtual router and used once on an interface and family"`
	Interface             string                          `json:"interface" doc:"network interface that adverts are sent from; the virtual addresses are there, too, unless address_options names another one"`
	Priority              int                             `json:"priority" minimum:"1" maximum:"255" required:"false" default:"100" doc:"1 to 254; the available director with the highest priority becomes active; 255 is for the owner, whose interface has the virtual addresses as its own"`
	Preempt               bool                            `json:"preempt" required:"false" default:"true" doc:"take over from an active director of lower priority; an active one always yields to a higher priority"`
	PreemptDelay          Duration                        `json:"preempt_delay" required:"false" doc:"default 0s, at most 1000s; how long to wait before preempting an active director of lower priority, from its first received advert"`
	Version               int                             `json:"version" minimum:"2" maximum:"3" required:"false" default:"3" doc:"VRRP version: 3 (RFC 9568), or 2 (RFC 3768) for routers that support no other; an instance cannot run both"`
	AdvertisementInterval Duration                        `json:"advertisement_interval" required:"false" doc:"default 1s; 10ms to 40.95s in steps of 10ms, in version 2 1s to 255s in whole seconds; takeover after a crash takes a little over three intervals"`
	VirtualAddresses      []netip.Prefix                  `json:"virtual_addresses" maxItems:"255" doc:"addresses with prefix length, all of one family, that are on the active director, in the order in which adverts carry them; the first IPv6 address is link-local; with unicast there may be none"`
	AddressOptions        map[netip.Prefix]AddressOptions `json:"address_options,omitempty" doc:"options for individual virtual_addresses, keyed by the address exactly as it appears there"`
	ChecksumCompatibility ChecksumCompatibility           `json:"checksum_compatibility,omitempty" enum:"rfc9568,rfc5798" required:"false" doc:"checksum of outgoing version 3 IPv4 adverts: rfc9568, or with a pseudo-header as keepalived expects by default; both are accepted; defaults to rfc9568, or with recommended to the form that was last received"`
	AuthPass              Secret                          `json:"auth_pass,omitempty" required:"false" maxLength:"8" doc:"version 2: plaintext password in adverts (authentication type 1), at most 8 bytes; write-only"`
	AuthPassVersion       int                             `json:"auth_pass_version,omitzero" required:"false" minimum:"0" doc:"version number that you choose for auth_pass; returned in responses"`
	AuthHMAC              *AuthHMAC                       `json:"auth_hmac,omitzero" required:"false" doc:"authenticates adverts, compatible with auth_hmac of keepalived 2.4.2 and later"`
	UnicastSource         netip.Addr                      `json:"unicast_source,omitzero" required:"false" doc:"address of the interface that unicast adverts come from"`
	UnicastPeers          []netip.Addr                    `json:"unicast_peers,omitempty" required:"false" doc:"addresses of the other routers: adverts go to each of them, and not to the multicast group"`
	UnicastTTL            int                             `json:"unicast_ttl" minimum:"1" maximum:"255" required:"false" default:"255" doc:"TTL or hop limit of unicast adverts that are sent"`
	UnicastMinimumTTL     int                             `json:"unicast_minimum_ttl,omitzero" minimum:"1" maximum:"255" required:"false" doc:"minimum TTL or hop limit of received unicast adverts; defaults to unicast_ttl, which allows no router in between"`
	VirtualMAC            bool                            `json:"virtual_mac" required:"false" default:"false" doc:"the addresses have the virtual router's own MAC, 00:00:5e:00:01:VRID or 00:00:5e:00:02:VRID, on a macvlan of the interface that the active director brings up, so that neighbors need not update their caches in a failover"`
	AcceptMode            *bool                           `json:"accept_mode,omitzero" required:"false" doc:"version 3: accept packets to the virtual addresses while active; otherwise they are dropped, except for neighbor discovery and the director's own packets; an owner always accepts them; defaults to true, but with recommended, VIPs that only have virtual servers then drop new connections to TCP port 22"`
	ExcludedAddresses     []ExcludedAddress               `json:"excluded_addresses,omitempty" doc:"additional addresses of any family for the active director, which adverts do not carry"`
	VirtualRoutes         []VirtualRoute                  `json:"virtual_routes,omitempty" doc:"routes that the active director has"`
	VirtualRules          []VirtualRule                   `json:"virtual_rules,omitempty" doc:"policy routing rules that the active director has"`
	GARP                  GARP                            `json:"garp" required:"false" doc:"how often the active director announces its addresses"`
	SyncGroup             string                          `json:"sync_group,omitempty" pattern:"^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$" doc:"instances with the same sync_group are active together or not at all"`
	TrackPrimaryInterface *bool                           `json:"track_primary_interface,omitzero" required:"false" doc:"whether the instance is in fault while its interface is down or has no carrier; defaults to true, unless recommended derives false for a link that only carries adverts"`
	TrackScripts          map[string]Track                `json:"track_scripts,omitempty" doc:"check scripts that adjust the priority, by name"`
	TrackInterfaces       map[string]Track                `json:"track_interfaces,omitempty" doc:"network interfaces that adjust the priority, by name; one passes while it is up and has a carrier"`
	TrackVirtualServers   map[string]Track                `json:"track_virtual_servers,omitempty" doc:"virtual servers that adjust the priority, by name; one passes while its state is up"`
	YieldOn               []string                        `json:"yield_on,omitzero" required:"false" enum:"service,network,superseded" doc:"failures that move the VIPs to a director without them, whatever the weights and preempt; service is a tracker that proves the service, network a lost router, and superseded a database whose replica was promoted; derived with recommended, unless it is present"`
	DrainTimeout          *Duration                       `json:"drain_timeout,omitzero" required:"false" doc:"how long TCP connections to programs of the director may finish there after a voluntary move, before they are reset; 0s resets them immediately; derived with recommended, and otherwise they are neither kept nor reset"`
	ServicePorts          []string                        `json:"service_ports,omitempty" doc:"ports on which programs of the director serve the VIPs, such as 443 or 53/udp, for the witness and the firewall checks; defaults to the ports of the probes that prove the service"`
	Recommended           bool                            `json:"recommended,omitzero" required:"false" doc:"the director derives the safe value of what is omitted, and its status shows those values"`
	Notify                map[string]Hook                 `json:"notify,omitempty" doc:"hooks that are notified of each state change, keyed by a name that you choose"`

	// WithoutSSH has the VIPs that drop new connections to SSHPort. It is derived, and never stored.
	WithoutSSH []netip.Addr `json:"-"`
	// IsGateway means that the instance is useless without the link of an excluded address. It is derived too.
	IsGateway bool `json:"-"`
}

// SSHPort is closed on the VIPs that only balance.
const SSHPort = 22

// Limits of a virtual router (RFC 9568 §5.2).
const (
	MaxVirtualAddresses   = 255
	advertisementStep     = 10 * time.Millisecond
	maxAdvertisement      = 4095 * advertisementStep
	DefaultPriority       = 100
	OwnerPriority         = 255
	maxPreemptDelay       = 1000 * time.Second
	defaultAdvertisement  = time.Second
	maxInterfaceNameBytes = 15
)

// DefaultVRRPInstance returns an instance with all defaults applied.
func DefaultVRRPInstance() VRRPInstance {
	return VRRPInstance{
		Version:               VRRPv3,
		Priority:              DefaultPriority,
		Preempt:               true,
		AdvertisementInterval: Duration(defaultAdvertisement),
		ChecksumCompatibility: ChecksumRFC9568,
		AcceptMode:            new(true),
		UnicastTTL:            DefaultTTL,
		GARP:                  DefaultGARP(),
	}
}

// UnmarshalJSONFrom fills in the defaults.
func (v *VRRPInstance) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain VRRPInstance
	*v = DefaultVRRPInstance()
	v.ChecksumCompatibility, v.AcceptMode = "", nil
	err := json.UnmarshalDecode(dec, (*plain)(v))
	v.FillDefaults()
	return err
}

// FillDefaults gives an instance that is not recommended one encoding for each default, which is also that of 0.9.0. In a
// recommended one, an omitted value differs from an explicit one. It writes to the instance's maps.
func (v *VRRPInstance) FillDefaults() {
	if v.Recommended {
		return
	}

	v.ChecksumCompatibility = cmp.Or(v.ChecksumCompatibility, ChecksumRFC9568)
	v.AcceptMode = new(v.Accepts())
	if v.TracksPrimaryInterface() {
		v.TrackPrimaryInterface = nil
	}
	if len(v.YieldOn) == 0 {
		v.YieldOn = nil
	}
	for _, tracks := range []map[string]Track{v.TrackScripts, v.TrackInterfaces, v.TrackVirtualServers} {
		for name, t := range tracks {
			t.WeightOmitted = false
			tracks[name] = t
		}
	}
}

// Accepts returns accept_mode, or its default.
func (v *VRRPInstance) Accepts() bool { return v.AcceptMode == nil || *v.AcceptMode }

// TracksPrimaryInterface reports whether the instance is in fault while its interface is down or has no carrier.
func (v *VRRPInstance) TracksPrimaryInterface() bool {
	return v.TrackPrimaryInterface == nil || *v.TrackPrimaryInterface
}

// interfaceName matches the names that the kernel accepts (dev_valid_name), except unusual ones that would need shell quoting.
var interfaceName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.@-]*$`)

func isInterfaceName(name string) bool {
	return len(name) <= maxInterfaceNameBytes && interfaceName.MatchString(name)
}

func notAnInterface(name string) string {
	return fmt.Sprintf("%q is not the name of a network interface: use at most %d letters, digits, '_', '.', '-'", name, maxInterfaceNameBytes)
}

// HasIdleWeight reports whether a tracker has a weight that cannot cause a failover, because no backup preempts.
func (v *VRRPInstance) HasIdleWeight() bool { return !v.Preempt && v.PrioritySpan() > 0 }

// Validate reports all invalid fields.
func (v *VRRPInstance) Validate() FieldErrors {
	var errs FieldErrors
	errs.within("/virtual_router_id", v.VirtualRouterID, 1, 255)
	errs.within("/priority", v.Priority, 1, OwnerPriority)
	switch d := v.PreemptDelay.Std(); {
	case d < 0 || d > maxPreemptDelay:
		errs.add("/preempt_delay", "%s is out of range: use 0s to %s", d, maxPreemptDelay)
	case d > 0 && !v.Preempt:
		errs.add("/preempt_delay", "preempt is false, so there is nothing to delay: remove one of them")
	}

	switch {
	case v.Interface == "":
		errs.add("/interface", "an interface is required, such as eth0")
	case !isInterfaceName(v.Interface):
		errs.add("/interface", "%s", notAnInterface(v.Interface))
	}

	v.validateProtocol(&errs)
	v.validateAddresses(&errs)
	v.validateAddressOptions(&errs)
	v.validateUnicast(&errs)
	v.validateExtras(&errs)
	v.validateRules(&errs)
	v.AuthHMAC.validate(&errs)
	errs = append(errs, v.GARP.validate("/garp")...)

	errs.reference("/sync_group", v.SyncGroup)
	errs.tracks("/track_scripts", v.TrackScripts, misnamed)
	errs.tracks("/track_interfaces", v.TrackInterfaces, misnamedInterface)
	errs.tracks("/track_virtual_servers", v.TrackVirtualServers, misnamed)
	v.validateServicePorts(&errs)
	v.validateYieldOn(&errs)
	v.validateDrainTimeout(&errs)
	errs.hooks(KindVRRPInstance, v.Notify, v.SyncGroup)
	return errs
}

// tracks reports what is wrong with tracked objects. The function name returns what is wrong with a name, or "".
func (e *FieldErrors) tracks(at string, tracks map[string]Track, name func(string) string) {
	for _, tracked := range slices.Sorted(maps.Keys(tracks)) {
		at := pointer(at, tracked)
		if bad := name(tracked); bad != "" {
			e.add(at, "%s", bad)
		}
		e.within(at+"/weight", tracks[tracked].Weight, -253, 253)
	}
}

func misnamedInterface(name string) string {
	if isInterfaceName(name) {
		return ""
	}
	return notAnInterface(name)
}

func (v *VRRPInstance) secrets() (all []secretField) {
	if v.Version == VRRPv2 {
		all = append(all, secretField{"/auth_pass", &v.AuthPass, v.AuthPassVersion})
	}
	return slices.Concat(all, v.AuthHMAC.secrets(), hookSecrets(v.Notify))
}
