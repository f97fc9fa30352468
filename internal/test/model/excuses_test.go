package model

import (
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

func TestFaultsExcuseOnlyWhatNoProtocolAvoids(t *testing.T) {
	for _, c := range []struct {
		faults  string
		usage   usage
		at      time.Duration // in seconds
		excused bool
	}{
		{"+crash:1,10s,30s", fresh, 5, false},
		{"+crash:1,10s,30s", fresh, 13, true},
		{"+crash:1,10s,30s", fresh, 15, false},
		{"+crash:1,10s,30s", fresh, 41, false},
		{"+crash:1,10s,30s", busy, 13, false},
		{"+crash:1,10s,30s", young, 11, true},
		{"+shutdown:1,10s,30s", fresh, 10, false},
		{"+shutdown:1,10s,30s", young, 10, false},
		{"+shutdown:1,10s,30s +shutdown:2,20s,5s", fresh, 22, true},
		{"+shutdown:1,10s,30s +shutdown:2,20s,5s", idle, 60, true},
		{"+disk-stall:2,0s,60s +crash:1,10s,30s", fresh, 15, false},
		{"+server-dies:1,10s,60s", fresh, 18, true},
		{"+server-dies:1,10s,60s", fresh, 20, false},
		{"+drain:1,10s,60s", fresh, 10, false},
		{"+drain:1,10s,60s +server-dies:2,10s,60s", fresh, 50, true},
		{"+mute:1,10s,60s", fresh, 30, false},
		{"+mute:1,10s,60s +failover:2,20s,1s", fresh, 30, true},
		{"+failover:1,5s,40s +proxy-dies:2,10s,90s", fresh, 40, true},
		{"+failover:1,5s,40s +proxy-dies:2,10s,90s", fresh, 70, false},
		{"+failover:1,5s,40s +crash:2,10s,90s", fresh, 40, false},
	} {
		s, err := edit.Parse("pair/group/1: " + c.faults)
		if err != nil {
			t.Fatal(err)
		}
		var episodes []episode
		for _, f := range s.Steps[0].Faults {
			episodes = append(episodes, episode{f, period{f.At, f.At + f.Lasts}})
		}
		transition, _ := s.Steps[0].From(s.Layout.Initial())
		l := loss{edit.EditedService, c.usage, c.at * time.Second, syscall.ECONNRESET, "rs21"}
		if got := excusesFor(episodes, transition, edit.Pair, 0, 0, 0).cover(l); got != c.excused {
			t.Errorf("%s excuses the reset of a %s connection at %s: %t, want %t", c.faults, c.usage, l.at, got, c.excused)
		}
	}
}
