package spec

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestExtras_Validate(t *testing.T) {
	t.Parallel()
	type bad map[string]string // pointer: beginning of the detail
	for name, tt := range map[string]struct {
		body string
		want bad
	}{
		"of any family, here and elsewhere": {`"excluded_addresses":[{"address":"198.51.100.1/24"},{"address":"2001:db8::1/64","interface":"eth1"}]`, nil},
		"routes of all kinds": {`"virtual_routes":[{"destination":"0.0.0.0/0","via":"192.0.2.1"},{"destination":"0.0.0.0/0","via":"192.0.2.1","metric":5},
			{"destination":"::/0","via":"fe80::1","interface":"eth1","source":"2001:db8::1","table":100}]`, nil},
		"excluded and virtual": {`"excluded_addresses":[{"address":"192.0.2.100/32"}]`, bad{"/excluded_addresses/0/address": "192.0.2.100 appears twice"}},
		"excluded twice":       {`"excluded_addresses":[{"address":"192.0.2.7/32"},{"address":"192.0.2.7/24","interface":"eth1"}]`, bad{"/excluded_addresses/1/address": "192.0.2.7 appears twice"}},
		"no address":           {`"excluded_addresses":[{}]`, bad{"/excluded_addresses/0/address": "an address is required"}},
		"loopback":             {`"excluded_addresses":[{"address":"::1/128"}]`, bad{"/excluded_addresses/0/address": "::1/128 is a loopback address"}},
		"multicast":            {`"excluded_addresses":[{"address":"ff02::1/128"}]`, bad{"/excluded_addresses/0/address": "ff02::1 is not a host address"}},
		"no prefix length":     {`"excluded_addresses":[{"address":"2001:db8::1/0"}]`, bad{"/excluded_addresses/0/address": "2001:db8::1/0 has an invalid prefix length"}},
		"interfaces that cannot be": {`"excluded_addresses":[{"address":"2001:db8::1/64","interface":"a b"}],"virtual_routes":[{"destination":"::/0","interface":"a/b"}]`,
			bad{"/excluded_addresses/0/interface": `"a b" is not the name`, "/virtual_routes/0/interface": `"a/b" is not the name`}},
		"no destination":                          {`"virtual_routes":[{"via":"192.0.2.1"}]`, bad{"/virtual_routes/0/destination": "a network is required"}},
		"host bits":                               {`"virtual_routes":[{"destination":"198.51.100.1/24"}]`, bad{"/virtual_routes/0/destination": "198.51.100.1/24 has host bits set: write 198.51.100.0/24"}},
		"families mixed":                          {`"virtual_routes":[{"destination":"198.51.100.0/24","via":"2001:db8::1"}]`, bad{"/virtual_routes/0/via": "2001:db8::1 is not in the address family"}},
		"source of the other":                     {`"virtual_routes":[{"destination":"::/0","source":"192.0.2.1"}]`, bad{"/virtual_routes/0/source": "192.0.2.1 is not in the address family"}},
		"metric out of range":                     {`"virtual_routes":[{"destination":"::/0","metric":-1}]`, bad{"/virtual_routes/0/metric": "-1 is out of range"}},
		"table out of range":                      {`"virtual_routes":[{"destination":"::/0","table":4294967296}]`, bad{"/virtual_routes/0/table": "4294967296 is out of range"}},
		"addresses elsewhere":                     {`"accept_mode":false,"address_options":{"192.0.2.100/24":{"interface":"eth2"}}`, nil},
		"one elsewhere, one with the virtual MAC": {`"virtual_mac":true,"address_options":{"192.0.2.100/24":{"interface":"eth2"}},"excluded_addresses":[{"address":"192.0.2.101/24"}]`, nil},
		"none with the virtual MAC": {`"virtual_mac":true,"address_options":{"192.0.2.100/24":{"interface":"eth2"}}`,
			bad{"/virtual_mac": "no address is on eth0"}},
		"no name of an interface": {`"address_options":{"192.0.2.100/24":{"interface":"eth 2"}}`,
			bad{"/address_options/192.0.2.100~124/interface": `"eth 2" is not the name of a network interface`}},
		"labels": {`"address_options":{"192.0.2.100/24":{"label":"eth0:1"}},"excluded_addresses":[{"address":"198.51.100.1/24","label":"vip"}]`, nil},
		"labels that cannot be": {`"address_options":{"192.0.2.100/24":{"label":"eth0:with-a-tail"}},"excluded_addresses":[{"address":"2001:db8::1/64","label":"a"}]`,
			bad{"/address_options/192.0.2.100~124/label": `"eth0:with-a-tail" is not a valid label`, "/excluded_addresses/0/label": "2001:db8::1 is an IPv6 address"}},
		"options of an address that is none": {`"address_options":{"192.0.2.100/32":{}}`,
			bad{"/address_options/192.0.2.100~132": "192.0.2.100/32 is not in virtual_addresses"}},
		"routes to nowhere, and over the link": {`"virtual_routes":[{"destination":"10.0.0.0/8","type":"blackhole"},
			{"destination":"2001:db8::/32","type":"prohibit","metric":5},{"destination":"::/0","via":"2001:db8:1::1","onlink":true}]`, nil},
		"an unknown type":      {`"virtual_routes":[{"destination":"::/0","type":"nat"}]`, bad{"/virtual_routes/0/type": `"nat" is not supported`}},
		"a way to nowhere":     {`"virtual_routes":[{"destination":"::/0","type":"blackhole","via":"fe80::1"}]`, bad{"/virtual_routes/0/via": "a route of type blackhole does not forward packets"}},
		"nobody on the link":   {`"virtual_routes":[{"destination":"::/0","onlink":true}]`, bad{"/virtual_routes/0/onlink": "onlink requires a gateway"}},
		"the same route twice": {`"virtual_routes":[{"destination":"::/0","via":"fe80::1"},{"destination":"::/0","via":"fe80::2"}]`, bad{"/virtual_routes/1": "::/0 is listed twice"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var v VRRPInstance
			body := `{"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.100/24"],` + tt.body + `}`
			if err := Decode([]byte(body), &v); err != nil {
				t.Fatal(err)
			}
			var got bad
			for _, e := range v.Validate() {
				if got == nil {
					got = bad{}
				}
				got[e.Pointer] = e.Detail[:min(len(tt.want[e.Pointer]), len(e.Detail))]
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestExtras_AtMostAThousandAddressesOfAFamily(t *testing.T) {
	t.Parallel()
	v := goodInstance()
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.1/32")}
	for i := range MaxAddresses {
		six := netip.MustParseAddr(fmt.Sprintf("2001:db8::%x", i+1))
		v.ExcludedAddresses = append(v.ExcludedAddresses, ExcludedAddress{Address: netip.PrefixFrom(six, 128)})
		if i > 0 {
			four := netip.AddrFrom4([4]byte{198, 51, byte(i >> 8), byte(i)})
			v.ExcludedAddresses = append(v.ExcludedAddresses, ExcludedAddress{Address: netip.PrefixFrom(four, 32)})
		}
	}
	if bad := v.Validate(); bad != nil {
		t.Errorf("1000 of each family: %v", bad)
	}
	v.ExcludedAddresses = append(v.ExcludedAddresses, ExcludedAddress{Address: netip.MustParsePrefix("198.51.255.1/32"), Interface: "eth1"})
	want := FieldErrors{{"/excluded_addresses", "together with the virtual addresses, there are 1001 IPv4 addresses: an instance can have at most 1000, so use another instance for the rest"}}
	if diff := cmp.Diff(want, v.Validate()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestExtras_AddressBelongsToOneInstance(t *testing.T) {
	t.Parallel()
	other := goodInstance()
	other.VirtualRouterID, other.VirtualAddresses = 7, []netip.Prefix{netip.MustParsePrefix("203.0.113.1/24")}
	other.ExcludedAddresses = []ExcludedAddress{{Address: netip.MustParsePrefix("203.0.113.2/24")}}
	d := Desired{VRRPInstances: map[string]VRRPInstance{"other": other}}
	v := goodInstance()
	v.VirtualRouterID, v.VirtualAddresses = 8, []netip.Prefix{netip.MustParsePrefix("203.0.113.2/32")}
	v.ExcludedAddresses = []ExcludedAddress{{Address: netip.MustParsePrefix("203.0.113.1/32"), Interface: "eth1"}}
	want := FieldErrors{
		{"/virtual_addresses/0", `203.0.113.2 belongs to VRRP instance "other": an address can be in only one instance`},
		{"/excluded_addresses/0/address", `203.0.113.1 belongs to VRRP instance "other": an address can be in only one instance`},
	}
	if diff := cmp.Diff(want, d.FitVRRPInstance("web", v).Conflicts); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAddressOptions_LinkLocalAddressesAreOnesOfTheirInterface(t *testing.T) {
	t.Parallel()
	on := func(id int, iface string) VRRPInstance {
		v := goodInstance()
		v.VirtualRouterID, v.VirtualAddresses = id, prefixList("fe80::33/64")
		v.AddressOptions = map[netip.Prefix]AddressOptions{v.VirtualAddresses[0]: {Interface: iface}}
		return v
	}
	d := Desired{VRRPInstances: map[string]VRRPInstance{"other": on(7, "eth2")}}
	if got := d.FitVRRPInstance("web", on(8, "eth3")).Conflicts; got != nil {
		t.Errorf("on another interface: %v", got)
	}
	want := FieldErrors{{"/virtual_addresses/0", `fe80::33 belongs to VRRP instance "other": an address can be in only one instance`}}
	if diff := cmp.Diff(want, d.FitVRRPInstance("web", on(8, "eth2")).Conflicts); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
