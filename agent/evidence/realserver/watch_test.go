package realserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// These tests are not parallel, because each sets the phase of the process's periodic jobs.

const (
	slowCheck = `"health_check":{"interval":"10s","tcp":{}}`
	dnsCheck  = `"health_check":{"dns":{"name":"example.com"}}`
)

func TestServerWithoutClientsIsTakenOutOnlyWithProof(t *testing.T) {
	const refusal, silence, lostVIP = "connection refused", "no response on port 80", "no response on the VIP 192.0.2.100:80"
	const wrongSource = "it responds from 10.0.0.1 instead of the VIP 192.0.2.100, so clients ignore the response"
	const noPing = "no response to ping"

	for name, tt := range map[string]struct {
		options []string
		// Each step is "restart", or the words of the server, a duration, and why it is then out.
		steps []string
	}{
		"it dies and returns":            {nil, []string{"|5s|", "dead|9s|", "dead|4s|" + silence, "|3s|"}},
		"its port closes":                {[]string{byNAT}, []string{"|5s|", "closed|11s|" + refusal}},
		"short failures":                 {nil, []string{"|9s|", "dead|4s|", "|2s|", "dead|4s|", "|10s|"}},
		"it loses the VIP":               {[]string{checked}, []string{"|5s|", "novip|14s|" + lostVIP, "dead|8s|" + lostVIP, "|3s|"}},
		"its check judges the rest":      {[]string{checked}, []string{"|5s|", "dead|30s|", "closed|30s|"}},
		"it admits only clients":         {nil, []string{"dead|1m|"}},
		"only on its own address":        {nil, []string{"novip|1m|", "dead|18s|" + silence, "novip|4s|"}},
		"it binds only the VIP":          {nil, []string{"|5s|", "onlyvip|30s|"}},
		"a firewall while it is idle":    {nil, []string{"|5s|", "dead|4m|" + silence, "dead serving|2m|", "dead|10m|"}},
		"a closed port is not retried":   {nil, []string{"|5s|", "closed|11s|" + refusal, "closed serving|10m|" + refusal}},
		"pings stop":                     {[]string{checked}, []string{"|5s|", "noping|2m|"}},
		"pings only to its own address":  {[]string{checked}, []string{"|5s|", "novipping|2m|"}},
		"it ignores pings":               {[]string{checked}, []string{"noping novip|1m|", "noping novip stuck|25s|" + lostVIP, "noping|3s|"}},
		"it gets the VIP late":           {[]string{checked}, []string{"novip|15s|", "|15s|", "novip|20s|" + lostVIP}},
		"a late client":                  {nil, []string{"|9s|", "dead serving|4s|", "dead|20s|" + silence}},
		"dead from the start":            {nil, []string{"dead|10s|", "dead stuck|25s|" + silence, "dead|4m|" + silence, "dead|2m|"}},
		"clients fail, the probe not":    {[]string{byNAT}, []string{"stuck|1m|"}},
		"a restart keeps it out":         {nil, []string{"|5s|", "dead|14s|" + silence, "restart", "off|0s|" + silence, "off|10m|" + silence, "|3s|"}},
		"and forgets it once it works":   {nil, []string{"|5s|", "dead|14s|" + silence, "|3s|", "restart", "dead|1m|"}},
		"a ban after a restart expires":  {nil, []string{"ufw|25s|", "ufw closed|14s|" + silence, "ufw|2m|"}},
		"UDP stops":                      {[]string{udp}, []string{"|9s|", "closed|14s|" + refusal, "|3s|"}},
		"UDP stops behind nat":           {[]string{udp, byNAT}, []string{"|9s|", "closed|14s|" + refusal, "|3s|"}},
		"UDP is switched off":            {[]string{udp, byNAT}, []string{"|9s|", "dead|14s|" + noPing}},
		"and stays off":                  {[]string{udp, byNAT}, []string{"|9s|", "dead|14s|" + noPing, "off|20m|" + noPing, "dead|1m|" + noPing}},
		"UDP loses the VIP":              {[]string{udp}, []string{"|9s|", "novip|14s|" + lostVIP, "|3s|"}},
		"UDP stops replying to pings":    {[]string{udp, byNAT}, []string{"|9s|", "noping|2m|", "noping closed|16s|" + refusal}},
		"UDP pings only its own address": {[]string{udp}, []string{"|9s|", "novipping|2m|"}},
		"the same behind a firewall":     {[]string{udp}, []string{"nosyn|9s|", "nosyn novipping|2m|"}},
		"UDP binds only the VIP":         {[]string{udp}, []string{"onlyvip|1m|"}},
		"UDP begins to do so":            {[]string{udp}, []string{"|9s|", "onlyvip|2m|", "closed|45s|" + refusal}},
		"UDP restarts to do so":          {[]string{udp}, []string{"|9s|", "closed|14s|" + refusal, "onlyvip|35s|", "onlyvip|1m|"}},
		"UDP rejects the director":       {[]string{udp, byNAT}, []string{"noping closed|5s|", "dead|20s|", "noping closed|1m|"}},
		"DNS from the wrong address":     {[]string{udp, dnsCheck}, []string{"|5s|", "wildcard|14s|" + wrongSource, "|3s|"}},
		"the same from the start":        {[]string{udp, dnsCheck}, []string{"wildcard|7s|" + wrongSource}},
		"DNS loses the VIP":              {[]string{udp, dnsCheck}, []string{"|5s|", "novip|16s|" + lostVIP, "|3s|"}},
		"DNS ignores pings":              {[]string{udp, dnsCheck}, []string{"|5s|", "noping nosyn|2m|"}},
		"a fence":                        {[]string{`"on_failure":"remove","drain_timeout":"0s"`}, []string{"|5s|", "dead|1m|"}},
		"not recommended":                {[]string{`"recommended":false`}, []string{"|5s|", "dead|1m|"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { follow(t, newSite(t, 1, tt.options...), tt.steps) })
		})
	}
}

func follow(t *testing.T, s *site, steps []string) {
	t.Helper()
	isRunning := false
	for i, step := range steps {
		if step == "restart" {
			s.stop()
			isRunning = false
			continue
		}

		parts := strings.Split(step, "|")
		s.set(1, parts[0])
		if !isRunning {
			s.start(t)
			isRunning = true
		}

		duration, _ := time.ParseDuration(parts[1])
		time.Sleep(duration + time.Millisecond)
		if got := s.verdict(1).Out; got != parts[2] {
			t.Fatalf("step %d, %s: the server is out for %q", i, step, got)
		}
	}
}

// busySite has had 50 clients a second for some time.
func busySite(t *testing.T, words string, options ...string) *site {
	t.Helper()
	s := newSite(t, 2, options...)
	s.set(1, words)
	s.set(2, words)
	s.rate = 50
	s.start(t)
	time.Sleep(banWindow + 1010*time.Millisecond)
	return s
}

func (s *site) lostClients() int { return locked(s, func() int { return s.lost }) }

// watchFor reports whether the first server is paused or out at any time.
func (s *site) watchFor(d time.Duration) (wasSkipped bool) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		v := s.verdict(1)
		wasSkipped = wasSkipped || v.Paused != "" || v.Out != ""
	}
	return wasSkipped
}

func TestFailedServerLosesItsClientsWithinHalfASecond(t *testing.T) {
	for name, options := range map[string][]string{
		"dr": nil, "dr with a check": {checked}, "a slow check": {slowCheck}, "nat": {byNAT}, "nat with a check": {byNAT, checked},
		"require_vip": {`"health_check":{"tcp":{},"require_vip":true}`}, "a hash of the port": {`"scheduler":"mh","scheduler_flags":["mh-port"]`},
	} {
		for _, failure := range []string{"closed", "dead", "novip"} {
			if failure == "novip" && strings.HasPrefix(name, "nat") {
				continue
			}

			t.Run(name+"/"+failure, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := busySite(t, "", options...)
					s.set(1, failure)

					time.Sleep(500 * time.Millisecond)
					lost := s.lostClients()
					if s.verdict(1).Paused == "" {
						t.Fatal("the server is not paused")
					}
					if isFollowedUpByClients := name == "a slow check" && failure == "closed"; isFollowedUpByClients {
						return
					}
					if time.Sleep(time.Minute); s.lostClients() != lost {
						t.Errorf("%d more clients have failed since the pause", s.lostClients()-lost)
					}

					s.set(1, "")
					if time.Sleep(2500 * time.Millisecond); s.watchFor(time.Second) {
						t.Errorf("the server has recovered, but is %+v", s.verdict(1))
					}
				})
			})
		}
	}
}

func TestBurstOfLastingConnectionsDoesNotDelayALaterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "lasting", checked)
		s.set(1, "")
		s.set(2, "")
		time.Sleep(15 * time.Second)

		s.set(1, "closed")
		if time.Sleep(500 * time.Millisecond); s.verdict(1).Paused == "" {
			t.Error("the server is not paused")
		}
	})
}

func TestWorkingServerIsNeverPaused(t *testing.T) {
	for name, tt := range map[string]struct {
		before, first, second string
		options               []string
	}{
		"steady load":                  {},
		"growing load":                 {"lasting", "lasting", "lasting", nil},
		"it gets the longest sessions": {"", "lasting", "sessions", nil},
		"it is far away":               {"far lasting", "far lasting", "far lasting", nil},
		"both are slow":                {"", "slow", "slow", nil},
		"only one is slow":             {"", "slow", "", nil},
		"a firewall drops SYNs":        {"lasting", "lasting nosyn", "lasting", nil},
		"the same beside a check":      {"lasting", "lasting nosyn", "lasting", []string{checked}},
		"it admits only clients":       {"lasting nosyn noping", "lasting nosyn noping", "lasting", nil},
		"ufw limit":                    {"lasting ufw", "lasting ufw", "lasting ufw", nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := busySite(t, tt.before, tt.options...)
				s.set(1, tt.first)
				s.set(2, tt.second)
				if s.watchFor(2 * time.Minute) {
					t.Error("the server was paused or out")
				}
			})
		})
	}
}

func TestClientsShowThatANewFirewallRejectsTheDirector(t *testing.T) {
	for _, options := range [][]string{nil, {checked}, {byNAT}} {
		synctest.Test(t, func(t *testing.T) {
			s := busySite(t, "", options...)
			s.set(1, "lasting rejects")
			s.set(2, "lasting")

			for range 150 {
				if time.Sleep(100 * time.Millisecond); s.verdict(1).Out != "" {
					t.Fatalf("with %v, the server is out", options)
				}
			}
			if s.watchFor(time.Minute) {
				t.Errorf("with %v, the server is still paused", options)
			}
		})
	}
}

func TestClientsShowThatANewFirewallDropsTheProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "lasting")
		s.set(1, "lasting nosyn noping")

		var paused time.Duration
		for range 1200 {
			if time.Sleep(100 * time.Millisecond); s.verdict(1).Out != "" {
				t.Fatal("the server is out")
			}
			if s.verdict(1).Paused != "" {
				paused += 100 * time.Millisecond
			}
		}
		if paused > 5*time.Second {
			t.Errorf("the server was paused for %s", paused)
		}

		s.edit(func() { s.rate = 0 })
		if s.watchFor(time.Minute) {
			t.Error("without clients, the filtered probe counts again")
		}
	})
}

func TestDirectorWithoutNetworkPausesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "lasting")
		s.edit(func() { s.isCutOff = true })
		if s.watchFor(3 * time.Second) {
			t.Error("the server was paused")
		}
	})
}

func TestServiceThatKeepsItsClientsIsTakenOutInstead(t *testing.T) {
	for name, option := range map[string]string{"persistence": `"persistence":{}`, "a hash": `"scheduler":"sh"`, "failover": `"scheduler":"fo"`} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := busySite(t, "", option)
				s.set(1, "closed")
				if s.watchFor(3 * time.Second) {
					t.Errorf("after a short failure, the server is %+v", s.verdict(1))
				}
				if time.Sleep(3 * time.Second); s.verdict(1).Out == "" || s.verdict(1).Paused != "" {
					t.Errorf("after three rounds, the server is %+v", s.verdict(1))
				}
			})
		})
	}
}

func TestRollingRestartPausesOneServerAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "", checked)
		s.set(1, "closed")
		time.Sleep(3500 * time.Millisecond)
		s.set(1, "")
		s.set(2, "closed")

		if time.Sleep(500 * time.Millisecond); s.verdict(1).Paused != "" || s.verdict(2).Paused == "" {
			t.Errorf("the servers are %+v", s.Verdicts("web"))
		}
	})
}

func TestHealthyServerGetsFewProbes(t *testing.T) {
	for name, tt := range map[string]struct {
		words       string
		options     []string
		rate        int
		syns, pings int
	}{
		"busy":                {"", nil, 50, 0, 0},
		"busy with a check":   {"", []string{checked}, 50, 0, 0},
		"growing":             {"lasting", nil, 50, 6, 0},
		"growing, slow check": {"lasting", []string{slowCheck}, 50, 2, 0},
		"idle":                {"", nil, 0, 6, 0},
		"idle with a check":   {"", []string{checked}, 0, 0, 6},
		"idle nat, checked":   {"", []string{byNAT, checked}, 0, 0, 0},
		"persistent":          {"", []string{`"persistence":{}`}, 50, 0, 30},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, 2, tt.options...)
				s.set(1, tt.words)
				s.set(2, tt.words)
				s.rate = tt.rate
				s.start(t)

				time.Sleep(31 * time.Second)
				before := s.backend(1)
				time.Sleep(time.Minute)
				if after := s.backend(1); after.syns-before.syns > tt.syns || after.pings-before.pings > tt.pings {
					t.Errorf("%d SYNs and %d pings in a minute, want at most %d and %d", after.syns-before.syns, after.pings-before.pings, tt.syns, tt.pings)
				}
			})
		})
	}
}

// ufw limit would ban the director at the sixth, and the check would then fail on every server that has restarted.
func TestRestartAddsOneSYNToASlowCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "", slowCheck)
		before := s.backend(1).syns

		s.set(1, "closed")
		time.Sleep(3 * time.Second)
		s.set(1, "")
		if time.Sleep(12 * time.Second); s.watchFor(time.Second) || s.backend(1).syns != before+1 {
			t.Errorf("the server has got %d SYNs, and is %+v", s.backend(1).syns-before, s.verdict(1))
		}
	})
}

func TestOnlyABusyServiceIsPolled(t *testing.T) {
	for name, tt := range map[string]struct {
		rate, reads int
		isBackup    bool
	}{"idle": {0, 30, false}, "quiet": {2, 120, false}, "busy": {50, 600, false}, "backup": {50, 0, true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, 2)
				s.rate, s.isBackup = tt.rate, tt.isBackup
				s.start(t)

				time.Sleep(time.Minute - time.Millisecond)
				if reads := locked(s, func() int { return s.reads }); reads != tt.reads {
					t.Errorf("%d readings in a minute, want %d", reads, tt.reads)
				}
			})
		})
	}
}

func TestLargeDirectorProbes250ServersASecond(t *testing.T) {
	const servers = 5000
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, servers)
		s.start(t)
		time.Sleep(19 * time.Second)

		for i := 1; i <= servers; i++ {
			if b := s.backend(i); b.syns != 1 {
				t.Fatalf("server %d has got %d SYNs in 19 s, want one", i, b.syns)
			}
		}
	})
}

func TestStalledServerGetsFewClients(t *testing.T) {
	for rate, most := range map[int]int{3: 9, 50: 50} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 2, checked)
			s.start(t)
			time.Sleep(4500 * time.Millisecond)

			s.set(1, "stalled")
			s.edit(func() { s.rate = rate })
			if time.Sleep(24 * time.Second); s.lostClients() > most {
				t.Errorf("at %d clients a second, %d have failed, want at most %d", rate, s.lostClients(), most)
			}

			s.set(1, "")
			if time.Sleep(totalsLag + maxPoll); s.watchFor(time.Minute) {
				t.Errorf("at %d clients a second, the server is paused after its recovery", rate)
			}
		})
	}
}

// The kernel updates its totals every 2 s. If it is later than totalsLag, a stalled server may keep its share, as it does without the rule.
func TestStallIsReviewedAtEveryPhaseOfTheKernelsTotals(t *testing.T) {
	for name, tt := range map[string]struct {
		period        time.Duration
		first, second string
		most          int
	}{
		"a stall":                    {2 * time.Second, "stalled", "", 20},
		"a working server":           {2 * time.Second, "lasting", "curt", 126},
		"a stall, too late":          {8 * time.Second, "stalled", "", 120},
		"a working server, too late": {8 * time.Second, "lasting", "curt", 140}, // it is paused for up to 10 s,
	} {
		for phase := range 16 {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, 2, checked)
				s.rate, s.totalsPeriod = 4, tt.period
				s.start(t)
				time.Sleep(10*time.Second + time.Duration(phase)*550*time.Millisecond)

				s.set(1, tt.first)
				s.set(2, tt.second)
				if time.Sleep(time.Minute); s.lostClients() > tt.most {
					t.Errorf("%s, phase %d: %d of 240 clients have failed, want at most %d", name, phase, s.lostClients(), tt.most)
				}
			})
		}
	}
}

func TestEntriesOfAnEarlierFailureDoNotHideAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "", checked)
		s.set(1, "closed")
		time.Sleep(time.Second)
		s.set(1, "")
		s.edit(func() { s.rate = 3 })
		time.Sleep(30 * time.Second)

		before := s.lostClients()
		s.set(1, "stalled")
		if time.Sleep(5 * time.Second); s.lostClients()-before > 4 {
			t.Errorf("%d of 15 clients have failed", s.lostClients()-before)
		}
	})
}

func TestClientsThatGiveUpDoNotMakeAStalledServerLookSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 2, checked)
		s.set(1, "stalled")
		s.rate, s.patience = 4, 3*time.Second
		s.start(t)

		if time.Sleep(time.Minute); s.lostClients() > 30 {
			t.Errorf("%d of 240 clients have failed", s.lostClients())
		}
	})
}

func TestWorkingServerKeepsItsShareBesideOneThatFailsAtOnce(t *testing.T) {
	for _, words := range []string{"lasting", "slower", "slower lasting"} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 2, checked)
			s.set(1, words)
			s.set(2, "curt")
			s.rate = 4
			s.start(t)

			if time.Sleep(time.Minute); s.lostClients() > 126 {
				t.Errorf("beside a server that is %s, %d of 240 clients have failed", words, s.lostClients())
			}
		})
	}
}

// No SYN can pause this server, so its refused clients look like a stall.
func TestRestartedServerThatAdmitsOnlyClientsGetsThemBackSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "nosyn noping")
		s.set(1, "closed nosyn noping")
		time.Sleep(2 * time.Second)

		s.set(1, "nosyn noping")
		if time.Sleep(3 * time.Second); s.watchFor(time.Minute) {
			t.Error("the server has recovered, but was paused")
		}
	})
}

// Beside a slow check, a refusal is the last SYN for 30 s.
func TestClientsFollowUpOnAPauseBesideASlowCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := busySite(t, "", `"health_check":{"interval":"30s","tcp":{}}`)
		s.set(1, "closed")
		if time.Sleep(time.Second); s.verdict(1).Paused == "" {
			t.Fatal("the server is not paused")
		}

		s.set(1, "")
		if time.Sleep(3 * time.Second); s.watchFor(time.Minute) {
			t.Error("the server has recovered, but was paused")
		}

		s.set(1, "closed")
		if time.Sleep(time.Minute); s.lostClients() > 30 {
			t.Errorf("%d of 3,000 clients have failed", s.lostClients())
		}
	})
}

func TestSlowCanaryKeepsItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 2)
		s.desired.RealServers["web"][addressOf(2)] = spec.RealServer{Weight: 9}
		s.set(1, "slow")
		s.rate = 50
		s.start(t)

		if time.Sleep(time.Minute + time.Millisecond); s.backend(1).clients != 300 {
			t.Errorf("it has got %d of 3,000 clients", s.backend(1).clients)
		}
	})
}

func TestClientsAreResetOnlyIfTheHostIsGone(t *testing.T) {
	const never = 0
	for name, tt := range map[string]struct {
		options []string
		fail    func(*site)
		within  time.Duration
	}{
		"it loses power":       {[]string{checked}, func(s *site) { s.set(1, "off") }, 32 * time.Second},
		"without a check":      {nil, func(s *site) { s.set(1, "off") }, 40 * time.Second},
		"its check fails":      {[]string{checked}, func(s *site) { s.set(1, "failing") }, never},
		"its VM pauses":        {[]string{checked}, func(s *site) { s.set(1, "off"); time.AfterFunc(20*time.Second, func() { s.set(1, "") }) }, never},
		"all lose power":       {[]string{checked}, func(s *site) { s.set(1, "off"); s.set(2, "off") }, never},
		"the director is cut":  {[]string{checked}, func(s *site) { s.set(1, "failing"); s.edit(func() { s.isCutOff = true }) }, never},
		"a partner reaches it": {[]string{checked}, func(s *site) { s.set(1, "off"); s.edit(func() { s.partnerReaches = true }) }, never},
		"this is a backup":     {[]string{checked}, func(s *site) { s.set(1, "off"); s.edit(func() { s.isBackup = true }) }, never},
		"explicit quiesce":     {[]string{checked, `"on_failure":"quiesce"`}, func(s *site) { s.set(1, "off") }, never},
		"not recommended":      {[]string{checked, `"recommended":false`}, func(s *site) { s.set(1, "off") }, never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := busySite(t, "lasting", tt.options...)
				s.edit(func() { s.rate = 0 })
				time.Sleep(20 * time.Second)
				tt.fail(s)

				began, took := time.Now(), time.Duration(never)
				for ; took == never && time.Since(began) < 2*time.Minute; time.Sleep(time.Second) {
					if s.verdict(1).Gone {
						took = time.Since(began)
					}
				}
				if took > tt.within || tt.within != never && took < goneAfter {
					t.Errorf("its clients were reset after %s, want within %s (0s is never)", took, tt.within)
				}
			})
		})
	}
}

func TestOnlyAResponseConfirmsAServer(t *testing.T) {
	for words, want := range map[string]bool{"": true, "nosyn": false, "closed": false, "novip": false, "nosyn serving": true} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 1)
			s.set(1, words)
			s.start(t)

			if time.Sleep(15 * time.Second); s.Confirmed("web")[addressOf(1)] != want {
				t.Errorf("a server that is %q is confirmed: %t", words, !want)
			}
		})
	}
}

func TestFaultNamesItsRemedy(t *testing.T) {
	for words, tt := range map[string]struct {
		options []string
		want    spec.ServerFault
	}{
		"novip": {[]string{checked}, spec.FaultLacksVIP}, "wildcard": {[]string{udp, dnsCheck}, spec.FaultWrongSource}, "dead": {}, "closed": {},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 1, tt.options...)
			follow(t, s, []string{"|5s|"})
			s.set(1, words)

			if time.Sleep(20 * time.Second); s.verdict(1).Out == "" || s.verdict(1).Fault != tt.want {
				t.Errorf("a server that is %s is %+v, want out with the fault %q", words, s.verdict(1), tt.want)
			}
		})
	}
}
