package election

import (
	"testing"
	"time"
)

func dropping(priority uint8) Parameters {
	return fast(priority, func(p *Parameters) { p.DropsForFault = true })
}

func TestOnlyAnUnfitBackupLeavesOccupiedAddressesAlone(t *testing.T) {
	t.Parallel()
	occupied := Occupied{Within: 4 * second}

	for name, c := range map[string]struct {
		own Parameters
		// The peer's last advert has this priority, and arrives in second 9. It responds for the addresses until second 19.
		last uint8
		want time.Duration
	}{
		"unfit":              {dropping(1), 150, 24 * second},
		"its check passes":   {dropping(100), 150, 9*second + activeDownInterval(100, second)},
		"an explicit weight": {fast(1, nil), 150, 9*second + activeDownInterval(1, second)},
		"the peer resigns":   {dropping(1), 0, 9*second + SkewTime(1, second)},
	} {
		got := takeoverTime(c.own, func(s int) []Event {
			switch {
			case s < 9:
				return []Event{peer(150)}
			case s == 9:
				return []Event{peer(c.last), occupied}
			case s < 20:
				return []Event{occupied}
			}
			return nil
		})
		if got != c.want {
			t.Errorf("%s: active at %s, want %s", name, got, c.want)
		}
	}
}

func TestFailedOverRouterPreemptsOnlyAnUnfitOne(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		own Parameters
		// The peer's priority changes in second 10.
		before, after uint8
		want          time.Duration
	}{
		"unfit":              {dropping(150), 100, 1, 10*second + SkewTime(150, fastSkewInterval)},
		"another weight":     {dropping(150), 100, 70, never},
		"an explicit weight": {fast(150, nil), 100, 1, never},
		"configured as 1":    {dropping(150), 1, 1, never},
		"unfit here too":     {dropping(1), 100, 1, never},
	} {
		got := takeoverTime(c.own, func(s int) []Event {
			if s < 10 {
				return []Event{Failover{}, peer(c.before)}
			}
			return []Event{peer(c.after)}
		})
		if got != c.want {
			t.Errorf("%s: active at %s, want %s", name, got, c.want)
		}
	}
}
