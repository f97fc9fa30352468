package wiretest

import (
	"encoding/hex"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestWire_26_34_AdvertsAndMembershipMatchTheRFC(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d.set(web(instance(150)))
	wire.await(t, "a report that joins the group", 0, membership("192.0.2.11", joins))
	advert := wire.await(t, "an advert", 0, advertFrom("192.0.2.11", anyAdvert))
	if diff := cmp.Diff("01:00:5e:00:00:12", net.HardwareAddr(advert[:6]).String()); diff != "" {
		t.Errorf("destination:\n%s", diff)
	}
	header, message, _ := advert.ipv4(112)
	got := map[string]any{"ttl": header[8], "to": netip.AddrFrom4([4]byte(header[16:])).String(), "header": len(header)}
	if diff := cmp.Diff(map[string]any{"ttl": byte(255), "to": "224.0.0.18", "header": 20}, got); diff != "" {
		t.Error(diff)
	}
	// Version 3, VRID 51, priority 150, one address, 10 centiseconds, the checksum of RFC 9568, 192.0.2.100.
	if diff := cmp.Diff("31339601"+"000a765c"+"c0000264", hex.EncodeToString(message)); diff != "" {
		t.Error(diff)
	}
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	mark := wire.mark()
	d.stop()
	wire.await(t, "an advert of priority 0", mark, advertFrom("192.0.2.11", priorityZero))
	wire.await(t, "a report that leaves the group", mark, membership("192.0.2.11", leaves))
	if carries(t, d.host, virtual) {
		t.Error("it kept the address")
	}
}

func TestWire_47_AKilledRouterIsReplacedAndComesBack(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d1, d2 := pair(t, n)
	wire.awaitGARP(t, d1.host, 0, "192.0.2.100")
	mark := wire.mark()
	d1.kill()
	lab.Eventually(t, "d2 took over", func() bool { return d2.is(spec.InstanceActive) })
	wire.awaitGARP(t, d2.host, mark, "192.0.2.100")
	if !carries(t, d1.host, virtual) {
		t.Error("the killed one's address is gone: there is nothing stale to remove")
	}

	// Row 82: at its start it removes what it has left, and nothing else.
	if _, err := d1.host.Output(t.Context(), "ip", "address", "add", "192.0.2.101/24", "dev", "eth0"); err != nil {
		t.Fatal(err)
	}
	d1.start()
	d1.set(web(instance(50)))
	lab.Eventually(t, "d1 is backup without the address", func() bool { return d1.is(spec.InstanceBackup) })
	if !carries(t, d1.host, "192.0.2.101/24") || !carries(t, d1.host, "192.0.2.11/24") {
		t.Error("it took an address that it was never given")
	}

	d1.set(web(instance(150)))
	roles(t, d1, d2)
}

func TestWire_ExcludedAddressesAndRoutesFollowTheVRRPState(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	for _, argv := range [][]string{
		{"ip", "link", "add", "inside", "type", "veth", "peer", "name", "other"},
		{"ip", "link", "set", "inside", "up"},
		{"ip", "link", "set", "other", "up"},
	} {
		if _, err := d.host.Output(t.Context(), argv...); err != nil {
			t.Fatal(err)
		}
	}
	show := func() string {
		var all string
		for _, argv := range [][]string{
			{"ip", "-br", "address", "show", "dev", "eth0"}, {"ip", "-br", "address", "show", "dev", "inside"},
			{"ip", "-o", "address", "show", "label", "eth0:*"}, {"ip", "route", "show", "proto", "112"}, {"ip", "-6", "route", "show", "proto", "112"},
			{"ip", "rule", "show"},
		} {
			out, err := d.host.Output(t.Context(), argv...)
			if err != nil {
				t.Fatal(err)
			}
			all += out
		}
		return all
	}
	v := instance(150)
	v.ExcludedAddresses = []spec.ExcludedAddress{
		{Address: netip.MustParsePrefix("203.0.113.1/32"), Label: "eth0:host"},
		{Address: netip.MustParsePrefix("198.51.100.1/24"), Interface: "inside"},
		{Address: netip.MustParsePrefix("2001:db8::1/64"), Interface: "inside"},
	}
	v.VirtualRoutes = []spec.VirtualRoute{
		{Destination: netip.MustParsePrefix("0.0.0.0/0"), Via: netip.MustParseAddr("192.0.2.1")},
		{
			Destination: netip.MustParsePrefix("10.0.0.0/8"),
			Interface:   "inside",
			Via:         netip.MustParseAddr("198.51.100.2"),
			Source:      netip.MustParseAddr("198.51.100.1"),
		},
	}
	v.VirtualRules = []spec.VirtualRule{{Priority: 100, Table: 50}, {Priority: 101, Table: 51}}
	all := []string{
		"lookup 50",
		"lookup 51",
		"203.0.113.1/32",
		"198.51.100.1/24",
		"2001:db8::1/64",
		"eth0:host",
		"default via 192.0.2.1",
		"10.0.0.0/8 via 198.51.100.2 dev inside src 198.51.100.1",
	}
	has := func(list []string) (n int) {
		got := show()
		for _, s := range list {
			if strings.Contains(got, s) {
				n++
			}
		}
		return n
	}
	d.set(web(v))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	lab.Eventually(t, "all of it is there", func() bool { return has(all) == len(all) })
	if out, err := d.host.Output(
		t.Context(),
		"ip",
		"-6",
		"address",
		"show",
		"dev",
		"inside",
		"tentative",
	); err != nil ||
		strings.Contains(out, "2001:db8::1") {
		t.Errorf("tentative: %s, %v", out, err)
	}

	if err := d.host.IP(t.Context(), "rule del priority 100\nlink set other mtu 1400"); err != nil { // the second is a hint
		t.Fatal(err)
	}
	lab.Eventually(t, "a deleted rule is restored", func() bool { return has(all) == len(all) })

	// Without one address, one route and one rule, the others stay.
	v.VirtualRules = v.VirtualRules[:1]
	v.ExcludedAddresses, v.VirtualRoutes = v.ExcludedAddresses[:2], v.VirtualRoutes[:1]
	d.set(web(v))
	lab.Eventually(t, "what is not wanted is gone", func() bool { return has(all) == 5 })

	// An address gets another label in place.
	v.AddressOptions = map[netip.Prefix]spec.AddressOptions{v.VirtualAddresses[0]: {Label: "eth0:vip"}}
	d.set(web(v))
	lab.Eventually(t, "it has the label", func() bool { return has([]string{"eth0:vip"}) == 1 && has(all) == 5 })
	if !d.is(spec.InstanceActive) {
		t.Error("a label costs the role")
	}

	// A killed director's addresses are removed at its next start if it is not active anymore.
	d.kill()
	if n := has(all); n != 5 {
		t.Errorf("%d are left by the crash, want 5", n)
	}
	d.start()
	d.set(map[string]spec.VRRPInstance{})
	if n := has(all); n != 0 {
		t.Errorf("%d are there after the start, want none:\n%s", n, show())
	}
}

func TestWire_RestartWithinActiveDownIntervalStaysActive(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	slow := instance(150)
	slow.AdvertisementInterval = spec.Duration(10 * time.Second)
	slow.TrackScripts = map[string]spec.Track{"gateway": {Weight: 0}}
	d1.call(request{Verdicts: map[string]bool{"gateway": true}})
	d1.set(web(slow))
	lab.Eventually(t, "d2 has heard of the interval", func() bool { return d2.status().Oddities["interval"] > 0 })
	d1.kill()
	d1.start()
	d1.set(web(slow))
	// With this interval, no other director can take over during the test, and d1 cannot become active by waiting. It
	// must also stay active until its tracked script has run.
	lab.Eventually(t, "d1 is active", func() bool { return d1.is(spec.InstanceActive) })
	if s := d2.status(); s.State != spec.InstanceBackup || s.BecameActive != 0 {
		t.Errorf("d2: %+v", s)
	}

	// After a proper stop it does not resume as active.
	d1.stop()
	d1.start()
	d1.set(web(slow))
	if s := d1.status(); s.State == spec.InstanceActive {
		t.Errorf("after a stop d1 is %s at once", s.State)
	}
	d1.call(request{Verdicts: map[string]bool{"gateway": false}})
	lab.Eventually(t, "the first verdict counts", func() bool { return d1.is(spec.InstanceFault) })
}

func TestWire_82_RemovesUnwantedAddressesAtStart(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d.set(web(instance(150)))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	d.kill()
	d.start()
	d.set(map[string]spec.VRRPInstance{})
	if carries(t, d.host, virtual) {
		t.Error("the address is still there")
	}
}

func TestWire_RestoresARemovedAddressAndStaysActive(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	v := instance(150)
	v.VirtualAddresses = append(v.VirtualAddresses, netip.MustParsePrefix("198.51.100.1/32"))
	d.set(web(v))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	wire.awaitGARP(t, d.host, 0, "192.0.2.100")
	for stolen := uint64(1); stolen <= 3; stolen++ {
		mark := wire.mark()
		if _, err := d.host.Output(t.Context(), "ip", "address", "delete", virtual, "dev", "eth0"); err != nil {
			t.Fatal(err)
		}
		wire.awaitGARP(t, d.host, mark, "192.0.2.100")
		lab.Eventually(t, "it is counted", func() bool { return d.status().AddressesRestored == stolen })
	}
	if s := d.status(); s.State != spec.InstanceActive || s.BecameActive != 1 || !d.is(spec.InstanceActive) {
		t.Errorf("status %+v", s)
	}
}

// With this interval, a backup would otherwise wait for more than half a minute.
func TestWire_56_SendsPriorityZeroWhenItStops(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	slow := instance(254)
	slow.AdvertisementInterval = spec.Duration(40 * time.Second)
	d1.set(web(slow))
	d2.set(web(instance(250)))
	// The next advert has the longer interval.
	lab.Eventually(t, "d2 has heard of the interval", func() bool { return d2.status().Oddities["interval"] > 0 })
	roles(t, d1, d2)
	d1.stop()
	lab.Eventually(t, "d2 took over", func() bool { return d2.is(spec.InstanceActive) })
	if carries(t, d1.host, virtual) {
		t.Error("d1 kept the address")
	}
	d1.start()
	d1.set(web(instance(254)))
	roles(t, d1, d2)
}

func TestWire_72_TrackedScriptChangesTheActiveRouter(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	v := instance(150)
	v.TrackScripts = map[string]spec.Track{"gateway": {Weight: -60}}
	d1.set(web(v))
	d1.call(request{Verdicts: map[string]bool{"gateway": false}})
	roles(t, d2, d1)
	if got := d1.status().EffectivePriority; got != 90 {
		t.Errorf("effective priority %d, want 90", got)
	}
	d1.call(request{Verdicts: map[string]bool{"gateway": true}})
	roles(t, d1, d2)

	v.TrackScripts = map[string]spec.Track{"gateway": {Weight: 0}}
	d1.set(web(v))
	d1.call(request{Verdicts: map[string]bool{"gateway": false}})
	lab.Eventually(t, "d1 is in fault and d2 active", func() bool {
		return d1.is(spec.InstanceFault) && d2.is(spec.InstanceActive)
	})
}

func TestWire_SetAgainSendsNothing(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	v := instance(150)
	announceOnce(&v)
	d.set(web(v))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	v.AdvertisementInterval = spec.Duration(40 * time.Second)
	d.set(web(v))
	wire.await(
		t,
		"the advert after which none is due",
		0,
		advertFrom("192.0.2.11", func(msg []byte) bool { return msg[4] != 0 }),
	)
	wire.awaitGARP(t, d.host, 0, "192.0.2.100")

	hasTwoAddresses := func(msg []byte) bool { return msg[3] == 2 }
	isUnchanged := func(msg []byte) bool { return !hasTwoAddresses(msg) }
	ours := func(f frame) bool {
		return advertFrom("192.0.2.11", isUnchanged)(f) || garp(arpRequest, "192.0.2.100")(f) ||
			garp(arpReply, "192.0.2.100")(f)
	}
	before, mark := d.status(), wire.mark()
	for range 50 {
		d.set(web(v))
	}
	if diff := cmp.Diff(before, d.status()); diff != "" {
		t.Errorf("status changed:\n%s", diff)
	}
	// After this advert arrives, all earlier ones have arrived, too.
	v.VirtualAddresses = append(v.VirtualAddresses, netip.MustParsePrefix("192.0.2.102/32"))
	d.set(web(v))
	wire.await(t, "the advert with the new address", mark, advertFrom("192.0.2.11", hasTwoAddresses))
	wire.awaitGARP(t, d.host, mark, "192.0.2.102")
	if sent := wire.since(mark, ours); len(sent) > 0 {
		t.Errorf("%d frames were sent about nothing: %x", len(sent), sent)
	}
}

func TestWire_78_LostCarrierIsAFault(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d1, d2 := pair(t, n)
	if err := d1.host.Cut(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d1 is in fault and d2 active", func() bool {
		return d1.is(spec.InstanceFault) && d2.is(spec.InstanceActive)
	})
	if diff := cmp.Diff("interface eth0 has no carrier", d1.status().Reason); diff != "" {
		t.Error(diff)
	}
	mark := wire.mark()
	if err := d1.host.Restore(); err != nil {
		t.Fatal(err)
	}
	roles(t, d1, d2)
	wire.awaitGARP(t, d1.host, mark, "192.0.2.100")
}

func TestWire_34_78_AfterALinkFlapTheGroupIsJoinedAgain(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		family    func(*spec.VRRPInstance)
		address   string
		joins     func(frame) bool
		announces func(frame) bool
	}{
		"IPv4": {inIPv4, four, membership("192.0.2.12", joins), garp(arpReply, "192.0.2.100")},
		"IPv6": {inIPv6, six, listener(joins), announced("2001:db8::100")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			wire := startCapture(t, n)
			d1, d2 := pairOf(t, n, tt.family)
			mac := hardwareAddress(t, d2.host).String()
			from := func(match func(frame) bool) func(frame) bool {
				return func(f frame) bool { return f.from() == mac && match(f) }
			}
			output(t, d2.host, "ip", "link", "set", "eth0", "down")
			lab.Eventually(t, "d2 is in fault", func() bool { return d2.status().State == spec.InstanceFault })
			if diff := cmp.Diff("interface eth0 is down", d2.status().Reason); diff != "" {
				t.Error(diff)
			}
			mark := wire.mark()
			output(t, d2.host, "ip", "link", "set", "eth0", "up")
			wire.await(t, "a report that joins the group", mark, from(tt.joins))
			lab.Eventually(t, "d2 listens", func() bool { return d2.carriesAs(spec.InstanceBackup, tt.address) })
			// It receives and can announce again. The socket for announcements was affected by the interface going
			// down, too.
			d1.kill()
			lab.Eventually(t, "d2 took over", func() bool { return d2.carriesAs(spec.InstanceActive, tt.address) })
			wire.await(t, "an announcement", mark, from(tt.announces))
		})
	}
}

func TestWire_61_AfterAPartitionOneRouterStaysActiveAndAnnounces(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d1, d2 := pairOf(t, n, announceOnce)
	if err := d1.host.Isolate(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "both are active", func() bool { return d1.is(spec.InstanceActive) && d2.is(spec.InstanceActive) })
	// From now on d1 sends no adverts, so that d2's are received first.
	silence(t, d1, 150)
	mark := wire.mark()
	if err := d1.host.Restore(); err != nil {
		t.Fatal(err)
	}
	roles(t, d1, d2)
	wire.awaitGARP(t, d1.host, mark, "192.0.2.100")
}

// The router that yields has sent a last advert, so that the other one announces its addresses again.
func TestWire_58_AfterAPartitionTheActiveRouterAnnouncesEvenIfReceivedFirst(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d1, d2 := pairOf(t, n, announceOnce)
	if err := d1.host.Isolate(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "both are active", func() bool { return d1.is(spec.InstanceActive) && d2.is(spec.InstanceActive) })
	silence(t, d2, 100)
	mark := wire.mark()
	if err := d1.host.Restore(); err != nil {
		t.Fatal(err)
	}
	roles(t, d1, d2)
	wire.awaitGARP(t, d1.host, mark, "192.0.2.100")
}

// Hooks of the other router may have moved resources that belong to the active router.
func TestWire_AfterAPartitionTheActiveRouterRerunsItsHooks(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	if err := d1.host.Isolate(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "both are active", func() bool { return d1.is(spec.InstanceActive) && d2.is(spec.InstanceActive) })
	if err := d1.host.Restore(); err != nil {
		t.Fatal(err)
	}
	roles(t, d1, d2)
	lab.Eventually(t, "d1 says that it is active alone", func() bool {
		return strings.Contains(d1.log.String(), "split brain ended: another router is no longer active")
	})
}

// silence makes an active director send no further advert during the test.
func silence(t *testing.T, d *director, priority int) {
	t.Helper()
	slow := instance(priority)
	announceOnce(&slow)
	slow.AdvertisementInterval = spec.Duration(40 * time.Second)
	d.set(web(slow))
	lab.Eventually(t, d.host.Name()+" is silent", func() bool {
		sent := d.status().AdvertsSent
		time.Sleep(3 * interval)
		return d.status().AdvertsSent == sent
	})
}

// With the primary address of a subnet, the kernel also removes the secondary ones, unless configured otherwise
// (promote_secondaries in ip-sysctl).
func TestWire_AddressesOfAnotherSubnetChangeInPlace(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	v := steady(150)
	first, second := netip.MustParsePrefix("198.51.100.1/24"), netip.MustParsePrefix("198.51.100.2/24")
	v.VirtualAddresses = append(v.VirtualAddresses, first, second)
	d.set(web(v))
	lab.Eventually(t, "it carries both", func() bool {
		return carries(t, d.host, first.String()) && carries(t, d.host, second.String())
	})
	v.VirtualAddresses = append(v.VirtualAddresses[:1:1], second)
	d.set(web(v))
	lab.Eventually(t, "it carries the second alone", func() bool {
		return !carries(t, d.host, first.String()) && carries(t, d.host, second.String()) && d.is(spec.InstanceActive)
	})
	if got := d.status(); got.BecameActive != 1 {
		t.Errorf("it left its role: %+v", got)
	}
}

func TestWire_RestoresAnAddressThatWasRemovedByHand(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	wire := startCapture(t, n)
	d := startDirector(t, n.Host(t, "d1", "192.0.2.11/24"))
	d.set(web(steady(150)))
	lab.Eventually(t, "it is active", func() bool { return d.is(spec.InstanceActive) })
	wire.awaitGARP(t, d.host, 0, "192.0.2.100")
	mark := wire.mark()
	if _, err := d.host.Output(t.Context(), "ip", "address", "delete", virtual, "dev", "eth0"); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "the address is back", func() bool { return carries(t, d.host, virtual) })
	wire.awaitGARP(t, d.host, mark, "192.0.2.100")
	if got := d.status(); got.BecameActive != 1 {
		t.Errorf("it left its role: %+v", got)
	}
}

// A new container on the host's network has no state, and finds the address of the old one.
func TestWire_82_RemovesItsOldAddressAfterItsStateWasLost(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	d1.kill()
	lab.Eventually(t, "d2 took over", func() bool { return d2.is(spec.InstanceActive) })
	if !carries(t, d1.host, virtual) {
		t.Error("the killed one's address is gone: there is nothing to recognise")
	}
	d1.dir = t.TempDir()
	d1.start()
	d1.set(map[string]spec.VRRPInstance{})
	if carries(t, d1.host, virtual) {
		t.Error("both directors have the address")
	}
	d1.set(web(instance(150)))
	roles(t, d1, d2)
}

// Programs move the address, so there is none that routers could compare.
func TestWire_18_RoutersWithoutAddressesElectOneOfThem(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24")), startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
	cloud := func(priority int, own, peer string) spec.VRRPInstance {
		v := instance(priority)
		v.VirtualAddresses = nil
		unicast(own, peer)(&v)
		return v
	}
	one, two := cloud(150, "192.0.2.11", "192.0.2.12"), cloud(100, "192.0.2.12", "192.0.2.11")
	elected := func(active, backup *director) {
		t.Helper()
		lab.Eventually(t, "one of them is active", func() bool {
			return active.status().State == spec.InstanceActive && backup.status().State == spec.InstanceBackup
		})
	}
	d1.set(web(one))
	d2.set(web(two))
	elected(d1, d2)
	lab.Eventually(t, "d2 hears d1", func() bool { return d2.status().AdvertsReceived > 10 })
	if got := d2.status(); len(got.Drops)+len(got.Oddities)+len(got.Warnings) > 0 {
		t.Errorf("d2 complains: %+v", got)
	}
	d1.set(map[string]spec.VRRPInstance{})
	lab.Eventually(t, "d2 took over", func() bool { return d2.status().State == spec.InstanceActive })
	d1.set(web(one))
	elected(d1, d2)

	// A router with an address rejects adverts that list none.
	two.VirtualAddresses = instance(100).VirtualAddresses
	d2.set(web(two))
	lab.Eventually(t, "both are active, and say why", func() bool {
		return d1.status().State == spec.InstanceActive && d2.is(spec.InstanceActive) && d2.status().Drops["count"] > 0 &&
			len(d1.status().Warnings) > 0 && len(d2.status().Warnings) > 0
	})
}
