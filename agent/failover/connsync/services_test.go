package connsync

import (
	"bytes"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func endpoint(text string) netip.AddrPort { return netip.MustParseAddrPort(text) }

func tcpKey(text string) ipvs.ServiceKey { return ipvs.AddressKey(ipvs.TCP, endpoint(text)) }

func recordTo(virtual, server string, mark uint32) record {
	e := entry(1, "ESTABLISHED")
	e.Virtual = endpoint(virtual)
	return recordOf(e, Destination{Server: endpoint(server), Method: spec.DirectRouting, Mark: mark})
}

func recommendedOn(port int) spec.VirtualServer {
	return spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Protocol: spec.TCP, Port: port, Recommended: true}
}

// withInstance returns a state whose VRRP instance "web" has the VIP 192.0.2.100.
func withInstance(t *testing.T, services map[string]spec.VirtualServer) spec.Desired {
	t.Helper()
	var instance spec.VRRPInstance
	if err := spec.Decode([]byte(`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.100/24"]}`), &instance); err != nil {
		t.Fatal(err)
	}
	return spec.Desired{VirtualServers: services, VRRPInstances: map[string]spec.VRRPInstance{"web": instance}}
}

func (s *services) newFilter() *filter { return &filter{services: s} }

// program tells services that the kernel has a service with these servers.
func (s *services) program(key ipvs.ServiceKey, servers ...string) (joined, withService []serverKey) {
	destinations := map[netip.AddrPort]ipvs.Destination{}
	for _, server := range servers {
		destinations[endpoint(server)] = ipvs.Destination{}
	}
	return s.observe([]ipvs.ServiceKey{key}, ipvs.Table{key: {Destinations: destinations}})
}

func TestOnlyRecordsOfRecommendedServicesAreRelayedAndFed(t *testing.T) {
	plain := recommendedOn(81)
	plain.Recommended = false

	s := newServices()
	s.set(withInstance(t, map[string]spec.VirtualServer{
		"web": recommendedOn(80), "plain": plain, "standby": recommendedOn(82), "all": recommendedOn(0),
		"marked": {FirewallMark: 7, Recommended: true},
	}))
	for _, key := range []ipvs.ServiceKey{tcpKey("192.0.2.100:80"), tcpKey("192.0.2.100:81"), tcpKey("192.0.2.100:83"), tcpKey("10.96.0.1:80")} {
		s.program(key, "192.0.2.21:80")
	}
	for _, key := range []ipvs.ServiceKey{tcpKey("192.0.2.100:0"), ipvs.MarkKey(7, ipvs.IPv4), ipvs.MarkKey(8, ipvs.IPv4)} {
		s.program(key, "192.0.2.22:0")
	}

	tests := map[string]struct {
		record       record
		covered, fed bool
	}{
		"recommended":                   {recordTo("192.0.2.100:80", "192.0.2.21:80", 0), true, true},
		"a server out of the table":     {recordTo("192.0.2.100:80", "192.0.2.22:80", 0), true, false},
		"another port of the server":    {recordTo("192.0.2.100:80", "192.0.2.21:8080", 0), true, false},
		"a service out of the table":    {recordTo("192.0.2.100:82", "192.0.2.22:82", 0), true, false},
		"not recommended":               {recordTo("192.0.2.100:81", "192.0.2.21:80", 0), false, false},
		"another program's on the VIP":  {recordTo("192.0.2.100:83", "192.0.2.21:80", 0), false, false},
		"another program's":             {recordTo("10.96.0.1:80", "192.0.2.21:80", 0), false, false},
		"no service":                    {recordTo("192.0.2.101:80", "192.0.2.21:80", 0), false, false},
		"port 0":                        {recordTo("192.0.2.100:5000", "192.0.2.22:5000", 0), true, true},
		"a mark":                        {recordTo("192.0.2.101:443", "192.0.2.22:443", 7), true, true},
		"another program's mark":        {recordTo("192.0.2.100:80", "192.0.2.22:80", 8), false, false},
		"a mark that no service claims": {recordTo("192.0.2.100:80", "192.0.2.21:80", 9), true, true},
	}

	// A filter remembers the previous record's service.
	for name, tt := range tests {
		for previous, before := range tests {
			f := s.newFilter()
			f.covers(before.record)
			if covered, fed := f.covers(tt.record), f.mayFeed(tt.record); covered != tt.covered || fed != tt.fed {
				t.Errorf("%s after %s: covered %t and fed %t, want %t and %t", name, previous, covered, fed, tt.covered, tt.fed)
			}
		}
	}
}

// The kernel tries the service on port 21 only for port 20 and the unprivileged ones.
func TestFTPServiceClaimsOnlyDataConnections(t *testing.T) {
	s := newServices()
	s.set(withInstance(t, map[string]spec.VirtualServer{"ftp": recommendedOn(21), "all": recommendedOn(0)}))
	s.program(tcpKey("192.0.2.100:21"), "192.0.2.21:21")
	s.program(tcpKey("192.0.2.100:0"), "192.0.2.22:0")

	for _, r := range []record{
		recordTo("192.0.2.100:20", "192.0.2.21:20", 0), recordTo("192.0.2.100:30000", "192.0.2.21:30000", 0),
		recordTo("192.0.2.100:443", "192.0.2.22:443", 0),
	} {
		if _, virtual, server := r.endpoints(); !s.newFilter().mayFeed(r) {
			t.Errorf("the connection from %s to %s is not fed", virtual, server)
		}
	}
}

func TestRenamedServiceStaysCovered(t *testing.T) {
	for _, changed := range [][]string{nil, {"old", "new"}, {"new", "old"}} {
		s := newServices()
		s.set(withInstance(t, map[string]spec.VirtualServer{"old": recommendedOn(80)}))
		s.program(tcpKey("192.0.2.100:80"), "192.0.2.21:80")

		gained := s.set(withInstance(t, map[string]spec.VirtualServer{"new": recommendedOn(80)}), changed...)
		if fed := s.newFilter().mayFeed(open(1)); !fed || gained != nil {
			t.Errorf("%q: fed %t, and gained %v", changed, fed, gained)
		}

		s.set(withInstance(t, nil), changed...)
		if needed, _ := s.need(); needed || s.newFilter().covers(open(1)) {
			t.Errorf("%q: the deleted service is covered", changed)
		}
	}
}

func TestServicesReportTheServersToRestoreAndToEnd(t *testing.T) {
	web := tcpKey("192.0.2.100:80")
	first, second := serverKey{web, endpoint("192.0.2.21:80")}, serverKey{web, endpoint("192.0.2.22:80")}
	expect := func(what string, got []serverKey, want ...serverKey) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}

	s, plain := newServices(), recommendedOn(80)
	plain.Recommended = false
	s.set(withInstance(t, map[string]spec.VirtualServer{"web": plain}))
	_, withService := s.program(web, "192.0.2.21:80")
	expect("with the service", withService, first)
	expect("recommended", s.set(withInstance(t, map[string]spec.VirtualServer{"web": recommendedOn(80)}), "web"), first)
	joined, _ := s.program(web, "192.0.2.21:80", "192.0.2.22:80")
	expect("joined", joined, second)

	balancers := s.inTable[web]
	forwarded, _ := s.remove([]ipvs.Op{{Action: ipvs.DeleteDestination, Service: web, Server: first.address}}, true)
	expect("removed on a backup", forwarded)
	if s.newFilter().mayFeed(open(1)) || len(balancers) != 2 {
		t.Errorf("after the removal: fed %t, and the balancer's table has %v", s.newFilter().mayFeed(open(1)), balancers)
	}

	s.setRoles(map[string]bool{"web": true})
	forwarded, _ = s.remove([]ipvs.Op{{Action: ipvs.DeleteDestination, Service: web, Server: second.address}}, true)
	expect("removed on the active director", forwarded, second)
}

func TestServerKeySurvivesItsRecord(t *testing.T) {
	for _, want := range []serverKey{
		{tcpKey("192.0.2.100:80"), endpoint("192.0.2.21:8080")},
		{tcpKey("192.0.2.100:0"), endpoint("192.0.2.21:0")},
		{ipvs.AddressKey(ipvs.UDP, endpoint("[2001:db8::100]:53")), endpoint("[2001:db8::21]:53")},
		{ipvs.AddressKey(ipvs.SCTP, endpoint("192.0.2.100:3868")), endpoint("192.0.2.21:3868")},
		{ipvs.MarkKey(7, ipvs.IPv4), endpoint("192.0.2.21:0")},
		{ipvs.MarkKey(1<<31, ipvs.IPv6), endpoint("[2001:db8::21]:0")},
	} {
		var got []serverKey
		for r := range recordsIn(slices.Concat(want.record(), want.record())) {
			got = append(got, serverIn(r))
		}
		if !slices.Equal(got, []serverKey{want, want}) {
			t.Errorf("two records of %v are %v", want, got)
		}
	}
}

func TestFilteredMessageHasOnlyTheRecordsThatPass(t *testing.T) {
	messageOf := func(records ...record) []byte { return kernelMessages(records, testSyncID)[0] }
	mixed := messageOf(closed(1), open(2), closed(3), open(4))

	for name, tt := range map[string]struct{ message, want []byte }{
		"some":              {mixed, messageOf(open(2), open(4))},
		"all":               {messageOf(open(1)), messageOf(open(1))},
		"none":              {messageOf(closed(1)), nil},
		"another ID":        {kernelMessages([]record{open(1)}, testSyncID+1)[0], nil},
		"truncated":         {mixed[:len(mixed)-1], nil},
		"empty":             {nil, nil},
		"a control message": {control{kind: serversEnded, records: open(1)}.encode(testSyncID), nil},
	} {
		const earlier = "earlier"
		if got := filtered([]byte(earlier), tt.message, testSyncID, record.isOpen); !bytes.Equal(got, tt.want) {
			t.Errorf("%s: %x, want %x after %q", name, got, tt.want, earlier)
		}
	}
}

// With nat and persistence, the kernel keeps the client's port, and the template has none.
func TestRecordWithAnotherPortThanItsServerIsFedUnlessThatIsFenced(t *testing.T) {
	marked := spec.VirtualServer{FirewallMark: 7, Recommended: true, DrainTimeout: spec.Duration(time.Minute)}
	fenced := marked
	fenced.OnFailure, fenced.DrainTimeout = spec.Remove, 0

	for want, service := range map[bool]spec.VirtualServer{true: marked, false: fenced} {
		s := newServices()
		s.set(withInstance(t, map[string]spec.VirtualServer{"marked": service}))
		s.program(ipvs.MarkKey(7, ipvs.IPv4), "192.0.2.21:82")

		for _, server := range []string{"192.0.2.21:83", "192.0.2.21:0"} {
			if fed := s.newFilter().mayFeed(recordTo("192.0.2.100:83", server, 7)); fed != want {
				t.Errorf("a record to %s is fed: %t, want %t", server, fed, want)
			}
		}
		if s.newFilter().mayFeed(recordTo("192.0.2.100:83", "192.0.2.22:83", 7)) {
			t.Error("a record to another host is fed")
		}
	}
}
