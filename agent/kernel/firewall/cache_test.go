package firewall

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// fakeKernel has rules that take some time to read.
type fakeKernel struct {
	id, reads    atomic.Uint32
	legacy, fail atomic.Bool
	log          strings.Builder
}

func (k *fakeKernel) cache(takes time.Duration) *Cache {
	return &Cache{
		Log: slog.New(slog.NewTextHandler(&k.log, nil)),
		generation: func(generation) generation {
			return generation{nftables: true, id: k.id.Load(), legacy: k.legacy.Load()}
		},
		read: func(context.Context, Runner, Depth) (*Host, error) {
			k.reads.Add(1)
			if time.Sleep(takes); k.fail.Load() {
				return nil, errors.New("nft is not installed")
			}
			return &Host{}, nil
		},
	}
}

func TestCacheReadsOnlyRulesThatMayHaveChanged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var k fakeKernel
		c := k.cache(10 * time.Millisecond)
		last := c.Rules()
		for _, step := range []struct {
			what   string
			do     func()
			reread bool
		}{
			{"nothing", func() {}, false},
			{"a transaction", func() { k.id.Add(1) }, true},
			{"nothing more", func() {}, false},
			{"the first legacy table", func() { k.legacy.Store(true) }, true},
			{"a legacy table", func() {}, true},
		} {
			step.do()
			time.Sleep(minPause)
			now := c.Rules()
			if now == nil || (now != last) != step.reread {
				t.Errorf("after %s: the rules are %p, and were %p", step.what, now, last)
			}
			last = now
		}
	})
}

func TestCacheBoundsTheCostOfABusyFirewall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const takes, period = 5 * time.Second, time.Hour
		var k fakeKernel
		c := k.cache(takes)
		for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(time.Second) {
			k.id.Add(1)
			began := time.Now()
			if c.Rules(); time.Since(began) > maxWait {
				t.Fatalf("a caller waited for %s", time.Since(began))
			}
		}
		time.Sleep(takes)
		if spent := time.Duration(k.reads.Load()) * takes; spent < period/share || spent > period/share+burst+takes {
			t.Errorf("reading took %s of %s", spent, period)
		}
	})
}

func TestCacheForgetsRulesThatItCannotRead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var k fakeKernel
		c := k.cache(0)
		c.Rules()
		k.id.Add(1)
		for _, fails := range []bool{true, true, false} {
			k.fail.Store(fails)
			time.Sleep(minPause)
			if rules := c.Rules(); (rules == nil) != fails {
				t.Errorf("the read fails: %t, and the rules are %v", fails, rules)
			}
		}
		if n := strings.Count(k.log.String(), "nft is not installed"); n != 1 {
			t.Errorf("the error was logged %d times, want once", n)
		}
	})
}

func TestExpiredCacheReadsDespiteItsBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var k fakeKernel
		k.legacy.Store(true)
		c := k.cache(300 * time.Millisecond)
		for range 300 {
			c.Rules()
			time.Sleep(minPause)
		}
		for before := k.reads.Load(); k.reads.Load() == before; time.Sleep(minPause) {
			c.Rules()
		}

		old := c.Rules()
		time.Sleep(2 * minPause)
		if c.Rules() != old {
			t.Fatal("the budget has not slowed the reads down")
		}
		if c.Expire(); c.Rules() == old {
			t.Error("the rules are still the old ones")
		}
	})
}
