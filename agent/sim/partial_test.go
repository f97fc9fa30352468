package sim

import (
	"strings"
	"testing"
)

func TestSecondChannelBridgesAChangeOfPeers(t *testing.T) {
	for name, text := range map[string]string{
		"adverts that were blocked before undo no apply":  "pair/servers/1: new-vip +mute:1,0s,25s",
		"a director with the old ID does not preempt":     "pair/group/10: vrrp_instance.virtual_router_id=62 +unplug:1,0s,30s",
		"two versions leave one holder after a partition": "pair/group/10: vrrp_instance.version=2 +partition:2,0s,30s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}

func TestResignationOfAStoppingHolderNeedsNoAdverts(t *testing.T) {
	for name, text := range map[string]string{
		"before an advert is missed": "proxy/group/1: +mute:1,3s,20s +shutdown:1,3.1s,10s",
		"before the warning":         "proxy/group/1: vrrp_instance.unicast=true; +deaf:2,3.193s,20s +shutdown:1,6.222s,10s",
		"with open connections":      "pair/group/1: +mute:1,1s,30s +shutdown:1,10s,10s",
		"with two backups":           "proxy-trio/group/1: +mute:1,3s,20s +shutdown:1,3.1s,10s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}

// expectNoFailure does not accept known failures either.
func expectNoFailure(t *testing.T, text string) {
	t.Helper()

	if known := expectNoViolation(t, text, 1); len(known) > 0 {
		t.Errorf("%q has the known failures %v", text, known)
	}
}

func TestPartialFailuresBreakNoRule(t *testing.T) {
	const (
		yields    = "vrrp_instance.yield_on=service_network_superseded"
		proxies   = "proxy/group/1: " + yields
		databases = "database/group/1: " + yields
	)

	for name, pair := range map[string]string{
		"adverts are blocked in one direction":     "proxy/group/1: +mute:1,1s,15s; +deaf:2,1s,15s",
		"adverts are blocked in both directions":   "proxy/group/1: +mute:1,1s,20s +mute:2,1s,25s",
		"a deaf backup has a dead proxy":           proxies + "; +proxy-dies:2,0s,40s +deaf:2,15s,20s",
		"the proxy of a mute holder dies":          proxies + "; +mute:1,1s,40s +proxy-dies:1,10s,20s",
		"a mute holder loses power":                proxies + "; +mute:1,1s,40s +crash:1,10s,15s",
		"the proxy dies, with a small weight":      proxies + ",small-weight; +proxy-dies:1,1s,20s",
		"the proxy dies, without preemption":       proxies + ",no-preempt; +proxy-dies:1,1s,20s",
		"the proxy keeps crashing":                 proxies + strings.Repeat("; +proxy-dies:1,0s,5s", 2),
		"the holder loses its router":              proxies + "; +loses-router:1,5s,25s",
		"the holder can only send":                 proxies + "; +send-only:1,5s,25s",
		"the holder can only receive":              proxies + "; +receive-only:1,5s,25s",
		"a backup can only send":                   proxies + "; +send-only:2,5s,25s",
		"no partner confirms a lost router":        "database/group/1: +loses-router:1,5s,35s +cannot-read:1,0s,45s",
		"a witness boots with a broken link":       "database/group/1: +send-only:2,1s,45s +shutdown:2,2s,5s",
		"it cannot read the holder either":         "proxy/group/1: vrrp_instance.service_ports=80; +receive-only:2,5s,35s +unreadable:1,1s,45s +crash:2,6s,5s",
		"the router is dead for all":               proxies + "; +router-dies:1,5s,25s",
		"the API is blocked in one direction":      proxies + "; +unreadable:1,1s,15s +cannot-read:1,20s,15s",
		"the holder loses power":                   proxies + "; +crash:1,1s,10s",
		"a replica is promoted beside the primary": databases + "; +promote:2,5s,25s; +promote:1,5s,10s",
		"a replica is promoted after the primary":  databases + "; +switchover:2,1s,5s; +switchover:1,1s,0s",
		"a replica restarts empty":                 databases + "; +restarts-empty:2,5s,25s",
		"a former primary boots writable":          databases + "; +boots-writable:2,5s,25s",
	} {
		t.Run(name, func(t *testing.T) {
			expectNoFailure(t, pair)
			expectNoFailure(t, strings.Replace(pair, "/", "-trio/", 1))
		})
	}
}
