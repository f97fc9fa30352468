package election

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyAWorkingActiveRouterReadvertises(t *testing.T) {
	t.Parallel()

	m, at := active(t, own(100))
	expect(t, m, at+ms, Readvertise{})
	expect(t, m, at+ms, Timer{}, SendAdvert{100})

	deaf := own(100)
	deaf.Deaf = true
	expect(t, m, at+second, Configure{deaf}, SendAdvert{0})
	expect(t, m, at+second, Readvertise{})
	expectState(t, m, spec.InstanceActive, at+2*second)

	m = backup(t, own(100))
	expect(t, m, second, Readvertise{})
	expectState(t, m, spec.InstanceBackup, activeDownInterval(100, second))
}

func TestAdvertThatIsAnIntervalLateIsSentOnce(t *testing.T) {
	t.Parallel()

	m, at := active(t, own(100))
	expect(t, m, at+2*second, Timer{}, SendAdvert{100})
	expectState(t, m, spec.InstanceActive, at+3*second)
}

func TestReconnectedRouterLeavesTimeForAResponseBeforeItAnnounces(t *testing.T) {
	t.Parallel()

	m, at := active(t, own(100))
	now := at + second/2
	expect(t, m, now, Reconnected{}, SendAdvert{100})
	expect(t, m, now+announceGap-1, Timer{})
	expect(t, m, now+announceGap, Timer{}, Announce{})
}

func TestTieDelayBeginsAgainOnlyAfterTheRivalWasDown(t *testing.T) {
	t.Parallel()

	p := own(100)
	p.TieDelay = 2 * second
	down := activeDownInterval(100, second)

	for gap, want := range map[time.Duration]spec.InstanceState{down: spec.InstanceBackup, down + 1: spec.InstanceActive} {
		m, at := active(t, p)
		s := &scripted{Machine: m, now: at}
		if got := s.do(peer(100)).pause(gap).do(peer(100)).State(); got != want {
			t.Errorf("adverts %s apart: %s, want %s", gap, got, want)
		}
	}
}
