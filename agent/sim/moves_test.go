package sim

import "testing"

const (
	shortDrain = "/group/1: vrrp_instance.drain_timeout=10s,witnessed; "
	longDrain  = "/group/1: vrrp_instance.drain_timeout=5m,witnessed; "
)

func TestPlannedMovesDrain(t *testing.T) {
	for name, text := range map[string]string{
		"a failover and its undo":           "proxy" + longDrain + "+failover:1,1s,30s",
		"connections outlast the timeout":   "proxy" + shortDrain + "+failover:1,1s,20s",
		"the timeout is zero":               "proxy/group/1: vrrp_instance.drain_timeout=0s; +failover:1,1s,10s",
		"a change of priorities":            "proxy" + longDrain + "vrrp_instance.members.d2.priority=200",
		"a return after a reboot":           "proxy" + shortDrain + "+shutdown:1,1s,15s",
		"a return during the drain":         "proxy" + longDrain + "vrrp_instance.virtual_mac=true; +failover:1,1s,3s",
		"two former holders":                "proxy-trio" + longDrain + "+failover:1,1s,15s +failover:2,6s,20s",
		"the former holder crashes":         "proxy" + longDrain + "+failover:1,1s,20s +crash:1,5s,10s",
		"the successor crashes":             "proxy-trio" + shortDrain + "+failover:1,1s,20s +crash:2,5s,10s",
		"the proxy of the successor dies":   "proxy" + longDrain + "vrrp_instance.yield_on=service_network_superseded; +failover:1,1s,60s +proxy-dies:2,8s,40s",
		"the proxy of a former holder dies": "proxy" + longDrain + "+failover:1,1s,20s +proxy-dies:1,5s,10s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}

func TestFailedMovesAreUndone(t *testing.T) {
	for name, text := range map[string]string{
		"a failover":                     "proxy/group/1: vrrp_instance.service_ports=80; +vip-blocked:2,0s,30s +failover:1,5s,20s",
		"a failover with a drain":        "proxy" + longDrain + "+vip-unbound:2,0s,30s +failover:1,5s,20s",
		"a failover of a virtual server": "pair/group/1: +vip-blocked:2,0s,30s +failover:1,5s,20s",
		"a failover with two backups":    "proxy-trio" + longDrain + "+vip-blocked:2,0s,30s +failover:1,5s,20s",
		"a preemption":                   "proxy" + longDrain + "+failover:1,5s,10s +vip-blocked:1,8s,60s",
		"a return after a reboot":        "proxy" + longDrain + "+shutdown:1,5s,10s +vip-unbound:1,8s,40s",
		"a reboot after the demotion":    "proxy" + longDrain + "+failover:1,5s,5s +vip-unbound:1,8s,50s +crash:1,25s,5s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}
