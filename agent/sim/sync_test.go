package sim

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// returning stops d1, starts it again, and waits until it has preempted.
func returning(stop func(*director) error) func(*cluster) {
	return func(c *cluster) {
		c.must(stop(c.d1))
		c.awaitHolder(c.d2)
		time.Sleep(5 * time.Second)
		c.must(c.d1.Boot(c.t.Context()))
		c.awaitHolder(c.d1)
	}
}

var syncEvents = map[string]func(*cluster){
	"failover": (*cluster).failOver,
	"failover and back": func(c *cluster) {
		c.failOver()
		c.call(c.d1, http.MethodDelete, "/failover", "")
		c.awaitHolder(c.d1)
	},
	"reboot": returning((*director).ShutDown),
	"crash":  returning((*director).Crash),
	"restart": func(c *cluster) {
		c.restartService(c.d1)
		c.awaitHolder(c.d1)
	},
	"crash after the backup's reboot": func(c *cluster) {
		c.must(c.d2.ShutDown())
		c.must(c.d2.Boot(c.t.Context()))
		time.Sleep(settleTime)
		c.must(c.d1.Crash())
		c.awaitHolder(c.d2)
	},
}

func TestDerivedSyncKeepsConnections(t *testing.T) {
	for name, additions := range map[string][]addition{
		"pair": nil, "follow": {following}, "persistence": {persistent}, "trio": {thirdMember}, "two VIPs": {secondVIP},
	} {
		for event, happen := range syncEvents {
			t.Run(name+"/"+event, func(t *testing.T) {
				if additions != nil {
					testmark.Long(t)
				}

				withSynced(t, additions, func(c *cluster) {
					if slices.Contains(additions, secondVIP) {
						defer c.startClients(apiVIP, 31000).expectIntact()
					}
					defer c.startClients(clusterVIP, 30000).expectIntact()
					happen(c)
					time.Sleep(2 * time.Second)
				})
			})
		}
	}
}

func TestLastOfThreeDirectorsHasTheConnectionsOfBothOthers(t *testing.T) {
	withSynced(t, []addition{thirdMember}, func(c *cluster) {
		defer c.startClients(clusterVIP, 30000).expectIntact()
		c.must(c.d1.Crash())
		c.awaitHolder(c.d2)

		defer c.startClients(clusterVIP, 31000).expectIntact()
		c.must(c.d2.Crash())
		c.awaitHolder(c.directors[2])
	})
}

func TestChangeOfTransportKeepsConnections(t *testing.T) {
	explicit := []addition{settings(multicastSync)}
	for name, change := range map[string]struct{ from, to []addition }{
		"add connection_sync":                {nil, explicit},
		"remove connection_sync":             {explicit, nil},
		"add connection_sync with follow":    {[]addition{following}, append(explicit, following)},
		"remove connection_sync with follow": {append(explicit, following), []addition{following}},
		"become recommended":                 {[]addition{notRecommended}, nil},
		"become the second synced service":   {[]addition{notRecommended, secondVIP}, []addition{secondVIP}},
		"opt out beside connection_sync":     {explicit, append(explicit, notRecommended)},
	} {
		for _, pause := range []time.Duration{0, settleTime} {
			t.Run(name+"/failover after "+pause.String(), func(t *testing.T) {
				testmark.Long(t)
				withSynced(t, change.from, func(c *cluster) {
					defer c.startClients(clusterVIP, 30000).expectIntact()
					c.reconfigure(change.to...)
					time.Sleep(pause)
					c.failOver()
					c.expectSyncWarnings(c.d2)
				})
			})
		}
	}
}

func TestDirectorThatMissedTheChangeToDerivedSyncLearnsBeforeItPreempts(t *testing.T) {
	withSynced(t, []addition{notRecommended}, func(c *cluster) {
		c.must(c.d1.ShutDown())
		c.reconfigure()
		defer c.startClients(clusterVIP, 30000).expectIntact()

		c.must(c.d1.Boot(c.t.Context()))
		time.Sleep(2 * time.Minute)
		c.expectHolder("d2")
		c.reconfigure()
		c.awaitHolder(c.d1)
	})
}

func TestOptingOutEndsDerivedSync(t *testing.T) {
	for name, others := range map[string][]addition{"the only service": nil, "one of two": {secondVIP}} {
		t.Run(name, func(t *testing.T) {
			withSynced(t, others, func(c *cluster) {
				defer c.startClients(clusterVIP, 30000).expectIntact()
				c.reconfigure(append(others, notRecommended)...)
				c.expectCopies("after opting out", c.d2, c.openConnections(clusterVIP, 31000), 0)

				if runs := c.d1.running.Load().kernel.daemons().Master != nil; runs != (others != nil) {
					c.t.Errorf("a sync daemon runs: %t", runs)
				}
			})
		})
	}
}

// checkTime is enough for the health checks of syncedHCL to notice a change.
const checkTime = 10 * time.Second

func TestBackupKeepsItsCopiesThroughAFailureOfItsOwnChecks(t *testing.T) {
	for transport, sync := range transports {
		t.Run(transport, func(t *testing.T) {
			withSynced(t, []addition{removing, neverOpen, settings(sync, expiresOrphan)}, func(c *cluster) {
				before := c.startClients(clusterVIP, 30000)
				defer before.expectIntact()

				c.d2.isolated.Store(true)
				time.Sleep(checkTime)
				c.expectCopies("without servers", c.d2, before.idle, 0)
				defer c.startClients(clusterVIP, 31000).expectIntact()

				c.d2.isolated.Store(false)
				time.Sleep(checkTime)
				c.must(c.d1.Crash())
				c.awaitHolder(c.d2)
			})
		})
	}
}

// Beside another service, one with follow leaves the table with expire_nodest_conn.
func TestFollowerRegainsItsConnectionsAtTheNextTakeover(t *testing.T) {
	for transport, sync := range transports {
		t.Run(transport, func(t *testing.T) {
			withSynced(t, []addition{following, secondVIP, settings(sync)}, func(c *cluster) {
				defer c.startClients(clusterVIP, 30000).expectIntact()
				syncEvents["failover and back"](c)
			})
		})
	}
}

// splitByServer separates the connections of the first server.
func splitByServer(all []*connection) (first, others []*connection) {
	for _, c := range all {
		if c.server == model.ServerName(model.HostAddress(21)) {
			first = append(first, c)
		} else {
			others = append(others, c)
		}
	}
	return first, others
}

func TestServerThatDiedDoesNotGetItsConnectionsBack(t *testing.T) {
	for transport, sync := range transports {
		t.Run(transport, func(t *testing.T) {
			withSynced(t, []addition{removing, settings(sync, expiresOrphan)}, func(c *cluster) {
				ended, others := splitByServer(c.openConnections(clusterVIP, 30000))
				c.expectCopies("at first", c.d2, ended, 2)

				for _, connected := range []bool{false, true} {
					c.must(c.SetServer(model.HostAddress(21), connected))
					time.Sleep(checkTime)
				}
				for _, d := range c.directors {
					c.expectCopies("the returned server", d, ended, 0)
					c.expectCopies("the other server", d, others, 2)
				}
			})
		})
	}
}

func TestFencedServerGetsNoRecord(t *testing.T) {
	withSynced(t, []addition{fencing}, func(c *cluster) {
		c.d2.isolated.Store(true)
		time.Sleep(checkTime)
		open := c.openConnections(clusterVIP, 30000)
		c.expectCopies("from the stream", c.d2, open, 0)

		c.must(c.d2.ShutDown())
		c.must(c.d2.Boot(c.t.Context()))
		time.Sleep(settleTime)
		c.expectCopies("from a replay", c.d2, open, 0)

		c.d2.isolated.Store(false)
		time.Sleep(checkTime)
		c.expectCopies("after the fence", c.d2, open, len(open))
	})
}

// reportTime is enough for status to report an interruption.
const reportTime = 70 * time.Second

// obstacle keeps derived sync from ever working.
type obstacle struct {
	additions []addition
	// arise is repeated after each boot.
	arise func(*cluster)
	// reporters are the directors that have the notice.
	reporters []string
}

// moveTimes returns how long a failover, its end, a shutdown and the preemption after a boot take.
func (o obstacle) moveTimes(t *testing.T, isRecommended bool) (times map[string]time.Duration) {
	withSynced(t, append(o.additions, notRecommended), func(c *cluster) {
		o.arise(c)
		c.openConnections(clusterVIP, 30000)
		if isRecommended {
			c.reconfigure(o.additions...)
		}
		time.Sleep(reportTime)

		for _, d := range c.directors {
			if isRecommended && slices.Contains(o.reporters, d.name) {
				c.expectSyncWarnings(d, spec.WarningSyncUnavailable)
			} else {
				c.expectSyncWarnings(d)
			}
		}

		times = map[string]time.Duration{}
		measure := func(name string, to *director, act func()) {
			// The directors' periodic work is in the same phase with and without sync.
			time.Sleep(time.Until(time.Now().Add(settleTime).Truncate(time.Minute).Add(time.Minute)))

			began := time.Now()
			act()
			c.awaitHolder(to)
			times[name] = time.Since(began)
		}
		measure("failover", c.d2, func() { c.call(c.d1, http.MethodPost, "/failover", "") })
		measure("preemption", c.d1, func() { c.call(c.d1, http.MethodDelete, "/failover", "") })
		measure("shutdown", c.d2, func() { c.must(c.d1.ShutDown()) })
		measure("boot", c.d1, func() {
			c.must(c.d1.Boot(c.t.Context()))
			o.arise(c)
		})
	})
	return times
}

func TestUnavailableSyncIsANoticeAndDelaysNoMove(t *testing.T) {
	testmark.Long(t)
	const unreadableHolder = "an unreadable holder"
	onBoth := func(do func(*cluster, *director)) func(*cluster) {
		return func(c *cluster) { do(c, c.d1); do(c, c.d2) }
	}

	for name, o := range map[string]obstacle{
		"unreadable partners":         {nil, onBoth(func(c *cluster, d *director) { c.inject(d, edit.Unreadable) }), []string{"d1", "d2"}},
		unreadableHolder:              {nil, func(c *cluster) { c.inject(c.d1, edit.Unreadable) }, []string{"d2"}},
		"an unreadable backup":        {nil, func(c *cluster) { c.inject(c.d2, edit.Unreadable) }, []string{"d1"}},
		"foreign daemons":             {nil, onBoth(func(_ *cluster, d *director) { d.runForeignDaemon(true) }), []string{"d1", "d2"}},
		"the backup's foreign daemon": {nil, func(c *cluster) { c.d2.runForeignDaemon(true) }, []string{"d2"}},
		"a server of another family":  {[]addition{otherFamily}, func(*cluster) {}, []string{"d1", "d2"}},
	} {
		t.Run(name, func(t *testing.T) {
			without, with := o.moveTimes(t, false), o.moveTimes(t, true)
			t.Logf("without sync %v, with it %v", without, with)

			// A failover tries the stream once more, for half a second.
			extra := map[string]time.Duration{"failover": 500 * time.Millisecond}

			// A director that boots and can read the holder takes some time to notice that it is not read in return.
			if name == unreadableHolder {
				extra["boot"] = connsync.Discovery
			}

			const jitter = 200 * time.Millisecond
			for move, took := range with {
				if took > without[move]+extra[move]+jitter {
					t.Errorf("the %s took %s, and %s without sync", move, took, without[move])
				}
			}
		})
	}
}

func TestSyncThatHasStoppedIsAWarningUntilItResumes(t *testing.T) {
	for name, interrupt := range map[string]func(c *cluster, lasts bool){
		"an unreadable partner": func(c *cluster, lasts bool) { c.must(c.d1.SetFault(edit.Unreadable, lasts)) },
		"a foreign daemon":      func(c *cluster, lasts bool) { c.d2.runForeignDaemon(lasts) },
	} {
		t.Run(name, func(t *testing.T) {
			withSynced(t, nil, func(c *cluster) {
				c.expectSyncWarnings(c.d2)
				interrupt(c, true)
				time.Sleep(reportTime)
				c.expectSyncWarnings(c.d2, spec.WarningSyncImpaired)

				missed := c.openConnections(clusterVIP, 30000)
				c.expectCopies("during the interruption", c.d2, missed, 0)
				interrupt(c, false)
				time.Sleep(reportTime)
				c.expectSyncWarnings(c.d2)
				c.expectCopies("afterward", c.d2, missed, len(missed))
			})
		})
	}
}

func TestSyncStreamIsForAnyReaderWhileSyncIsDerived(t *testing.T) {
	withSynced(t, nil, func(c *cluster) {
		expect := func(when string, as model.Credential, method string, want int) {
			ctx, cancel := context.WithTimeout(c.t.Context(), time.Second)
			defer cancel()

			// A stream ends only with the context.
			if status, body, err := c.d1.Call(ctx, as, method, "/v1/connection-sync", "", nil); status != want {
				c.t.Errorf("%s: %s as %s: status %d, want %d: %q, %v", when, method, as, status, want, body, err)
			}
		}

		expect("derived", model.Reader, http.MethodGet, http.StatusOK)
		expect("derived", "unknown", http.MethodGet, http.StatusUnauthorized)
		expect("derived", model.Admin, http.MethodPost, http.StatusMethodNotAllowed)

		c.reconfigure(settings(multicastSync))
		expect("explicit", model.Reader, http.MethodGet, http.StatusConflict)
		c.reconfigure(notRecommended)
		expect("not recommended", model.Reader, http.MethodGet, http.StatusConflict)

		c.reconfigure()
		time.Sleep(settleTime)
		c.d1.running.Load().stop()
		time.Sleep(time.Second)
		expect("stopping", model.Reader, http.MethodGet, http.StatusOK)
	})
}

func TestSequencesWithDerivedSyncBreakNoRule(t *testing.T) {
	testmark.Long(t)
	for name, text := range map[string]string{
		"moves":                               "pair/group/10/derived: +failover:1,1s,10s; +shutdown:1,1s,10s; +crash:1,1s,10s",
		"two active directors":                "master-master/group/10/derived: +shutdown:1,1s,10s; +crash:2,1s,10s",
		"a trio":                              "trio/group/10/derived: +shutdown:1,1s,30s +shutdown:2,15s,10s",
		"follow":                              "pair/group/10/derived: virtual_server.follow=lvs_vrrp_instance.web.name; +failover:1,1s,10s; +crash:1,1s,10s",
		"unicast":                             "pair/group/10/derived: vrrp_instance.unicast=true; +shutdown:1,1s,10s; +crash:1,1s,10s",
		"a firewall mark":                     "pair/group/10/derived: virtual_server.firewall_mark=7; +shutdown:1,1s,10s",
		"nat":                                 "pair/group/10/derived: virtual_server.forwarding_method=nat; +shutdown:1,1s,10s",
		"a change of transport":               "pair/group/10/derived: ipvs_settings.connection_sync.ttl=2 +failover:1,11s,10s; remove-settings +failover:1,11s,10s",
		"a missed removal of connection_sync": "pair/group/10: remove-settings @down:1",
		"opting out and in":                   "pair/group/10/derived: virtual_server.recommended=false; virtual_server.recommended=true @reboot:1",
		"a lower priority":                    "pair/group/1/derived: vrrp_instance.members.d1.priority=50",
		"removing the holder":                 "pair/group/10/derived: vrrp_instance.members.d1=",
		"a VIP changes instances":             "pair/group/10/derived: merge-instances; split-instance",
		"a link returns":                      "pair/group/10/derived: +unplug:1,3s,9.6s +failover:2,10.875s,10s",
	} {
		t.Run(name, func(t *testing.T) { expectNoViolation(t, text, 2) })
	}
}
