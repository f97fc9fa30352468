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
