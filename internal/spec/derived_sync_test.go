package spec

import (
	"net/netip"
	"testing"
)

func TestDerivesSyncCoversRecommendedServicesOnAnInstance(t *testing.T) {
	t.Parallel()
	var instance VRRPInstance
	if err := Decode([]byte(`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.100/24"]}`), &instance); err != nil {
		t.Fatal(err)
	}

	vip, other := netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("192.0.2.101")
	pair := Desired{VRRPInstances: map[string]VRRPInstance{"web": instance}}
	tuned, explicit := pair, pair
	tuned.IPVSSettings, explicit.IPVSSettings = &IPVSSettings{}, &IPVSSettings{ConnectionSync: &ConnectionSync{Interface: "eth0"}}

	for name, tt := range map[string]struct {
		desired Desired
		service VirtualServer
		want    bool
	}{
		"on the VIP":              {pair, VirtualServer{Recommended: true, Address: vip}, true},
		"beside other settings":   {tuned, VirtualServer{Recommended: true, Address: vip}, true},
		"follow":                  {pair, VirtualServer{Recommended: true, Address: other, Follow: "web"}, true},
		"a mark":                  {pair, VirtualServer{Recommended: true, FirewallMark: 7}, true},
		"a mark without instance": {Desired{}, VirtualServer{Recommended: true, FirewallMark: 7}, false},
		"another address":         {pair, VirtualServer{Recommended: true, Address: other}, false},
		"not recommended":         {pair, VirtualServer{Address: vip}, false},
		"one_packet":              {pair, VirtualServer{Recommended: true, Address: vip, OnePacket: true}, false},
		"explicit sync":           {explicit, VirtualServer{Recommended: true, Address: vip}, false},
	} {
		if got := tt.desired.DerivesSync()(tt.service); got != tt.want {
			t.Errorf("%s: %t, want %t", name, got, tt.want)
		}
	}
}

func TestServerOfOtherFamilyIsTheSorryServerOrTheLowest(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		service string
		servers []string
		want    string
	}{
		"one family":   {`{"address":"192.0.2.100","port":80}`, []string{"192.0.2.21:80"}, ""},
		"IPv6 servers": {`{"address":"192.0.2.100","port":80}`, []string{"192.0.2.21:80", "[2001:db8::22]:80", "[2001:db8::21]:80"}, "2001:db8::21"},
		"IPv4 server":  {`{"address":"2001:db8::100","port":80}`, []string{"192.0.2.21:80"}, "192.0.2.21"},
		"sorry server": {`{"address":"192.0.2.100","port":80,"sorry_server":{"address":"2001:db8::25","port":80}}`, nil, "2001:db8::25"},
	} {
		var service VirtualServer
		if err := Decode([]byte(tt.service), &service); err != nil {
			t.Fatal(err)
		}

		d := Desired{VirtualServers: map[string]VirtualServer{"web": service}}
		d.RealServers = map[string]map[netip.AddrPort]RealServer{"web": {}}
		for _, server := range tt.servers {
			d.RealServers["web"][netip.MustParseAddrPort(server)] = RealServer{}
		}

		if got, found := d.ServerOfOtherFamily("web"); found != (tt.want != "") || found && got.String() != tt.want {
			t.Errorf("%s: %s, %t, want %q", name, got, found, tt.want)
		}
	}
}
