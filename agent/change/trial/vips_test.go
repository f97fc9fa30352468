package trial

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestServiceKeepsItsVIP(t *testing.T) {
	renumber := st.Instance("vi", 101)
	scenarios{
		"typo in the service": {
			write(st.Web(newVIP), "rejected: no VRRP instance or anycast address has 192.0.2.101"),
		},
		"typo in the instance": {
			write(renumber, "rejected: removes its address", dryRun),
			write(renumber, "rejected"),
			write(renumber, "runs 1 2", unverified),
		},
		"typo in an anycast address": {
			with(st.Instance("vi", 99), st.Anycast("a", 100)),
			write(st.Anycast("a", 101), "rejected: removes its address"),
		},
		"unmanaged VIP":         {with(st.Instance("vi", 99)), write(st.Web(newVIP), "runs 1 2")},
		"service is down":       {with(st.Web(typo)), write(renumber, "runs 1 2")},
		"instance is destroyed": {write(spec.Change{Kind: spec.KindVRRPInstance, Key: "vi"}, "runs 1 2")},
		"instance moves first": {
			plan(updates, moves, dropsVIP, addsVIP),
			write(renumber, "runs 1 2", dryRun),
			write(renumber, "staged 1 2"),
			write(st.Web(newVIP), "runs 1 2"),
		},
		"service moves first": {
			plan(updates, moves, dropsVIP, addsVIP),
			write(st.Web(newVIP), "staged 1 2"),
			write(renumber, "runs 1 2"),
			switched(1),
		},
		"mistyped VIP in a compound edit": {
			plan(updates, moves, writes(weightOf{3: 1})),
			write(st.Web(newVIP), "rejected: no VRRP instance"),
		},
		"VIP arrives in a later apply": {staged(st.Web(newVIP)), write(renumber, "runs 1 2")},
		"update that is no move":       {plan(updates, dropsVIP), write(renumber, "rejected")},
		"servers lack the new VIP": {
			with(st.Instance("new", 101), st.Web(quorum2)),
			write(st.Web(newVIP, typo), "rejected"),
			write(st.Web(newVIP, needsVIP, quorum2), "blocked 1 2"),
		},
		"service is destroyed": {plan(destroys, dropsVIP), write(renumber, "runs 1 2")},
		"destroyed by another workspace's plan": {
			planBy("ci", "elsewhere", destroys, dropsVIP),
			write(renumber, "staged 1 2"),
		},
		"destroyed by one of two plans": {
			plan(simple, dropsVIP),
			plan(destroys, dropsVIP),
			write(renumber, "retry: Several plans"),
		},
		"moved by one of two plans": {
			plan(dropsVIP),
			plan(updates, moves, dropsVIP),
			write(renumber, "rejected: cannot tell what this apply does"),
		},
		"follow": {
			with(st.Instance("backup", 101), st.Instance("active", 102)),
			write(st.Web(`"follow":"backup"`), "rejected: would follow"),
			write(st.Web(`"follow":"active"`), "runs 1 2"),
			write(st.Web(), "runs 1 2"),
		},
	}.run(t)
}

func TestLastWriteThatCouldAddAnAwaitedVIPMustAddIt(t *testing.T) {
	awaitsVIP, withoutVIP := staged(st.Web(newVIP)), st.Instance("new", 102)
	// mayAddVIP announces a move, and the update of a resource whose addresses the plan does not know.
	mayAddVIP := func(resource string) step {
		note := func(to string, edit ...editOption) spec.Change {
			n := spec.PlanNote{Caller: "ci", PlanIntent: spec.PlanIntent{Plan: "p", Workspace: "here", To: to, Edit: new(newEdit(edit...))}}
			return n.Put(spec.OwnershipKey(spec.KindVirtualServer, "web"))
		}
		return with(note("", moves), note(resource, addsVIP))
	}
	scenarios{
		"it adds the VIP":          {awaitsVIP, mayAddVIP("r"), write(st.Instance("new", 101), "runs 1 2")},
		"it adds another address":  {awaitsVIP, mayAddVIP("r"), write(withoutVIP, "rejected: no VRRP instance or anycast address has 192.0.2.101")},
		"another write may add it": {awaitsVIP, mayAddVIP("r"), mayAddVIP("other"), write(withoutVIP, "staged 1 2")},
		"the write is unrelated":   {awaitsVIP, plan(adds3), write(withoutVIP, "staged 1 2")},
		"the VIP is unmanaged":     {with(st.Web(newVIP)), mayAddVIP("r"), write(withoutVIP, "runs 1 2")},
	}.run(t)
}

func TestNewVIPExcusesNoBrokenPath(t *testing.T) {
	hasNewVIP := with(st.Instance("new", 101))
	noTunnel := dropsIf(func(p path, _ netip.AddrPort) bool { return p.method == spec.Tunnel })
	noReturnRoute := dropsIf(func(p path, _ netip.AddrPort) bool { return p.method == spec.NAT && p.vip == st.VIP(100) })
	holds := func(vips ...netip.Addr) func(*testing.T, *director) {
		return func(_ *testing.T, d *director) {
			d.IsLocal = func(a netip.Addr) bool { return slices.Contains(vips, a) }
		}
	}
	scenarios{
		"no tunnel":                 {hasNewVIP, noTunnel, write(st.Web(newVIP, tunnel), "rejected: no response")},
		"no tunnel, and VIP checks": {hasNewVIP, noTunnel, write(st.Web(newVIP, tunnel, needsVIP), "rejected: no response")},
		"no return route": {
			hasNewVIP,
			// Only the holder of a VIP can probe nat servers.
			noReturnRoute,
			write(st.Web(newVIP, nat), "retry: no response", dryRun),
			write(st.Web(newVIP, nat), "retry: no response"),
		},
		"the return route leads to the director with the new VIP": {
			hasNewVIP,
			holds(st.VIP(100)),
			noReturnRoute,
			write(st.Web(newVIP, nat), "runs 1 2"),
		},
		"no return route to the director with both VIPs": {
			hasNewVIP,
			holds(st.VIP(100), st.VIP(101)),
			noReturnRoute,
			write(st.Web(newVIP, nat), "retry: no response"),
		},
		"no tunnel behind another director": {hasNewVIP, holds(st.VIP(100)), noTunnel, write(st.Web(newVIP, tunnel), "rejected: no response")},
		"no tunnel on one server of a stage": {
			hasNewVIP,
			noTunnel,
			staged(st.Web(newVIP), st.Server(2, tunnel)),
			reviewAfter(time.Hour, "staged 1 2"),
		},
		"a tunnel only for the new VIP": {
			hasNewVIP,
			dropsIf(func(p path, _ netip.AddrPort) bool { return p.method == spec.Tunnel && p.vip == st.VIP(100) }),
			write(st.Web(newVIP, tunnel), "runs 1 2"),
		},
		"a tunnel, but not the VIP": {
			hasNewVIP,
			dropsIf(func(p path, _ netip.AddrPort) bool { return p.vip == st.VIP(101) }),
			write(st.Web(newVIP, tunnel), "blocked 1 2"),
		},
		"source NAT from the new VIP": {
			hasNewVIP,
			noReturnRoute,
			write(st.Web(newVIP, nat, `"source_nat":{}`), "runs 1 2"),
		},
		"only the test connections of a partner have no return route": {
			hasNewVIP,
			noReturnRoute,
			func(_ *testing.T, d *director) {
				d.UnforwardableForClients = func(context.Context, spec.Desired) error { return nil }
			},
			write(st.Web(newVIP, nat), "runs 1 2"),
		},
		"nat servers have neither VIP yet": {
			hasNewVIP,
			with(st.Web(nat)),
			dropsIf(func(p path, _ netip.AddrPort) bool { return p.method != spec.NAT }),
			write(st.Web(newVIP), "blocked 1 2"),
		},
		"the network hides all replies": {
			hasNewVIP,
			dropsIf(func(path, netip.AddrPort) bool { return true }),
			write(st.Web(newVIP, tunnel, needsVIP), "blocked 1 2"),
		},
		"new servers have neither VIP": {
			hasNewVIP,
			dropsIf(func(_ path, server netip.AddrPort) bool { return server == st.Address(3) }),
			staged(st.Delete(1), st.Delete(2), st.Server(3)),
			write(st.Web(newVIP, tunnel), "blocked 1 2"),
		},
	}.run(t)
}

func TestNewVIPTakesNoAddressThatIsInUse(t *testing.T) {
	also := func(prefix string) spec.Change {
		return st.Instance("vi", 100, `"excluded_addresses":[{"address":"`+prefix+`"}]`)
	}
	inUse := func(_ *testing.T, d *director) {
		d.AddressConflict = func(context.Context, spec.Desired) error { return errors.New("in use") }
	}
	gateway, plain := also("10.0.0.254/24"), st.Instance("vi", 100)
	scenarios{
		"another host": {
			inUse,
			write(plain, "runs 1 2"),
			write(also("192.0.2.7/24"), "retry: address conflict"),
		},
		"both kinds of address": {
			inUse,
			write(st.Instance("vi", 8, `"excluded_addresses":[{"address":"192.0.2.7/24"}]`), "retry: address conflict"),
		},
		"VIP of a stage": {
			inUse,
			staged(st.Instance("vi", 101)),
			write(plain, "runs 1 2"),
		},
		"backup cannot tell": {
			inUse,
			with(st.Instance("backup", 101)),
			write(st.Instance("backup", 102), "runs 1 2"),
		},
		"moving VIP": {
			inUse,
			write(also("192.0.2.7/24"), "runs 1 2", func(w *Write) { w.SharedVIPs = []netip.Addr{st.VIP(7)} }),
		},
		"real server": {
			with(st.Server(90)),
			write(also("10.0.0.1/24"), "rejected: cannot become a VIP"),
			write(also("10.0.0.90/24"), "runs 1 2 90"),
		},
		"NAT gateway": {
			with(st.Web(nat), gateway),
			write(gateway, "runs 1 2"),
			write(plain, "retry: gateway"),
			write(also("10.0.0.253/24"), "retry: gateway"),
		},
		"second gateway": {
			with(st.Web(nat), gateway, st.Instance("gw", 1, `"virtual_addresses":["10.0.0.253/24"]`)),
			write(plain, "runs 1 2"),
		},
		"gateway of another subnet": {with(st.Web(nat), also("10.0.1.254/24")), write(plain, "runs 1 2")},
		"gateway without NAT":       {with(gateway), write(plain, "runs 1 2")},
	}.run(t)
}

func script(command ...string) spec.Change {
	return spec.Change{Kind: spec.KindCheckScript, Key: "s", Value: spec.CheckScript{Command: command}}
}

func trackersMayFail(w *Write) { w.TrackersMayFail = true }

const (
	tracksScript  = `"track_scripts":{"s":{}}`
	tracksInverse = `"track_scripts":{"s":{"inverse":true}}`
)

func TestChangePutsNoWorkingInstanceIntoFault(t *testing.T) {
	const ok, inGroup, tracksDown, tracksWeb = "runs 1 2", `"sync_group":"g"`, `"track_interfaces":{"down":{}}`, `"track_virtual_servers":{"web":{}}`
	const secondOnDown = `"virtual_addresses":["192.0.2.100/24","10.1.0.1/24"],"address_options":{"10.1.0.1/24":{"interface":"down"}}`
	vi := func(options ...string) spec.Change { return st.Instance("vi", 100, options...) }
	excludedOn := func(iface string) string {
		return `"excluded_addresses":[{"address":"10.1.0.1/24","interface":"` + iface + `"}]`
	}
	corrected := func(lag time.Duration) step { // a script whose state may lag by 3 s: two runs, and one interval
		return func(t *testing.T, d *director) {
			with(spec.Change{Kind: spec.KindCheckScript, Key: "s", Value: st.Decode[spec.CheckScript](`"command":["true"],"rise":2`)})(t, d)
			d.staleUntil = time.Now().Add(lag)
		}
	}
	passes := func(t *testing.T, d *director) {
		if passing, _ := d.Script("s"); !passing {
			t.Error("the write did not wait for the script")
		}
	}
	scenarios{
		"corrected script": {corrected(2500 * time.Millisecond), write(vi(tracksScript), ok)},
		"corrected script of an anycast address": {
			corrected(2500 * time.Millisecond),
			write(st.Anycast("a", 101, `"track_scripts":["s"]`), ok),
			passes,
		},
		"script that keeps failing": {corrected(time.Minute), write(vi(tracksScript), "tracker: which fails")},
		"interface": {
			write(vi(`"interface":"down"`), "rejected: no carrier", trackersMayFail),
			write(vi(`"interface":"eth1"`), "rejected: subnet"),
			write(vi(`"interface":"sameLAN"`), ok),
		},
		"family": {write(vi(`"virtual_addresses":["fe80::1/64"]`), "rejected: no IPv6")},
		"primary interface": {
			with(vi(`"interface":"down","track_primary_interface":false`)),
			write(vi(`"interface":"down","track_primary_interface":false,"priority":5`), ok),
			write(vi(`"interface":"down"`), "rejected"),
		},
		"interface of a VIP": {
			write(vi(secondOnDown), "rejected: no carrier"),
			write(vi(secondOnDown, `"track_interfaces":{"down":{"weight":-5}}`), ok),
		},
		"tracked interface": {
			write(vi(`"track_interfaces":{"eth1":{}}`), ok),
			write(vi(tracksDown), "tracker: which is down", dryRun),
			write(vi(tracksDown), ok, trackersMayFail),
		},
		"tracker loses its weight": {
			write(vi(`"track_interfaces":{"down":{"weight":-5}}`), ok),
			write(vi(tracksDown), "tracker"),
		},
		"failing script": {
			with(script("false")),
			write(vi(tracksScript), "tracker: which fails"),
			write(vi(tracksInverse), ok),
		},
		"passing script": {
			with(script("true")),
			write(vi(tracksInverse), "tracker: which passes"),
			write(vi(tracksScript), ok),
		},
		"service is up":   {write(vi(tracksWeb), ok)},
		"service is down": {with(st.Web(typo)), write(vi(tracksWeb), "tracker: which is down")},
		"service has no servers yet": {
			with(st.Delete(1), st.Delete(2)),
			write(vi(tracksWeb), "retry tracker: depends_on"),
		},
		"already in fault": {
			with(st.Instance("fault", 101)),
			write(st.Instance("fault", 101, tracksDown), ok),
			write(vi(), ok),
		},
		"new member of a serving group": {
			with(vi(inGroup)),
			write(st.Instance("new", 101, inGroup, tracksDown), `rejected: "vi" would lose`),
			write(st.Instance("new", 101, inGroup), ok),
		},
		"VIP's interface loses its weight": {
			write(vi(secondOnDown, `"track_interfaces":{"down":{"weight":-5}}`), ok),
			write(vi(secondOnDown), "rejected: no carrier"),
		},
		"excluded address": {
			write(vi(excludedOn("down")), ok),
			write(vi(excludedOn("missing")), "rejected: no such interface"),
		},
		"joins a group in fault": {
			with(st.Instance("fault", 101, inGroup)),
			write(vi(inGroup), "rejected: is in fault. Repair that first"),
		},
		"leaves a group": {with(vi(inGroup), st.Instance("fault", 101)), write(vi(), ok)},
	}.run(t)
}

func TestChangedScriptIsTriedForItsUsers(t *testing.T) {
	const ok = "runs 1 2"
	passes, fails := script("true"), script("false")
	tracked := with(passes, st.Instance("vi", 100, tracksScript))
	mayRun := func(w *Write) { w.MayRunScripts = true }
	scenarios{
		"unused": {
			with(passes, st.Anycast("a", 101)),
			write(fails, ok),
			probed(0),
		},
		"tracked": {
			tracked,
			write(script("true", "again"), ok),
			write(fails, "tracker: start to fail"),
			write(fails, ok, trackersMayFail),
			write(passes, ok),
		},
		"unverified": {tracked, write(fails, ok, unverified)},
		"dry run": {
			tracked,
			write(fails, ok, dryRun),
			write(fails, "tracker", dryRun, mayRun),
		},
		"has just failed": {
			tracked,
			justFailed,
			write(fails, ok),
		},
		"inverse": {
			with(fails, st.Instance("vi", 100, tracksInverse)),
			write(passes, "tracker: start to pass"),
		},
		"anycast": {
			with(fails, st.Anycast("a", 101, `"track_scripts":["s"]`)),
			write(passes, ok),
			write(fails, "tracker"),
		},
		"health check": {
			with(passes, st.Web(`"health_check":{"script":{"name":"s"}}`)),
			write(passes, ok),
			probed(0),
			write(fails, "rejected: would stop serving", trackersMayFail),
		},
	}.run(t)
}
