package connsync

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyDerivedSyncStopsWaitingForAPeerThatKeepsLearning(t *testing.T) {
	for name, c := range map[string]struct {
		relay     *relay
		behindFor time.Duration
		waits     bool
	}{
		"derived, within the limit": {&relay{}, maxLearningWait - time.Millisecond, true},
		"derived, at the limit":     {&relay{}, maxLearningWait, false},
		"explicit, past the limit":  {nil, 2 * maxLearningWait, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				learning := &peer{lastHello: time.Now(), behindSince: time.Now().Add(-c.behindFor)}
				s := &session{relay: c.relay, began: time.Now(), cache: newCache(MaxRecords), peers: map[peerID]*peer{1: learning}}

				if waits := s.state().PeersBehind; waits != c.waits {
					t.Errorf("a failover waits: %t, want %t", waits, c.waits)
				}
			})
		})
	}
}

// The partner's hellos arrive as soon as the joiner has opened that stream, but its own API may start listening much later.
func TestJoinerKeepsLearningUntilItsPartnerReadsItsStream(t *testing.T) {
	const unread = 10 * time.Second

	for name, c := range map[string]struct {
		then   func(partner *host)
		after  time.Duration
		learns bool
	}{
		"it reads at last": {func(h *host) { h.lan.locked(func() { h.dropsIn = false }) }, Discovery, true},
		"it stops":         {func(h *host) { h.stop() }, Discovery + time.Second, false},
		"it never reads":   {func(*host) {}, 6 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				partner := serving(t, 1)
				partner.lan.locked(func() { partner.dropsIn, partner.lan.derived = true, true })
				joiner := partner.lan.start(t)

				time.Sleep(unread)
				if !joiner.state().Learning {
					t.Fatal("the joiner has given up, and would preempt without the connection")
				}

				c.then(partner)
				time.Sleep(c.after)
				if state := joiner.state(); state.Learning || state.Learned != c.learns {
					t.Errorf("the state is %+v, want learned: %t, and no more waiting", state, c.learns)
				}
			})
		})
	}
}

func TestPeerThatDoesNotReadLeavesTheTurnToAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active := serving(t, 1)
		l := active.lan
		deaf := l.start(t)
		time.Sleep(time.Minute)

		// The joiner hears the deaf director first.
		l.locked(func() { deaf.dropsIn, active.dropsOut, l.derived = true, true, true })
		joiner := l.start(t)
		time.Sleep(2 * helloInterval)
		l.locked(func() { active.dropsOut = false })

		time.Sleep(requestAttempts*requestTimeout + helloInterval)
		joiner.wantOpen(t, 1)
	})
}
