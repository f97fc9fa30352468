package spec

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

func anycast(change func(*AnycastAddress)) AnycastAddress {
	v := DefaultAnycastAddress()
	v.Addresses, v.Peers = []netip.Addr{netip.MustParseAddr("203.0.113.100")}, []string{"router"}
	change(&v)
	return v
}

func bgpPeer(change func(*BGPPeer)) BGPPeer {
	v := DefaultBGPPeer()
	v.Address, v.RemoteAS, v.LocalAS = netip.MustParseAddr("192.0.2.1"), 65000, 65001
	change(&v)
	return v
}

// begins fails the test unless there is exactly one error with that pointer and prefix. An empty prefix expects no error.
func begins(t *testing.T, errs FieldErrors, pointer, text string) {
	t.Helper()
	if text == "" && len(errs) == 0 {
		return
	}
	if len(errs) != 1 || errs[0].Pointer != pointer || !strings.HasPrefix(errs[0].Detail, text) || text == "" {
		t.Errorf("errors are %v, want one at %s: %s…", errs, pointer, text)
	}
}

func TestValidateAnycastAddress(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change        func(*AnycastAddress)
		pointer, want string
	}{
		"as it should be":     {func(*AnycastAddress) {}, "", ""},
		"no address":          {func(v *AnycastAddress) { v.Addresses = nil }, "/addresses", "an address is required"},
		"link-local":          {func(v *AnycastAddress) { v.Addresses[0] = netip.MustParseAddr("fe80::1") }, "/addresses/0", "fe80::1 is local to one host"},
		"the same twice":      {func(v *AnycastAddress) { v.Addresses = append(v.Addresses, v.Addresses[0]) }, "/addresses/1", "203.0.113.100 is listed twice"},
		"no peer":             {func(v *AnycastAddress) { v.Peers = nil }, "/peers", "at least one BGP peer is required"},
		"static routes":       {func(v *AnycastAddress) { v.Peers, v.AdvertiseBy = nil, AdvertiseByNobody }, "", ""},
		"peers of a daemon":   {func(v *AnycastAddress) { v.AdvertiseBy = AdvertiseByKernelRoute }, "/peers", "it applies only to the agent's own BGP"},
		"not a BGP community": {func(v *AnycastAddress) { v.Communities = []string{"65536:1"} }, "/communities/0", `"65536:1" is not a BGP community`},
		"unknown":             {func(v *AnycastAddress) { v.OnFailure = "remove" }, "/on_failure", `"remove" is not supported`},
		"a state of VRRP": {func(v *AnycastAddress) {
			v.Notify = map[string]Hook{"a": {Command: []string{"/a"}, Style: HookEvent, Timeout: Duration(time.Second), States: []string{"backup"}}}
		}, "/notify/a/states/0", `"backup" is not supported`},
		"waits for too long": {func(v *AnycastAddress) { v.WithdrawDelay = Duration(time.Hour) }, "/withdraw_delay", "1h0m0s is out of range"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := anycast(tt.change)
			begins(t, v.Validate(), tt.pointer, tt.want)
		})
	}
}

func TestValidateBGPPeer(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change        func(*BGPPeer)
		pointer, want string
	}{
		"as it should be":           {func(*BGPPeer) {}, "", ""},
		"AS 0":                      {func(v *BGPPeer) { v.RemoteAS = 0 }, "/remote_as", "0 is not a valid AS number"},
		"an AS of 33 bits":          {func(v *BGPPeer) { v.LocalAS = 1 << 32 }, "/local_as", "4294967296 is not a valid AS number"},
		"a hold time of 1 s":        {func(v *BGPPeer) { v.HoldTime = Duration(time.Second) }, "/hold_time", "1s is out of range"},
		"a hold time of 3.5 s":      {func(v *BGPPeer) { v.HoldTime = Duration(3500 * time.Millisecond) }, "/hold_time", "3.5s is not a whole number of seconds"},
		"graceful without BFD":      {func(v *BGPPeer) { v.GracefulRestart = Duration(time.Minute) }, "/graceful_restart", "without bfd, the router would keep sending"},
		"a password of 81 bytes":    {func(v *BGPPeer) { v.Password = Secret(strings.Repeat("a", 81)) }, "/password", "it has 81 bytes"},
		"a zone":                    {func(v *BGPPeer) { v.Address = netip.MustParseAddr("fe80::1%eth0") }, "/address", `fe80::1%eth0 has a zone: remove it, and set interface to "eth0"`},
		"a needless interface":      {func(v *BGPPeer) { v.Interface = "eth0" }, "/interface", "192.0.2.1 is not a link-local IPv6 address"},
		"multihop of one hop":       {func(v *BGPPeer) { v.Multihop = 1 }, "/multihop", "1 is out of range"},
		"multihop of 256 hops":      {func(v *BGPPeer) { v.Multihop = 256 }, "/multihop", "256 is out of range"},
		"link-local and multihop":   {func(v *BGPPeer) { v.Address, v.Multihop = netip.MustParseAddr("fe80::1"), 2 }, "/multihop", "fe80::1 is link-local"},
		"a source of another kind":  {func(v *BGPPeer) { v.SourceAddress = netip.MustParseAddr("2001:db8::1") }, "/source_address", "2001:db8::1 is not in the address family"},
		"an identifier of 16 bytes": {func(v *BGPPeer) { v.RouterID = netip.MustParseAddr("2001:db8::1") }, "/router_id", "2001:db8::1 is not a valid BGP identifier"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := bgpPeer(tt.change)
			begins(t, v.Validate(), tt.pointer, tt.want)
		})
	}
}

// The second object is rejected in either order, and the error names the first.
func TestAnycastAddress_RequiresConsistentScheduling(t *testing.T) {
	t.Parallel()
	server := netip.MustParseAddrPort("192.0.2.21:80")
	for name, tt := range map[string]struct {
		beside        Change
		pointer, want string // of the other object; "" is that it fits
	}{
		"a service as it should be": {Change{Value: hashed(func(*VirtualServer) {})}, "", ""},
		"nat":                       {Change{Value: hashed(func(v *VirtualServer) { v.ForwardingMethod = NAT })}, "/forwarding_method", "another director may receive the next packet"},
		"another scheduler":         {Change{Value: hashed(func(v *VirtualServer) { v.Scheduler, v.SchedulerFlags = "wlc", nil })}, "/scheduler", "another director may receive the next packet"},
		"mh without fallback":       {Change{Value: hashed(func(v *VirtualServer) { v.SchedulerFlags = nil })}, "/scheduler", "another director may receive the next packet"},
		"persistence":               {Change{Value: hashed(func(v *VirtualServer) { v.Persistence = &Persistence{} })}, "/persistence", "another director may receive the next packet"},
		"servers that are removed":  {Change{Value: hashed(func(v *VirtualServer) { v.OnFailure = Remove })}, "/on_failure", "another director may receive the next packet"},
		"a slow start":              {Change{Value: hashed(func(v *VirtualServer) { v.SlowStart = Duration(time.Minute) })}, "/slow_start", "another director may receive the next packet"},
		"a server's dynamic weight": {Change{Kind: KindRealServer, Key: "web/" + server.String(), Value: RealServer{Weight: 1, HealthCheck: &HealthCheck{Script: &ScriptCheck{Name: "load", DynamicWeight: true}}}}, "/health_check/script/dynamic_weight", "another director may receive the next packet"},
		"a server with a threshold": {Change{Kind: KindRealServer, Key: "web/" + server.String(), Value: RealServer{Weight: 1, UpperThreshold: 9}}, "/upper_threshold", "another director may receive the next packet"},
		"a VRRP instance":           {Change{Kind: KindVRRPInstance, Key: "web", Value: VRRPInstance{VirtualAddresses: []netip.Prefix{netip.MustParsePrefix("203.0.113.100/24")}}}, "/virtual_addresses", `203.0.113.100 belongs to anycast address "web"`},
		"settings that reset":       {Change{Kind: KindIPVSSettings, Value: IPVSSettings{Sysctls: &IPVSSysctls{SloppyTCP: new(false)}}}, "/sysctls/sloppy_tcp", "another director may receive the next packet"},
		"settings that end":         {Change{Kind: KindIPVSSettings, Value: IPVSSettings{Sysctls: &IPVSSysctls{ExpireNodestConn: new(true)}}}, "/sysctls/expire_nodest_conn", "it closes connections"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if tt.beside.Kind == "" {
				tt.beside.Kind, tt.beside.Key = KindVirtualServer, "web"
			}
			address := Change{Kind: KindAnycastAddress, Key: "web", Value: anycast(func(*AnycastAddress) {})}
			service := Change{Kind: KindVirtualServer, Key: "web", Value: hashed(func(*VirtualServer) {})}
			with, err := Desired{}.With(service, address)
			if err != nil {
				t.Fatal(err)
			}
			begins(t, with.AnycastConflicts(tt.beside.Key, tt.beside.Value), tt.pointer, tt.want)
			without, err := Desired{}.With(service, tt.beside)
			if err != nil {
				t.Fatal(err)
			}
			if got := without.AnycastConflicts("web", address.Value); (len(got) > 0) != (tt.want != "") {
				t.Errorf("in the other order the errors are %v", got)
			}
		})
	}
}

func hashed(change func(*VirtualServer)) VirtualServer {
	v := DefaultVirtualServer()
	v.Address, v.Port, v.ForwardingMethod = netip.MustParseAddr("203.0.113.100"), 80, DirectRouting
	v.Scheduler, v.SchedulerFlags = "mh", []string{"mh-fallback"}
	change(&v)
	return v
}

func TestFitAnycastAddress_NeedsAPeerOfItsFamily(t *testing.T) {
	t.Parallel()
	d := Desired{BGPPeers: map[string]BGPPeer{"router": bgpPeer(func(*BGPPeer) {}), "inside": bgpPeer(func(v *BGPPeer) { v.LocalAS = v.RemoteAS })}}
	six := anycast(func(v *AnycastAddress) { v.Addresses[0] = netip.MustParseAddr("2001:db8::100") })
	begins(t, d.FitAnycastAddress("web", six).Conflicts, "/addresses/0", "2001:db8::100 is IPv6, and routes are advertised only to peers of the same address family")
	both := anycast(func(v *AnycastAddress) { v.Peers = []string{"inside", "router"} })
	begins(t, d.FitAnycastAddress("web", both).Conflicts, "/on_failure", "inside is an iBGP peer")
	other := anycast(func(v *AnycastAddress) { v.Peers = []string{"other"} })
	begins(t, d.FitAnycastAddress("web", other).Unresolved, "/peers/0", `BGP peer "other" does not exist`)
}
