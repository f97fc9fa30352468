package succession

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// startAfterOutage returns a cluster in which no director knows an active router.
func startAfterOutage(t *testing.T, seed uint64, priorities ...uint8) *cluster {
	t.Helper()

	c := startCluster(t, seed, priorities...)
	c.locked(func() {
		for _, s := range c.states {
			s.LastActive, s.Interval, s.Started = netip.Addr{}, spec.Duration(time.Second), new(spec.Duration(time.Hour))
		}
	})
	return c
}

func (c *cluster) isActive(name string) bool {
	return c.election(name).Instances["web"].State == spec.InstanceActive
}

func TestTheBestDirectorSucceedsOnceAllHaveRejoined(t *testing.T) {
	t.Parallel()

	for seed := range uint64(100) {
		synctest.Test(t, func(t *testing.T) {
			c := startAfterOutage(t, seed, 100, 150, 90)
			order := [][]string{{"a", "c", "b"}, {"b", "a", "c"}}[seed%2]
			c.claim(t.Context(), spec.VacancyRejoined, order[:2]...)
			c.claim(t.Context(), spec.VacancyRejoined, order[2])
			time.Sleep(time.Second)

			if c.isActive("a") || !c.isActive("b") || c.isActive("c") {
				t.Errorf("seed %d: a, b and c are active: %t, %t, %t", seed, c.isActive("a"), c.isActive("b"), c.isActive("c"))
			}
		})
	}
}

func TestARejoinedDirectorNeedsItsPartnerToConfirmTheVacancy(t *testing.T) {
	t.Parallel()

	type state = spec.ElectionState
	recently := new(spec.Duration(time.Second))
	follow := func(s *state, name string) {
		s.State, s.ActiveRouter, s.LastActive = spec.InstanceBackup, sourceOf(name), sourceOf(name)
	}

	for name, tt := range map[string]struct {
		prepare  func(own, partner *state)
		err      error
		succeeds bool
	}{
		"replica":                  {prepare: func(_, b *state) { b.Standby = true }, succeeds: true},
		"unnoticed link blip":      {prepare: func(a, b *state) { a.SteppedDown = recently; follow(b, "a") }, succeeds: true},
		"unnoticed reboot":         {prepare: func(_, b *state) { follow(b, "a") }},
		"follows keepalived":       {prepare: func(a, b *state) { a.SteppedDown = recently; follow(b, "k") }},
		"replica hears keepalived": {prepare: func(_, b *state) { b.Standby, b.LastActive = true, sourceOf("k") }},
		"both have just started":   {prepare: func(a, b *state) { a.Started, b.Started, b.Standby = recently, recently, true }},
		"active":                   {prepare: func(_, b *state) { b.State = spec.InstanceActive }},
		"in fault, or muted":       {prepare: func(_, _ *state) {}},
		"unreadable":               {prepare: func(_, b *state) { b.Standby = true }, err: context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startAfterOutage(t, 0, 150, 100)
			c.locked(func() {
				tt.prepare(c.states["a"], c.states["b"])
				c.failures["b"] = tt.err
			})
			c.claim(t.Context(), spec.VacancyRejoined, "a")
			time.Sleep(3 * time.Second)

			if c.isActive("a") != tt.succeeds {
				t.Errorf("%s: active is %t", name, !tt.succeeds)
			}
		})
	}
}
