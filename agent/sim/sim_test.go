package sim

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func parse(t *testing.T, text string) edit.Sequence {
	t.Helper()
	s, err := edit.ParseReplay(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSequencesBreakNoRule(t *testing.T) {
	testmark.Long(t)
	for name, text := range map[string]string{
		"a threshold that stops traffic is rolled back":                "pair/group/10: real_server.upper_threshold=1",
		"a single director rolls back a server that cannot respond":    "single/servers/1: blue-green real_server.forwarding_method=nat,no-return-route",
		"a failover waits for a successor whose link has just come up": "pair/group/10: +unplug:1,3s,9.6s +failover:2,10.875s,10s",
		"discovered servers outlast bad responses and a reboot":        "pair/servers/1: into-discovery; +dns-empty:1,0s,50s +dns-wrong:2,0s,50s +shutdown:1,5s,10s; new-port",
		"directors that discover other servers still fail over":        "pair/group/10: into-discovery; +dns-moves:1,0s,50s +failover:1,40s,10s",
		"a director that missed the plan deletes nothing by itself":    "pair/group/1: out-of-group +shutdown:1,23.541s,21.434s +crash:2,3.884s,22.521s",
		"a holder yields to the only director with a service":          "pair/group/10: virtual_server.directors=d1; vrrp_instance.members.d2.priority=200; +shutdown:1,1s,30s",
		"it does so without preemption, and after a failover":          "pair/group/10: virtual_server.directors=d1; vrrp_instance.preempt=false; +crash:1,1s,30s; +failover:1,1s,30s",
		"a director that missed the plan ignores an older one":         "trio/servers/1: real_server.port=81; new-servers,create-first +crash:3,9.915s,26.551s +api-down:2,10.094s,43.724s",
		"a split brain is no interception":                             "trio/servers/1: new-vip +mute:1,217ms,1m5.708s",
		"a holder keeps the change of a backup that is gone":           "proxy/group/1: vrrp_instance.auth_pass_wo=first +shutdown:2,10.333s,1m24.698s",
		"accept_mode under a proxy is rolled back":                     "proxy/group/1: vrrp_instance.accept_mode=false,proxy",
		"an active director that is cut off yields":                    "pair/group/10: +cut-off:1,1s,60s; vrrp_instance.preempt=false; +cut-off:1,1s,60s",
		"a skipped delete stays part of its plan":                      "pair/servers/10: new-check-and-servers +shutdown:2,5.986s,31.064s +api-down:1,27.887s,46.803s",
		"a plan ends if the active director misses its note":           "pair/servers/10: new-check-and-servers +shutdown:2,5.986s,31.064s +api-down:1,15s,105s",
		"a handover reports connections as an edit has changed them":   "pair/servers/1: split-instance +crash:2,10.716s,4.837s; virtual_server.firewall_mark=7; +wipe:1,6.374s,3.955s",
		"a director with a stalled disk hands over and shuts down":     "proxy/group/1: +disk-stall:1,10.688s,1m29.806s +wipe:1,10.449s,3.788s",
		"an empty director yields a VIP that moves":                    "pair/servers/1: split-instance @saved +wipe:2,2.112s,1.655s",
		"a stale director waits for an election that it cannot hear":   "master-master/servers/1: add-service; vrrp_instance.virtual_router_id=62 +shutdown:2,3.202s,20.444s",
		"a director leaves while the anycast address changes":          "anycast/group/1: new-anycast-vip anycast_address.directors=d2_d3",
		"three directors settle on the one that serves":                "trio/group/10: +cut-off:1,1s,90s",
		"the winner of a split brain hands over":                       "pair/group/10: virtual_server.health_check.rise=2; +partition:1,0s,20s",
		"a director that missed a drain stays out":                     "pair/group/10: +shutdown:1,0s,20s +drain:1,10s,60s",
		"a director that missed a tracker hands over":                  "pair/group/1: vrrp_instance.track_virtual_servers.inverse=true @dies:1",
		"a withdrawn director stands in":                               "anycast/group/1: +failover:2,1s,30s +shutdown:1,8s,30s +shutdown:3,15s,20s",
		"a boot behind a blocked port takes no VIP":                    "pair/group/10: +shutdown:1,0s,10s +partition:1,8s,20s",
		"weight 0 lets connections finish beside a sorry server":       "single/servers/1: virtual_server.persistence.prefix_length=24; virtual_server.quorum.weight=200; real_server.weight=0",
		"a VIP move keeps new connections":                             "pair/group/10: merge-instances; split-instance",
		"removing the active member keeps connections":                 "pair/group/10: vrrp_instance.members.d1=",
		"a director that boots with a full disk forwards":              "pair/group/10: virtual_server.forwarding_method=nat; +shutdown:1,0s,1s +disk-full:1,0s,40s",
		"a reader's larger plan excuses no mistake":                    "single/servers/1: dead-servers,create-first @saved +reader-plans:3,1s,1s",
		"a stop right after new sync settings hands over":              "trio/group/1: track-script @down:1; ipvs_settings.connection_sync.interface=eth1; real_server.weight=5 @reboot:1",
		"a reader's plan leaves nothing staged":                        "single/servers/1: new-port,create-first @saved +reader-plans:2,1s,1s; new-vip @saved +reader-plans:2,1s,1s",
		"deleting a server does not end a stage":                       "single/servers/1: vip-that-servers-lack +delete-server:2,25s,1s",
		"deleting a server twice does not end a stage":                 "single/servers/10: new-servers,new-keys @saved +servers-late:1,0s,14s +delete-server:1,10.251s,4s",
		"a reader's plan does not end a stage early":                   "pair/servers/10: blue-green; new-port,new-keys @saved +reader-plans:1,10.882s,1s",
		"an active director catches up on a new port":                  "pair/servers/1: new-port +api-down:1,0s,50s",
		"a stage ends after its servers were drained":                  "pair/servers/10: new-vip +drain:1,10.98s,11s +drain:2,10.8s,20s",
		"a frozen director returns its clients":                        "pair/group/10: +freeze:2,21.6s,36.6s +partition:1,5.8s,21.8s",
		"a rebooted director checks servers that start up":             "pair/group/10: real_server.initial_state=up; +crash:1,8s,25s +server-dies:1,10s,60s",
		"replacements that start up are checked first":                 "pair/servers/1: real_server.initial_state=up; dead-servers,create-first",
		"a mistyped unit is rejected":                                  "pair/group/1: check_script.unit=lvs-agent.service @reboot:1; check_script.unit=lvs-agnet.service",
		"a rename with a new VIP is announced":                         "master-master/group/10: new-vip real_server_group.virtual_server=lvs_virtual_server.web.name",
		"a VIP returns after repeated partitions":                      "master-master/servers/1/derived: +partition:2,14s,7s; +partition:2,27s,1m +partition:2,1m35s,17s",
		"a missed rename is no outage":                                 "anycast/group/1: real_server_group.virtual_server=lvs_virtual_server.web.name +crash:2,6.5s,23.2s +failover:3,7.7s,48s",
		"a lower priority keeps new connections":                       "pair/group/1: vrrp_instance.members.d1.priority=50",
		"the next apply deletes a moved VIP's old instance":            "pair/group/10: merge-instances +disk-full:2,11.6s,20s",
		"a director that missed the plan completes a move":             "pair/group/1: merge-instances +unplug:2,2.422s,20.281s",
		"a reader's plan keeps no emptied instance":                    "pair/group/10: split-instance +reader-plans:1,20.379s,22.802s; merge-instances",
		"a reader's plan delays no removal":                            "pair/group/10: add-server; remove-server,below-quorum @saved +reader-plans:3,3.811s,3.059s",
		"a replacement deletes what its director missed":               "master-master/group/1: vrrp_instance.members.d2=; vrrp_instance.virtual_router_id=63,renamed @saved +crash:1,449ms,35.33s",
		"a corrected script can be tracked in the same apply":          "pair/group/1: check_script.name=gateway check_script.http.path=/health",
		"a reader's plan delays no weight 0":                           "single/servers/1: blue-green @saved +reader-plans:3,1s,1s",
		"catching up keeps the servers of a failed edit":               "anycast/servers/10: new-check-and-servers @saved +api-down:3,3.051s,24.903s +disk-full:1,19.532s,15.788s",
		"a failed plan delays no weight 0":                             "pair/servers/10: real_server.port=81; real_server.weight=0,one +shutdown:1,551ms,21.118s",
		"an old drop in priority skips no handover":                    "pair/group/10: vrrp_instance.track_virtual_servers.inverse=true; vrrp_instance.members.d2.priority=200",
		"preempt = false ends a waiting preemption":                    "proxy/group/1: vrrp_instance.preempt=false +shutdown:1,6.886s,22.529s; +api-down:2,2.612s,26.688s",
		"an outdated plan releases no VIP":                             "pair/servers/1: new-port,create-first +reader-plans:3,10.265s,1.872s; vip-that-servers-lack @saved",
		"an anycast address can track a corrected script":              "anycast/servers/10: check_script.name=gateway check_script.content=/bin/sh_nexit_1",
		"a director that becomes active keeps its servers":             "pair/group/10: out-of-group +api-down:2,3.707s,33.81s +crash:1,2.729s,16.286s",
		"a server that returns after its removal is checked":           "pair/servers/10: new-servers; new-servers,create-first @saved +servers-late:1,0s,30s",
		"a missed removal of the active member hands over":             "pair/servers/10: vrrp_instance.members.d1= +api-down:1,3.675s,28.428s",
		"a missed delete waits for the heirs":                          "master-master/group/10: out-of-group @saved +shutdown:1,612ms,37.049s +crash:2,10.705s,57.942s",
		"a move that the active director missed is repeated":           "pair/group/1: split-instance; merge-instances @saved +api-down:1,4.06s,1m10.81s",
		"a replacement survives a failure after its plan":              "pair/servers/1: real_server.address=192.0.2.24,one @saved +server-dies:2,0s,30s",
		"a staged service needs a holder to be served":                 "single/servers/10: new-vip +api-down:1,10.787s,513ms +shutdown:1,11.427s,1m27.429s",
		"a compound edit hides no mistyped VIP":                        "pair/group/10: blue-green virtual_server.address=192.0.2.200",
		"a failing backup does not prevent weight 0":                   "pair/servers/10: new-check-and-servers; add-backup; real_server.weight=0 @saved",
		"a merge deletes the old instance on a leaving member":         "pair/group/1: remove-all-servers; merge-instances vrrp_instance.members.d1=",
		"a director boots while the router is down":                    "proxy/servers/1: +loses-router:2,10.21s,20.708s +loses-router:1,10.725s,1m22.548s +shutdown:1,1.204s,11.191s",
		"an unready backup returns during a failover":                  "pair/group/1: +unplug:1,10.415s,17.793s +failover:2,22.982s,157ms",
		"a holder can send again":                                      "pair/servers/10: vrrp_instance.yield_on=service_network_superseded; +receive-only:1,5.722s,21.415s +receive-only:2,10.648s,18.725s +loses-router:2,2.612s,53.072s",
		"a director boots beside a silent holder":                      "pair/group/1: vrrp_instance.yield_on=service_network_superseded; +router-dies:1,7.146s,1m25.404s +crash:1,10.834s,4.41s +deaf:1,10.216s,37.591s",
		"a director boots while the holder is about to resign":         "pair/servers/10: vrrp_instance.unicast=true; vrrp_instance.yield_on=service_network_superseded; +shutdown:1,7.78s,3.768s +cannot-read:1,7.833s,13.07s +router-dies:1,7.628s,1m29.805s",
		"discovered replacements can use direct routing":               "pair/group/10: into-discovery; virtual_server.tunnel.type=gre new-servers revert",
		"so can replacements that are created first":                   "pair/servers/10: virtual_server.tunnel.type=gre new-servers,create-first revert",
		"a dead proxy yields despite a small weight":                   "proxy/group/1: vrrp_instance.yield_on=service,small-weight; +proxy-dies:1,5s,80s",
		"a dead proxy yields without preemption":                       "proxy/group/1: vrrp_instance.yield_on=service,no-preempt; +proxy-dies:1,5s,40s +proxy-dies:2,55s,40s",
		"a flapping proxy replaces a dead one":                         "proxy/group/1: vrrp_instance.yield_on=service; +proxy-dies:1,5s,10s; +proxy-dies:1,5s,10s +proxy-dies:2,30s,60s",
		"a backup returns during a failover":                           "pair/group/1: +failover:1,10.691s,5.024s +unplug:2,9.971s,4.825s",
		"a director that missed the plan keeps its servers":            "pair/group/1: out-of-group +crash:1,439ms,35s +api-down:2,988ms,24s",
		"a backup with a stalled disk is not held":                     "proxy/servers/10: vrrp_instance.unicast_ttl=64 +crash:1,4.692s,4.157s +proxy-dies:2,10.104s,19.346s +disk-stall:1,10.035s,21.46s",
		"no backup is held for a holder with a stalled disk":           "proxy/servers/10: vrrp_instance.virtual_router_id=62 +proxy-dies:1,11s,19s +disk-stall:1,5s,26s",
		"connection sync stays as it is while a disk stalls":           "pair/group/10: ipvs_settings.connection_sync.port=8849 +disk-stall:1,1s,30s +failover:1,20s,10s",
		"connection sync stays as it is without a director":            "pair/group/10: ipvs_settings.connection_sync.port=8849 +api-down:1,7.328s,82.907s +failover:1,33.209s,6.423s",
		"a holder boots alone and without its router":                  "proxy/group/1: +loses-router:1,10.235s,1m3.029s +crash:1,18.59s,535ms +crash:2,10.04s,30.844s",
		"a held backup is released in time if the holder fails":        "proxy/servers/10: vrrp_instance.unicast_ttl=64 +disk-stall:2,10.199s,24.757s +unplug:1,10.711s,19.514s",
		"connection sync survives a stall after the test write":        "master-master/group/10: ipvs_settings.connection_sync.port=8849 +disk-stall:2,10.105s,68.538s +crash:1,56.308s,9.393s",
		"connection sync stays as it is on a full disk":                "master-master/group/10: ipvs_settings.connection_sync.port=8849 +wipe:1,10.461s,20s +disk-full:2,134ms,17.795s",
		"a new VIP excuses no closed tunnel":                           "trio/group/10: new-vip virtual_server.health_check.require_vip=true,closed-tunnel",
		"nor one that only some servers have got":                      "pair/servers/10: new-vip real_server.tunnel.port=6081",
		"a new VIP hides no missing return route":                      "pair/group/10: new-vip virtual_server.forwarding_method=nat,no-return-route",
		"a director that is wiped during an apply gets its partners":   "pair/group/1: split-instance +wipe:1,11.632s,2.452s",
		"a director that missed a new VIP waits for a handover":        "pair/group/10: new-vip @down:1",
		"a staged director hides no unknown weight 0":                  "anycast/servers/1: virtual_server.quorum.weight=2; anycast_address.directors=d2_d3; real_server.weight=0 ~unknown:real_server.web.for_each.b.weight,0s",
	} {
		t.Run(name, func(t *testing.T) { expectNoViolation(t, text, 3) })
	}
}

// The seed and the earlier steps time the last failures so that the requests of d3 compete with the probes of d2.
func TestTroubledPartnerDoesNotStarveTheProbes(t *testing.T) {
	testmark.Long(t)
	const text = "proxy-trio/servers/10: vrrp_instance.yield_on=service_network_superseded ~unknown:vrrp_instance.web.yield_on,0s ~unknown:vrrp_instance.web.yield_on,536ms; " +
		"vrrp_instance.yield_on=service_network_superseded,small-weight; " +
		"+proxy-dies:2,1.311s,53.864s +router-dies:1,9.458s,1m18.701s; " +
		"+unreadable:3,6.732s,9.431s +receive-only:1,6.629s,24.071s; " +
		"+router-dies:1,10.793s,387ms +mute:1,10.32s,853ms; " +
		"+proxy-dies:3,8.862s,1m22.352s +unreadable:3,7.629s,20.569s; " +
		"+shutdown:3,13.655s,3.916s +cannot-read:1,10.402s,55.103s +mute:1,138ms,3.559s; " +
		"+send-only:2,9.26s,43.483s +receive-only:3,10.092s,22.987s; " +
		"+mute:3,10.508s,21.907s +shutdown:3,6.062s,485ms"

	if report, _ := simulate(t, 2027010685, model.Job{Sequence: parse(t, text)}); len(report.Violations) > 0 {
		t.Errorf("violations: %v", report.Violations)
	}
}

// expectNoViolation runs a sequence with the first seeds, and returns its known failures.
func expectNoViolation(t *testing.T, text string, seeds uint64) (known []model.Violation) {
	t.Helper()

	s := parse(t, text)
	for seed := range seeds {
		report, _ := simulate(t, 1+seed, model.Job{Sequence: s})
		if len(report.Violations) > 0 || len(report.Ran) < len(s.Steps) {
			t.Errorf("seed %d: %d steps of %q ran, with the violations %v", 1+seed, len(report.Ran), s, report.Violations)
		}
		known = append(known, report.Known...)
	}
	return known
}

func TestKnownFailuresStillOccur(t *testing.T) {
	testmark.Long(t)
	for text, missing := range model.KnownFailures() {
		occurs := false
		for seed := uint64(1); seed <= 20 && !occurs; seed++ {
			report, _ := simulate(t, seed, model.Job{Sequence: parse(t, text)})
			occurs = slices.ContainsFunc(report.Known, func(v model.Violation) bool { return v.Missing == missing })
		}
		if !occurs {
			t.Errorf("%q no longer fails for lack of %s: remove it from the known failures", text, missing)
		}
	}
}

func TestOracleNoticesAnUnverifiedMistake(t *testing.T) {
	const mistake = "single/group/1: virtual_server.recommended=false; virtual_server.health_check.http.path=/health"
	report, _ := simulate(t, 1, model.Job{Unverified: true, Sequence: parse(t, mistake)})
	for _, rule := range []string{"mistakes fail", "new connections are served"} {
		if !slices.ContainsFunc(report.Violations, func(v model.Violation) bool { return v.Rule == rule }) {
			t.Errorf("the violations %v lack %q", report.Violations, rule)
		}
	}
}

// internal/test/model/cmd/model runs the same test on real kernels.
func TestSiteKeepsTheContract(t *testing.T) {
	testmark.Long(t)
	for name, want := range model.Contract() {
		s := parse(t, want.Sequence)
		report, _ := simulate(t, 1, model.Job{Unverified: true, Sequence: s})
		if err := want.Check(report); err != nil || len(report.Ran) < len(s.Steps) {
			t.Errorf("%s: after %d steps: %v", name, len(report.Ran), err)
		}
	}
}
