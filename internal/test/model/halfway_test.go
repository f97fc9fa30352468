package model

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"
)

func TestHalfwayChangeExcusesOnlyItsOwnCosts(t *testing.T) {
	const (
		held     = "Warning: Backups Are Held Back\n"
		failed   = "Error: Unable to Update VRRP Instance\n"
		replaces = "so Terraform replaces the instance\n"

		holderStays  = "vrrp_instance.unicast_ttl=64 +api-down:2,10s,50s"
		holderLeaves = holderStays + " +crash:1,30s,10s"
		move         = "merge-instances +disk-full:2,10s,50s"
		replacement  = "vrrp_instance.virtual_router_id=63,renamed +disk-full:2,10s,50s"
	)

	noHolder := errors.New("timeout: d1 does not accept 192.0.2.100")
	noServer := errors.New("d1 has no server for 192.0.2.100:80")
	lost := func(u usage, second int, err error) traffic {
		return traffic{losses: []loss{{service: "web", usage: u, at: time.Duration(second) * time.Second, err: err}}}
	}
	split := func(second int) traffic { return traffic{splits: []time.Duration{time.Duration(second) * time.Second}} }
	resetInSplit := func(u usage) traffic {
		return traffic{losses: lost(u, 35, syscall.ECONNRESET).losses, splits: split(35).splits}
	}
	twoOutages := traffic{losses: append(lost(fresh, 35, noHolder).losses, lost(fresh, 36, noServer).losses...)}

	for name, c := range map[string]struct {
		step, output string
		traffic      traffic
		known        bool
	}{
		"held: two holders":                  {holderStays, held, split(55), true},
		"held: two holders before the apply": {holderStays, held, split(5), false},
		"held: two holders after the repair": {holderStays, held, split(80), false},
		"held: no holder without a failure":  {holderStays, held, lost(fresh, 35, noHolder), false},
		"held: no takeover":                  {holderLeaves, held, lost(fresh, 35, noHolder), true},
		"held: no holder before the failure": {holderLeaves, held, lost(fresh, 20, noHolder), false},
		"held: no holder after the repair":   {holderLeaves, held, lost(fresh, 80, noHolder), false},
		"held: no server":                    {holderLeaves, held, lost(fresh, 35, noServer), false},
		"held: one outage behind another":    {holderLeaves, held, twoOutages, false},
		"held: a reset with one holder":      {holderStays, held, lost(young, 35, syscall.ECONNRESET), false},
		"not held: two holders":              {holderStays, failed, split(55), false},
		"move: two holders":                  {move, failed, split(65), true},
		"move: the apply waits":              {move, "", split(55), true},
		"move: the apply has succeeded":      {move, "", split(65), false},
		"move: an unsynced connection":       {move, failed, resetInSplit(young), true},
		"move: a synced connection":          {move, failed, resetInSplit(busy), false},
		"move: no holder":                    {move, failed, lost(fresh, 35, noHolder), false},
		"move: no server":                    {move, failed, lost(fresh, 35, noServer), false},
		"replacement: no holder":             {replacement, replaces + failed, lost(fresh, 35, noHolder), true},
		"replacement: a kernel's timeout":    {replacement, replaces + failed, lost(fresh, 35, os.ErrDeadlineExceeded), true},
		"replacement: the apply succeeds":    {replacement, replaces, lost(fresh, 65, noHolder), false},
		"replacement: no server":             {replacement, replaces + failed, lost(fresh, 35, noServer), false},
	} {
		episodes, transition := lastStepOf(t, "pair/group/1: "+c.step)
		s := situation{transition: transition, output: c.output}
		for _, e := range episodes {
			s.step.Faults = append(s.step.Faults, e.Fault)
		}
		o := observation{traffic: c.traffic, synced: true, episodes: episodes, unfinished: period{10 * time.Second, 70 * time.Second}}

		got := s.violations("faults", o)
		if len(got) == 0 || (got[0].Missing != "") != c.known {
			t.Errorf("%s: the violations are %+v, want the first with known = %t", name, got, c.known)
		}
	}
}
