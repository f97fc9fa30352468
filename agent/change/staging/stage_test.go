package staging

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

type changes = []spec.Change

// summary describes what a director runs: the port, the servers with weight, and those that drain before their removal.
func summary(stored spec.Desired) string {
	d := Effective(stored)
	service := d.VirtualServers["web"]
	text := fmt.Sprintf("%d: %s", service.Port, st.Weighted(d))
	if n := len(d.Removing("web")); n > 0 {
		text += fmt.Sprintf(", %d draining", n)
	}
	if d.SourceOf(service.Address) == nil {
		text += ", no VIP"
	}
	return text
}

func TestStageRunsThePreviousFormUntilItEnds(t *testing.T) {
	const stays = "the stage stays"
	now := time.Now()
	destroy := st.State().RemoveServer(spec.ServerKey{VirtualServer: "web", Address: st.Address(1)}, spec.DefaultDrainTimeout, now)
	for name, c := range map[string]struct {
		given, write            changes
		held, finished, expired string
	}{
		"weights":                        {nil, changes{st.Weight(1, 0), st.Weight(2, 5)}, "80: 1 2", "80: 2*5", "80: 1 2"},
		"destroyed server":               {nil, destroy, "80: 1 2", "80: 2, 1 draining", stays},
		"no drain timeout":               {changes{st.Web(`"drain_timeout":"0s"`)}, changes{st.Delete(1)}, "80: 1 2", "80: 2", stays},
		"destroyed in maintenance":       {changes{st.Drain(1)}, destroy, "80: 2", "80: 2, 1 draining", stays},
		"server in maintenance stays":    {changes{st.Drain(2)}, changes{st.Weight(1, 0)}, "80: 1 2", "80: 2", "80: 1 2"},
		"new servers join":               {changes{st.Weight(3, 0)}, changes{st.Server(3), st.Server(4)}, "80: 1 2 3 4", "80: 1 2 3 4", "80: 1 2 3 4"},
		"new port":                       {nil, changes{st.Web(`"port":81`), {Kind: spec.KindRealServer, Key: "web/10.0.0.3:81", Value: spec.DefaultRealServer()}}, "80: 1 2", "81: 3", "80: 1 2"},
		"VIP leaves its instance":        {nil, changes{st.Instance("vi", 101), st.Weight(1, 0)}, "80: 1 2", "80: 2, no VIP", stays},
		"VIP leaves its anycast address": {changes{st.Instance("vi", 99), st.Anycast("a", 100)}, changes{st.Anycast("a", 101)}, "80: 1 2", "80: 1 2, no VIP", stays},
		"instance is destroyed":          {changes{st.Anycast("vi", 99)}, changes{{Kind: spec.KindVRRPInstance, Key: "vi"}}, "80: 1 2, no VIP", "80: 1 2, no VIP", stays},
		"new servers are kept out":       {nil, changes{st.Web(`"scheduler":"rr"`), st.Server(3)}, "80: 1 2", "80: 1 2 3", stays},
		"new server has no weight":       {nil, changes{st.Web(`"scheduler":"rr"`), st.Weight(3, 0)}, "80: 1 2", "80: 1 2", "80: 1 2"},
		"update during maintenance":      {changes{st.Drain(2)}, changes{st.Web(`"scheduler":"rr"`)}, "80: 1 2", "80: 1 2", "80: 1 2"},
		"unmanaged VIP":                  {changes{st.Instance("vi", 99)}, changes{st.Weight(1, 0)}, "80: 1 2, no VIP", "80: 2, no VIP", "80: 1 2, no VIP"},
	} {
		before := st.State(c.given...)
		d := st.With(before, c.write...)
		d = st.With(d, Begin(before, d, "web", "", now)...)
		finished, expired := st.With(d, Finish(d, "web", now)...), st.With(d, Expire(d, "web", now)...)
		got := [...]string{summary(d), summary(finished), summary(expired)}
		if len(expired.Stages) > 0 && spec.Equal(expired, d) {
			got[2] = stays
		} else if len(expired.Stages) > 0 {
			t.Errorf("%s: the stage remains after its rollback", name)
		}
		if want := [...]string{c.held, c.finished, c.expired}; got != want {
			t.Errorf("%s: held, finished, expired = %q, want %q", name, got, want)
		}
		if len(finished.Stages) > 0 {
			t.Errorf("%s: the stage remains", name)
		}
	}
}

func TestStageKeepsAdvertsAsConfiguredAndChecksNewServersFirst(t *testing.T) {
	d := Effective(st.State(st.Stage(st.State()), st.Instance("vi", 101), st.Server(3, `"initial_state":"up"`)))
	if got := d.VRRPInstances["vi"].VirtualAddresses; len(got) != 1 || got[0].Addr() != st.VIP(101) {
		t.Errorf("the adverts list %v", got)
	}
	if got := d.RealServers["web"][st.Address(3)].InitialState; got != spec.InitialDown {
		t.Errorf("a new server starts %s", got)
	}
}

func TestLaterWriteKeepsTheStageAndItsDeadline(t *testing.T) {
	before := st.State(st.Stage(st.State()), st.Web(`"scheduler":"rr"`))
	after := st.With(before, st.Delete(1), st.Weight(2, 5), st.Server(3))
	for _, c := range []struct {
		immediate     []netip.AddrPort
		blocked, want string
		code          spec.WarningCode
	}{
		{nil, "", "80: 1 2", spec.WarningChangeStaged},
		{nil, "no response", "80: 1 2", spec.WarningVIPNotAccepted},
		{[]netip.AddrPort{st.Address(1)}, "", "80: 2", spec.WarningChangeStaged},
		{[]netip.AddrPort{st.Address(2), st.Address(3)}, "", "80: 1 2*5 3", spec.WarningChangeStaged},
	} {
		d := st.With(after, BeginExcept(before, after, "web", c.blocked, c.immediate, time.Now().Add(time.Hour))...)
		if w := Warning(d, "web"); summary(d) != c.want || w.Code != c.code || !d.Stages["web"].Since.Equal(before.Stages["web"].Since) {
			t.Errorf("%+v: runs %q and warns %q", c, summary(d), w)
		}
	}
}

func TestUnchangedStageIsNotWrittenAgain(t *testing.T) {
	before := st.State(st.Stage(st.State()), st.Weight(1, 0))
	if got := Begin(before, st.With(before, st.Weight(2, 5)), "web", "", time.Now()); len(got) > 0 {
		t.Errorf("changes: %+v, want none", got)
	}
}

func TestOnlyADeletedServerIsReleased(t *testing.T) {
	d := st.State(st.Stage(st.State()), st.Delete(1))
	for n, want := range map[byte]string{1: "80: 2, 1 draining", 2: "80: 1 2", 3: "80: 1 2"} {
		if got := summary(st.With(d, Release(d, spec.ServerKey{VirtualServer: "web", Address: st.Address(n)}, time.Now())...)); got != want {
			t.Errorf("server %d: %q, want %q", n, got, want)
		}
	}
}

func TestStageIsRedundantOnlyIfItHoldsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		given, write changes
		want         bool
	}{
		"nothing differs": {nil, nil, true},
		"unmanaged VIP":   {changes{st.Instance("vi", 99)}, nil, true},
		"service":         {nil, changes{st.Web(`"scheduler":"rr"`)}, false},
		"server":          {nil, changes{st.Weight(1, 5)}, false},
		"VIP":             {nil, changes{st.Instance("vi", 101)}, false},
	} {
		before := st.State(c.given...)
		d := st.With(before, c.write...)
		if got := Redundant(st.With(d, Begin(before, d, "web", "", time.Now())...), "web"); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
