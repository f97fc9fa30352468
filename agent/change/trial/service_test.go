package trial

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestWriteMustKeepTheLevelOfTheService(t *testing.T) {
	const hysteresis = `"quorum":{"weight":3,"hysteresis":1}`
	scenarios{
		"correct check": {write(st.Web(newCheck), "runs 1 2"), probed(1)},
		"typo": {
			write(st.Web(typo), "rejected: 2 real servers fail the health check, such as 10.0.0.1:80: status 404. The current check passes, so review health_check.http.path"),
		},
		"typo in a service that would fail open": {
			with(st.Web(`"fail_open":{}`)),
			write(st.Web(typo, `"fail_open":{}`), "rejected: 2 real servers fail the health check, such as 10.0.0.1:80: status 404. "+
				"The current check passes, so review health_check.http.path"),
		},
		"typo and a new probe": {
			write(st.Web(`"health_check":{"http":{"path":"/typo"},"dns":{"name":"example.com"}}`),
				"rejected: 2 real servers fail the health check, such as 10.0.0.1:80: status 404. "+
					"The current check passes, so review health_check.dns, health_check.http.path"),
		},
		"unverified typo": {write(st.Web(typo), "runs 1 2", unverified)},
		"dry run":         {write(st.Web(typo), "runs 1 2", dryRun), probed(0)},
		"harmless changes": {
			write(st.Web(`"scheduler":"rr"`), "runs 1 2"),
			write(st.Weight(1, 5), "runs 1*5 2"),
			write(st.Server(1), "runs 1 2"),
			write(st.Server(90), "runs 1 2 90"),
			probed(0),
		},
		"typo in the last server": {
			write(st.Server(1, typo), "runs 1 2"),
			write(st.Server(2, typo), "rejected: status 404$"),
		},
		"service is down":          {with(st.Web(typo)), write(st.Web(typo, newVIP), "runs 1 2")},
		"servers have just failed": {justFailed, write(st.Web(newCheck), "runs 1 2")},
		"probes are inconclusive": {
			justFailed,
			func(_ *testing.T, d *director) { d.justFailed.Inconclusive = true },
			write(st.Web(typo), "rejected"),
		},
		"quorum": {
			write(st.Web(quorum2), "runs 1 2"),
			write(st.Server(1, typo), "rejected: weight 1, and the quorum needs 2; real server 10.0.0.1:80 fails"),
		},
		"quorum out of reach after a reboot": {
			write(st.Web(`"quorum":{"weight":2,"hysteresis":1}`), "rejected: the quorum needs 3$"),
		},
		"passing check is not blamed for the quorum": {
			write(st.Web(newCheck, `"quorum":{"weight":3}`), "rejected: the quorum needs 3$"),
		},
		"within the hysteresis": {
			with(st.Web(hysteresis), st.Server(3)),
			write(st.Server(1, typo), "runs 1 2 3"),
			write(st.Server(2, typo), "rejected"),
		},
		"lower weight": {
			with(st.Web(`"quorum":{"weight":5}`), st.Weight(1, 9)),
			write(st.Weight(1, 4), "runs 1*4 2"),
			write(st.Weight(1, 3), "rejected"),
		},
		"idle server stays idle":        {with(st.Web(quorum2), st.Weight(3, 0)), write(st.Weight(1, 0), "runs 2")},
		"drained server does not count": {with(st.Drain(2)), write(st.Server(1, typo), "rejected")},
		"backup does not count": {
			write(st.Server(2, backup), "runs 1 2"),
			write(st.Server(1, typo), "rejected"),
			write(st.Server(1, backup), "rejected"),
		},
		"below quorum": {
			with(st.Web(`"quorum":{"weight":3}`)),
			write(st.Server(1, typo), "runs 1 2"),
			write(st.Server(2, typo), "rejected"),
		},
		"only backups serve": {
			with(st.Server(1, typo), st.Server(2, backup)),
			write(st.Web(newCheck), "runs 1 2"),
			write(st.Web(typo), "rejected"),
		},
		"backups hold the quorum": {
			with(st.Web(quorum2, sorry), st.Server(2, backup)),
			write(st.Server(1, newCheck), "runs 1 2"),
			write(st.Server(1, typo), "rejected"),
		},
		"backups are below quorum too": {
			with(st.Web(`"quorum":{"weight":3}`), st.Server(2, backup)),
			write(st.Server(1, typo), "runs 1 2"),
			write(st.Web(typo), "rejected"),
		},
		"fails open": {
			with(st.Web(typo, `"fail_open":{}`)),
			write(st.Web(typo, newVIP), "rejected: no VRRP instance"),
			write(st.Web(typo, quorum2), "runs 1 2"),
			probed(0),
		},
		"fails open with a healthy server": {
			with(st.Web(`"fail_open":{"below_percent":90}`), st.Server(2, typo)),
			write(st.Server(1, typo), "rejected"),
		},
	}.run(t)
}

func TestExplicitRequestsTakeEffect(t *testing.T) {
	scenarios{
		"delete": {
			with(st.Web(quorum2, sorry)),
			write(st.Delete(1), "runs 2"),
			write(st.Delete(2), "runs nothing"),
		},
		"weight 0": {write(st.Weight(1, 0), "runs 2"), write(st.Weight(2, 0), "runs nothing")},
		"weight 0 leaves only dead servers": {
			with(st.Server(2, typo)),
			write(st.Weight(1, 0), "rejected: status 404$"),
		},
		"planned weight 0 for all": {
			with(st.Web(quorum2, sorry)),
			plan(writes(weightOf{1: 0, 2: 0})),
			write(st.Weight(1, 0), "runs 2"),
		},
		"planned delete": {
			with(st.Web(quorum2, sorry)),
			plan(removes(1)),
			write(st.Delete(1), "runs 2"),
		},
		"update in a plan that empties the service": {
			plan(updates, removeOld),
			write(st.Web(typo), "runs 1 2"),
		},
		"spare server in a plan with an update":  {plan(updates, removes(1)), write(st.Delete(1), "runs 2")},
		"delete that another plan does not list": {plan(removes(2), adds3), write(st.Delete(1), "runs 2")},
		"fenced server with a replacement": {
			with(st.Web(fenced)),
			plan(removeOld, adds3),
			write(st.Delete(1), "runs 2"),
			write(st.Delete(2), "runs nothing"),
		},
		"dead replacement of a fenced server": {
			with(st.Web(fenced)),
			plan(removeOld, writes(weightOf{90: 1})),
			write(st.Server(90), "runs 1 2 90"),
		},
		"fenced server becomes a backup": {
			with(st.Web(fenced), st.Delete(2)),
			write(st.Server(1, backup), "runs 1"),
		},
		"fencing does not excuse a typo": {
			with(st.Web(fenced), st.Weight(2, 0), st.Server(3, backup)),
			write(st.Web(fenced, typo), "rejected"),
		},
	}.run(t)
}

func TestTakingAServerOutNeedsTheQuorumOnlyIfTrafficDependsOnIt(t *testing.T) {
	const rejected = "rejected: lower the quorum"
	takeOutWith := func(c spec.Change, want string) []step {
		return []step{with(st.Web(quorum2), c), write(st.Weight(1, 0), want)}
	}
	scenarios{
		"nothing":                            takeOutWith(st.Server(2), "runs 2"),
		"sorry server":                       takeOutWith(st.Web(quorum2, sorry), rejected),
		"tracker":                            takeOutWith(st.Instance("vi", 100, `"track_virtual_servers":{"web":{}}`), rejected),
		"weighted tracker":                   takeOutWith(st.Instance("vi", 100, `"track_virtual_servers":{"web":{"weight":-10}}`), "runs 2"),
		"inverse tracker":                    takeOutWith(st.Instance("vi", 100, `"track_virtual_servers":{"web":{"inverse":true}}`), "runs 2"),
		"anycast VIP":                        takeOutWith(st.Anycast("a", 100), rejected),
		"other anycast address":              takeOutWith(st.Anycast("a", 101), "runs 2"),
		"anycast tracker":                    takeOutWith(st.Anycast("a", 101, `"track_virtual_servers":["web"]`), rejected),
		"anycast VIP tracks another service": takeOutWith(st.Anycast("a", 100, `"track_virtual_servers":["api"]`), "runs 2"),
		"backup server restores the quorum": {
			with(st.Web(quorum2, sorry), st.Server(3, backup)),
			write(st.Weight(1, 0), "runs 2 3"),
			write(st.Weight(2, 0), "rejected: primary and backup servers would have weight 1"),
		},
		"backup server is dead": {
			with(st.Web(quorum2, sorry), st.Server(90, backup)),
			write(st.Weight(1, 0), rejected),
		},
		"replacement": {with(st.Web(quorum2)), write(group(st.Delete(1), st.Server(90)), "retry starting")},
	}.run(t)
}

func TestCompoundEditKeepsServing(t *testing.T) {
	addsOnPort81 := func(e *spec.PlannedEdit) { e.Weights[netip.MustParseAddrPort("10.0.0.3:81")] = 1 }
	addsDead := writes(weightOf{90: 1})
	onPort81 := spec.Change{Kind: spec.KindRealServer, Key: "web/10.0.0.3:81", Value: spec.DefaultRealServer()}
	scenarios{
		"destroy first": {
			plan(removeOld, adds3),
			write(st.Delete(1), "staged 1 2"),
			write(st.Delete(2), "staged 1 2"),
			write(st.Server(3), "runs 3"),
			switched(1),
		},
		"replacements that start up": {
			with(st.Web(`"initial_state":"up"`)),
			plan(removeOld, writes(weightOf{3: 1, 4: 1})),
			write(st.Server(3), "staged 1 2 3"),
		},
		"create first": {
			plan(removeOld, adds3),
			write(st.Server(3), "runs 1 2 3"),
			write(st.Delete(1), "runs 2 3"),
			write(st.Delete(2), "runs 3"),
			switched(0),
		},
		"harmless half": {plan(removeOld, writes(weightOf{3: 1, 4: 1})), write(st.Server(3), "runs 1 2 3")},
		"dead replacement last": {
			plan(removeOld, addsDead),
			write(st.Delete(1), "staged 1 2"),
			write(st.Server(90), "retry starting: Earlier parts"),
		},
		"dead replacement first": {plan(removeOld, addsDead), write(st.Server(90), "retry starting")},
		"replacement has died": {
			plan(removeOld, addsDead),
			with(st.Server(90)),
			write(st.Delete(1), "rejected"),
		},
		"unknown replacement": {
			plan(removeOld, addsUnknown),
			write(st.Delete(1), "staged 1 2"),
			write(st.Weight(2, 0), "staged 1 2"),
			write(st.Server(90), "retry starting"),
			write(st.Server(3), "runs 3"),
		},
		"a group has replaced the server": {
			plan(removeOld, addsUnknown),
			with(st.Grouped(), st.Server(3)),
			write(st.Delete(1), "runs 2 3"),
		},
		"a group's server is still verified": {
			with(st.Grouped(), st.Delete(2)),
			write(st.Server(1, typo), "rejected"),
		},
		"a delete by hand keeps a stage": {
			staged(st.Web(typo)),
			write(st.Delete(1), "staged 2", unverified, func(w *Write) { w.By.ID = "" }),
		},
		"an unverified destroy ends a stage": {
			staged(st.Web(typo)),
			write(st.Delete(1), "runs 2", unverified, func(w *Write) { w.By.ID = "r" }),
		},
		"unknown group turns out empty": {
			plan(removeOld, addsUnknown),
			write(group(st.Delete(1), st.Delete(2)), "runs nothing"),
		},
		"unknown group keeps a server": {
			with(st.Web(quorum2)),
			plan(removeOld, addsUnknown),
			write(group(st.Delete(1), st.Server(3)), "runs 2 3"),
		},
		"quorum before its server": {
			plan(updates, adds3),
			write(st.Web(`"quorum":{"weight":3}`), "staged 1 2"),
			write(st.Server(3), "runs 1 2 3"),
		},
		"server before its quorum": {
			with(st.Web(quorum2, sorry)),
			plan(updates, removes(1)),
			write(st.Delete(1), "staged 1 2"),
			write(st.Web(sorry), "runs 2"),
		},
		"new port": {
			plan(updates, removeOld, addsOnPort81),
			write(st.Web(`"port":81`), "staged 1 2"),
			write(onPort81, "staged 1 2"),
			write(st.Delete(1), "staged 1 2"),
			write(st.Delete(2), "runs 3"),
		},
		"new port during an outage": {
			with(st.Web(typo)),
			plan(updates, removeOld),
			write(st.Web(`"port":81`), "runs nothing"),
		},
		"undo leaves an old server": {
			plan(removeOld, adds3),
			with(st.Server(3)),
			write(st.Delete(3), "runs 1 2", undo),
		},
		"undo leaves only new servers": {
			plan(removeOld, writes(weightOf{3: 1, 4: 1})),
			with(st.Delete(1), st.Weight(2, 0), st.Server(3), st.Server(4)),
			write(st.Delete(3), "staged 3 4", undo),
		},
		"undo keeps a stage": {staged(st.Delete(1), st.Server(3)), write(st.Delete(3), "staged 1 2", undo)},
		"typo in a for_each": {
			plan(rechecks, writes(weightOf{1: 1, 2: 1})),
			write(st.Server(1, typo), "rejected"),
			write(st.Server(1, newCheck), "runs 1 2"),
		},
		"another caller's plan excuses nothing": {
			plan(updates, simple),
			planBy("reader", "here", updates, adds3),
			write(st.Web(typo), "rejected: Several plans"),
		},
	}.run(t)
}

func TestOnlyNewServersMayBeStarting(t *testing.T) {
	replace := group(st.Delete(1), st.Delete(2), st.Server(90))
	expectWarning := func(after time.Duration, want bool) step {
		return func(t *testing.T, d *director) {
			if _, got := d.StartupWarnings(time.Now().Add(after))["web"]; got != want {
				t.Errorf("warning after %s: %t", after, got)
			}
		}
	}
	warnsAfter := func(wait time.Duration) step { return expectWarning(wait, true) }
	silentAfter := func(wait time.Duration) step { return expectWarning(wait, false) }
	recovers := func(_ *testing.T, d *director) {
		d.justFailed = &spec.TrialResult{Err: errors.New("timeout"), Inconclusive: true}
	}
	scenarios{
		"new server": {
			write(replace, "retry starting"),
			write(st.Server(1), "runs 1 2"),
			warnsAfter(5 * time.Second),
			silentAfter(time.Minute),
		},
		"started": {
			write(replace, "retry starting"),
			write(group(st.Delete(1), st.Delete(2), st.Server(3), st.Server(4)), "runs 3 4"),
			silentAfter(0),
			probed(4),
		},
		"too light for the quorum": {
			with(st.Web(quorum2)),
			write(replace, "rejected"),
			silentAfter(0),
		},
		"dynamic weight": {
			with(st.Web(quorum2)),
			write(group(st.Delete(1), st.Delete(2), st.Server(90, `"health_check":{"script":{"name":"s","dynamic_weight":true}}`)), "retry starting"),
		},
		"check also fails a healthy server": {
			write(group(st.Delete(1), st.Server(2, typo), st.Server(3, typo)), "rejected"),
		},
		"a server recovers during the trial": {
			recovers,
			write(group(st.Server(1), st.Server(2, typo), st.Server(3)), "retry starting"),
		},
		"check fails a healthy idle server": {
			with(st.Weight(2, 0)),
			write(group(st.Delete(1), st.Server(2, typo)), "rejected"),
		},
	}.run(t)
}

// dropsIf makes the real servers ignore the packets that a virtual server forwards to them.
func dropsIf(drops func(path, netip.AddrPort) bool) step {
	return func(_ *testing.T, d *director) {
		d.Unforwardable = func(_ context.Context, s spec.Desired) (err error) {
			for address, server := range s.RealServers["web"] {
				if !drops(pathOf(new(s.VirtualServers["web"]), server), address) {
					return nil
				}
				err = errors.New("no response")
			}
			return err
		}
	}
}

func connected(_ *testing.T, d *director) {
	d.connections = map[netip.AddrPort]uint64{st.Address(2): 1}
}

func TestForwardingPathIsVerified(t *testing.T) {
	onlyDR := dropsIf(func(p path, _ netip.AddrPort) bool { return p.method != spec.DirectRouting })
	type enabled struct{ now, then bool }
	forwarding := func(is enabled) step {
		return func(_ *testing.T, d *director) {
			d.Forwarding = func(f spec.Family, _ *spec.IPVSSettings) (bool, bool) { return is.now, is.then && f == spec.IPv4 }
			d.ForwardsResponses = func(spec.Desired, string) bool { return is.now }
		}
	}
	firewall := func(_ *testing.T, d *director) {
		d.Dropped = func(s spec.Desired, name string) string {
			return map[spec.ForwardingMethod]string{spec.NAT: "policy drop"}[s.VirtualServers[name].ForwardingMethod]
		}
	}
	settings := spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: spec.IPVSSettings{
		Sysctls: &spec.IPVSSysctls{IPForward: new(false), IPv6Forward: new(false)},
	}}
	source := func(n byte) string { return fmt.Sprintf(`"source_nat":{"address":"%s"}`, st.VIP(n)) }
	scenarios{
		"no tunnel": {
			onlyDR,
			write(st.Web(tunnel), "runs 1 2", dryRun),
			write(st.Web(tunnel), "rejected: no response"),
		},
		"no tunnel on one server": {onlyDR, write(st.Server(2, tunnel), "rejected: no response")},
		"no tunnel on a dead server": {
			onlyDR,
			with(st.Server(90)),
			write(st.Server(90, tunnel), "runs 1 2 90"),
		},
		"no return route": {
			onlyDR,
			write(st.Web(nat), "retry", dryRun),
			write(st.Web(nat), "retry"),
			write(st.Web(nat), "runs 1 2", dryRun, unverified),
		},
		"only a backup has the route": {
			with(st.Server(3, backup)),
			dropsIf(func(p path, a netip.AddrPort) bool { return p.method == spec.NAT && a != st.Address(3) }),
			write(st.Web(nat), "retry", dryRun),
		},
		"network hides all responses": {
			dropsIf(func(path, netip.AddrPort) bool { return true }),
			write(st.Web(tunnel), "runs 1 2"),
		},
		"new server lacks the VIP": {
			dropsIf(func(_ path, a netip.AddrPort) bool { return a == st.Address(3) }),
			write(group(st.Delete(1), st.Delete(2), st.Server(3)), "retry starting"),
		},
		"firewall": {
			firewall,
			write(st.Web(nat), "retry: policy drop"),
			with(st.Web(nat)),
			write(st.Web(nat, newCheck), "runs 1 2"),
		},
		"forwarding is off": {
			forwarding(enabled{now: false, then: false}),
			write(st.Web(tunnel), "runs 1 2"),
			write(st.Web(nat), "retry: IP forwarding"),
		},
		"forwarding turns off": {
			forwarding(enabled{now: true, then: false}),
			write(settings, "runs 1 2"),
			with(st.Web(nat)),
			write(settings, "retry: forwarding off"),
			write(settings, "runs 1 2", unverified),
		},
		"forwarding turns off during an outage": {
			forwarding(enabled{now: true, then: false}),
			with(st.Web(nat, typo)),
			write(settings, "runs 1 2"),
		},
		"only IPv6 forwarding turns off": {
			forwarding(enabled{now: true, then: true}),
			with(st.Web(nat)),
			write(settings, "runs 1 2"),
		},
		"source address": {
			write(st.Web(nat, source(77)), "retry: does not move"),
			write(st.Web(nat, source(11)), "runs 1 2"),
		},
		"VIP as the source address": {write(st.Web(nat, `"source_nat":{}`), "runs 1 2")},
		"source address of another instance": {
			with(st.Instance("other", 11)),
			write(st.Web(nat, source(11)), "retry: does not move"),
		},
		"direct routing with connections": {
			with(st.Web(nat)),
			connected,
			write(st.Web(), "rejected: has connections"),
			write(st.Server(1, `"forwarding_method":"dr"`), "runs 1 2"),
			write(st.Web(tunnel), "runs 1 2"),
		},
		"direct routing for unknown replacements": {
			with(st.Web(nat)),
			connected,
			plan(updates, addsUnknown),
			write(st.Web(), "staged 1 2"),
			write(group(st.Delete(1), st.Delete(2), st.Server(3)), "runs 3"),
		},
		"direct routing for an unknown group that keeps a connected server": {
			with(st.Web(nat)),
			connected,
			plan(updates, addsUnknown),
			write(st.Web(), "staged 1 2"),
			write(group(st.Server(3)), "rejected: has connections"),
		},
		"direct routing waits for the removal of a connected server": {
			with(st.Web(nat)),
			connected,
			plan(updates, adds3, removeOld),
			write(st.Web(), "staged 1 2"),
			write(st.Server(3), "staged 1 2"),
			write(st.Delete(1), "staged 1 2"),
			write(st.Delete(2), "runs 3"),
		},
		"client connects during the trial": {
			with(st.Web(nat)),
			duringNextTrial(connected),
			write(st.Web(), "rejected: has connections"),
		},
		"direct routing on a new endpoint": {
			with(st.Web(nat, `"port":81`)),
			connected,
			write(st.Web(), "runs 1 2"),
			write(st.Web(newCheck), "runs 1 2"),
		},
	}.run(t)
}
