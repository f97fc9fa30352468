package spec

import (
	"strings"
	"testing"
)

func TestClientsValidation(t *testing.T) {
	t.Parallel()
	const v4, v6, marked = `"address":"192.0.2.100","port":80`, `"address":"2001:db8::100","port":80`, `"firewall_mark":7,"family":"ipv6"`
	for _, c := range []struct{ service, clients, pointer, detail string }{
		{v4, `"allow":["10.0.0.0/8","10.1.0.0/16","0.0.0.0/0"],"rate":{"per_second":1,"burst":600}`, "", ""},
		{marked, `"allow":["2001:db8::1/128"],"rate":{"per_second":50}`, "", ""},
		{v4, `"allow":[]`, "/allow", "would reject every client"},
		{v4, `"rate":{"per_second":1}`, "/allow", "would reject every client"},
		{v4, `"allow":[` + strings.Repeat(`"10.0.0.0/8",`, MaxAllowedNetworks) + `"10.0.0.0/8"]`, "/allow", "10001 networks are too many"},
		{v4, `"allow":[""]`, "/allow/0", "a network is required"},
		{v4, `"allow":["10.0.0.0/8","10.1.2.3/16"]`, "/allow/1", "use 10.1.0.0/16 for the network, or 10.1.2.3/32 for the host"},
		{v4, `"allow":["10.0.0.0/8","10.0.0.0/8"]`, "/allow/1", "listed twice"},
		{v4, `"allow":["::/0"]`, "/allow/0", "is not IPv4"},
		{marked, `"allow":["10.0.0.0/8"]`, "/allow/0", "is not IPv6"},
		{v6, `"allow":["::ffff:10.0.0.0/104"]`, "/allow/0", "IPv4-mapped"},
		{v6, `"allow":["::/0"],"rate":{"burst":5}`, "/rate/per_second", "1 to 1000000"},
		{v6, `"allow":["::/0"],"rate":{"per_second":1,"burst":601}`, "/rate/burst", "1 to 600"},
	} {
		var v VirtualServer
		if err := Decode([]byte(`{"forwarding_method":"dr",`+c.service+`,"clients":{`+c.clients+`}}`), &v); err != nil {
			t.Fatal(err)
		}
		errs := v.Validate()
		if c.pointer == "" && len(errs) == 0 {
			continue
		}
		if len(errs) != 1 || errs[0].Pointer != "/clients"+c.pointer || !strings.Contains(errs[0].Detail, c.detail) {
			t.Errorf("%.80s: got %v, want %q at %s", c.clients, errs, c.detail, c.pointer)
		}
	}
}
