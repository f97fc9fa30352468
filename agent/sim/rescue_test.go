package sim

import "testing"

func TestStatusReportsAHiddenFaultOnceItHasAWitness(t *testing.T) {
	const stays = "proxy/group/1: vrrp_instance.service_ports=80; vrrp_instance.preempt=false; "

	for name, text := range map[string]string{
		"the holder remembers that the VIP has responded": stays + "+vip-blocked:2,0s,50s +crash:1,5s,25s",
		"a refusal needs no memory":                       stays + "+vip-unbound:2,0s,50s +crash:2,1s,5s +crash:1,5s,25s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}

func TestNoVIPStaysOnABrokenHolder(t *testing.T) {
	const (
		yields    = "proxy/group/1: vrrp_instance.yield_on=service_network_superseded"
		witnessed = yields + "; vrrp_instance.service_ports=80; "
	)

	for name, text := range map[string]string{
		"the successor of a failover fails its clients":         yields + "; other-proxy-check; +failover:1,0s,60s +proxy-sick:2,15s,35s",
		"a flapping director replaces one that does not listen": witnessed + "+vip-unbound:2,0s,70s +proxy-dies:1,5s,8s +proxy-dies:1,25s,8s",
		"the successor of a failover loses its servers":         "pair/servers/1: +failover:1,0s,70s +cut-off:2,10s,50s",
		"a rebooted director does so":                           witnessed + "+vip-unbound:2,0s,60s +crash:1,5s,25s",
		"the proxy dies without preemption or API":              yields + ",no-preempt; +cannot-read:1,0s,40s +cannot-read:2,0s,40s +proxy-dies:1,5s,30s",
		"a failover skips a backup without servers":             "trio/group/1: +cut-off:2,0s,60s +failover:1,30s,20s",
	} {
		t.Run(name, func(t *testing.T) { expectNoFailure(t, text) })
	}
}
