package convertedtest

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// round exceeds the advertisement interval of every sample, so each snapshot includes the active director's adverts.
const round = 2500 * time.Millisecond

// quick is the sample with the best coverage for its run time. The others are in a group of their own.
const quick = "balancing"

// failoverRepeats maps each sample whose failovers CI omits to one that moves its VIPs in the same way. CI still compares
// their tables, addresses, adverts and health checks.
var failoverRepeats = map[string]string{"unicast": "both-roles"}

func TestAgentsDoWhatKeepalivedDoes(t *testing.T) {
	testmark.Long(t)
	for _, s := range samples(t) {
		name := s.name
		if name != quick {
			name = "rest/" + name
		}
		t.Run(name, func(t *testing.T) {
			// killall reads all of /proc on every run, which leaves a second sample too little of the guest's one CPU.
			if len(s.find(`(killall)`)) == 0 {
				t.Parallel()
			}
			scripts := writePrograms(t)
			began := time.Now()
			processes := startProcesses(t, s)
			c := &comparison{sample: s, processes: processes, keepalived: newKeepalivedSide(t, s, scripts)}
			t.Logf("keepalived runs after %s", time.Since(began).Round(time.Millisecond))
			c.agents = newConvertedSide(t, s, scripts)
			t.Logf("agents run after %s", time.Since(began).Round(time.Millisecond))
			c.run(t)
		})
	}
}

// comparison is a sample on both sides.
type comparison struct {
	sample             *sample
	processes          []*process
	keepalived, agents *side
	// d1IsBackup is set once d1 has come back to instances that do not preempt.
	d1IsBackup bool
}

func (c *comparison) run(t *testing.T) {
	anything := func(string) bool { return true }
	if len(c.sample.directors) > 1 { // started together on a busy host, either may be active first
		c.each(func(w *side) { w.directors[1].stop(t) })
		c.wantSame(t, "with d1 alone", anything)
		c.each(func(w *side) { w.directors[1].start(t) })
	}
	first := c.wantSame(t, "at the start", anything)
	asFirst := func(now string) bool { return withoutCalls(now) == withoutCalls(first) }
	if dying := c.sample.dying(); len(dying) > 0 {
		c.each(func(w *side) {
			for _, at := range dying {
				w.dies[at]()
			}
		})
		c.wantSame(t, fmt.Sprintf("after %s have died", dying), func(now string) bool {
			// keepalived does not order its notify scripts, so these must have run before the servers come back.
			for _, call := range c.sample.find(`(?:notify|quorum)_down "\S*/([^"]*)"`) {
				if !strings.Contains(now, "told "+call) {
					return false
				}
			}
			return !slices.ContainsFunc(dying, func(at netip.AddrPort) bool {
				return regexp.MustCompile(`-r \[?` + regexp.QuoteMeta(at.Addr().String()) + `\]?:.* -w [1-9]`).MatchString(now)
			})
		})
		c.each(func(w *side) {
			for _, at := range dying {
				w.serve(t, at)
			}
		})
		c.wantSame(t, fmt.Sprintf("after %s have come back", dying), asFirst)
	}
	if len(c.processes) > 0 {
		c.restartProcesses(t, first)
		c.wantSame(t, "after d2 is connected again", asFirst)
	}
	t.Run("failovers", func(t *testing.T) {
		if original, ok := failoverRepeats[c.sample.name]; ok {
			testmark.Full(t, original)
		}
		c.failOver(t, first, asFirst)
	})
}

// restartProcesses kills and restarts each tracked process while d2 is isolated, so that both directors advertise their
// priority. They track the same process: if they received each other's adverts, a failover would depend on which notices
// first.
func (c *comparison) restartProcesses(t *testing.T, first string) {
	onD2 := func(change func(*lab.Host) error) {
		c.each(func(w *side) {
			if err := change(w.directors[1].host); err != nil {
				t.Fatal(err)
			}
		})
	}
	onD2((*lab.Host).Isolate)
	split := c.wantSame(t, "with d2 isolated", func(now string) bool { return addresses(now) > addresses(first) })
	adverts := regexp.MustCompile(`\tadvert .*`).FindAllString(split, -1)
	for _, p := range c.processes {
		p.stop()
		c.wantSame(t, fmt.Sprintf("after %s has ended", p.name), func(now string) bool {
			return !slices.ContainsFunc(adverts, func(advert string) bool { return strings.Contains(now, advert) })
		})
		p.start(t)
		c.wantSame(t, fmt.Sprintf("after %s has started again", p.name), func(now string) bool { return now == split })
	}
	onD2((*lab.Host).Restore)
}

// failOver stops, restarts and kills d1. first is the initial snapshot.
func (c *comparison) failOver(t *testing.T, first string, asFirst func(string) bool) {
	preempts := len(c.sample.find(`(nopreempt)`)) == 0
	restart := func() {
		c.each(func(w *side) { w.directors[0].start(t) })
		c.d1IsBackup = len(c.sample.directors) > 1 && strings.Contains(c.sample.texts[c.sample.directors[0]], "nopreempt")
		c.wantSame(t, "after d1 has started again", func(now string) bool {
			return asFirst(now) || !preempts && addresses(now) == addresses(first)
		})
	}
	c.stopFirst(t, restart)
	if len(c.sample.directors) == 1 {
		return
	}
	active, _, _ := strings.Cut(first, "\n"+c.sample.directors[1]+"\n")
	hasTaken := func(now string) bool { return addresses(now) == addresses(active) }
	c.wantSame(t, "after d1 has stopped", hasTaken)
	restart()
	if !preempts {
		return // d1 is the backup
	}
	c.each(func(w *side) { w.directors[0].die(t) })
	c.wantSame(t, "after d1 has died", hasTaken)
}

// stopFirst stops d1 and compares its last adverts and notify calls. keepalived exits 1 s after starting its notify
// scripts, which kills one that a busy guest has not run yet. So a difference in the calls must show on every attempt.
func (c *comparison) stopFirst(t *testing.T, restart func()) {
	const attempts, scriptTime = 3, 20 * time.Second
	before, after := c.keepalived.directors[0], c.agents.directors[0]
	for attempt := 1; ; attempt++ {
		c.each(func(w *side) { w.directors[0].stop(t) })
		if diff := cmp.Diff(before.adverts.lastOnes(), after.adverts.lastOnes()); diff != "" {
			t.Errorf("the last adverts of a director that stops differ (-keepalived +agent):\n%s", diff)
		}
		for end := time.Now().Add(scriptTime); !slices.Equal(before.lastCalls(t), after.lastCalls(t)) && time.Now().Before(end); {
			time.Sleep(round)
		}
		diff := cmp.Diff(before.lastCalls(t), after.lastCalls(t))
		if diff == "" {
			return
		}
		t.Logf("attempt %d: the notify calls of a director that stops differ (-keepalived +agent):\n%s", attempt, diff)
		if attempt == attempts {
			t.FailNow()
		}
		restart()
	}
}

// withoutCalls removes the notify calls from a snapshot, because they differ after a failover.
func withoutCalls(snapshot string) string {
	return regexp.MustCompile(`(?m)^\ttold .*\n`).ReplaceAllString(snapshot, "")
}

// addresses counts the addresses in a snapshot.
func addresses(snapshot string) int { return strings.Count(snapshot, "\taddress ") }

func (c *comparison) each(do func(*side)) {
	do(c.keepalived)
	do(c.agents)
}

// wantSame waits until both sides have settled on the same expected state, and returns that snapshot.
func (c *comparison) wantSame(t *testing.T, when string, shows func(string) bool) string {
	t.Helper()
	var before [2]string
	began := time.Now()
	for {
		c.each(func(w *side) {
			for _, d := range w.directors {
				d.adverts.take() // discard those from before this round
			}
		})
		time.Sleep(round)
		now := c.snapshots(t)
		if now == before && now[0] == now[1] && shows(now[0]) {
			t.Logf("%s: the same after %s\n%s", when, time.Since(began).Round(time.Millisecond), now[0])
			return now[0]
		}
		if c.d1IsBackup {
			c.undoStalledTakeover(t, now[0])
		}
		if time.Since(began) > lab.Patience {
			t.Fatalf("%s (-keepalived +agents):\n%s", when, cmp.Diff(strings.Split(now[0], "\n"), strings.Split(now[1], "\n")))
		}
		before = now
	}
}

// undoStalledTakeover restarts the keepalived of d1 if it has become active. keepalived takes a stall of the guest for the loss of
// the active director, and d2 then never gets its VIPs back from the higher priority. The agents get no second chance.
func (c *comparison) undoStalledTakeover(t *testing.T, snapshot string) {
	t.Helper()
	d1 := c.keepalived.directors[0]
	ofD1, _, _ := strings.Cut(snapshot, "\n"+c.sample.directors[1]+"\n")
	if !d1.running || !strings.Contains(ofD1, "\tadvert ") {
		return
	}

	t.Logf("restarting the keepalived of d1, which has taken over without preemption:\n%s", ofD1)
	d1.stop(t)
	d1.start(t)
}

// snapshots returns a snapshot of the running directors on each side.
func (c *comparison) snapshots(t *testing.T) (both [2]string) {
	t.Helper()
	for i, w := range []*side{c.keepalived, c.agents} {
		for _, d := range w.directors {
			if d.running {
				both[i] += d.snapshot(t, c.sample.follows())
			}
		}
	}
	return both
}
