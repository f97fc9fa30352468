package discovery

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const (
	fileRule = `"file":"/web.json"`
	// dead is a server that fails its health check, and outside one that is not in the rule's networks.
	dead, outside = 66, 1<<16 + 1
	interval      = 5 * time.Second
)

// director follows a file that starts with servers 1 and 2.
type director struct {
	*Discoverer
	t     *testing.T
	store *store.Store
	file  atomic.Pointer[string]
	reads atomic.Int64
	stop  func()
}

func withDirector(t *testing.T, test func(*director)) {
	synctest.Test(t, func(t *testing.T) {
		d := &director{t: t, store: store.InMemory(), stop: func() {}}
		d.file.Store(new(fileOf(1, 2)))
		d.restart()
		defer func() { d.stop() }()
		d.change(st.Web(), spec.Change{Kind: spec.KindRealServerGroup, Key: "web", Value: spec.Owned{Discovery: newRule(fileRule)}})
		d.want("1 2", "")
		test(d)
	})
}

func (d *director) restart() {
	d.stop()
	d.Discoverer = New(Config{
		Store: d.store, Ledger: store.LedgerOf[Success](d.store, "test"), Log: slog.New(slog.DiscardHandler), MaxObjects: func() int { return 6 },
		Changed: func() {},
		Sources: Sources{ReadFile: func(string, int64) ([]byte, error) { d.reads.Add(1); return []byte(*d.file.Load()), nil }},
		ServiceStatus: func(name string) (s spec.VirtualServerStatus, _ bool) {
			s.RealServers = map[string]spec.RealServerStatus{}
			for address := range d.store.Desired().RealServers[name] {
				s.RealServers[address.String()] = spec.RealServerStatus{RealServerState: spec.RealServerState{Healthy: address != st.Address(dead)}}
			}
			return s, true
		},
	})
	ctx, cancel := context.WithCancel(d.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = d.Run(ctx) })
	d.stop = func() { cancel(); running.Wait() }
	synctest.Wait()
}

func (d *director) change(changes ...spec.Change) {
	if _, err := d.store.Update(func(spec.Desired) ([]spec.Change, error) { return changes, nil }); err != nil {
		d.t.Fatal(err)
	}
	d.Committed(changes)
	synctest.Wait()
}

func (d *director) serve(text string, duration time.Duration) {
	d.file.Store(&text)
	time.Sleep(duration)
	synctest.Wait()
}

func (d *director) want(stored, warning string) {
	d.t.Helper()
	_, warnings := d.Status("web")
	got := describe(d.store.Desired().RealServers["web"])
	if got != stored || (warning == "") != (len(warnings) == 0) || !strings.Contains(fmt.Sprint(warnings), warning) {
		d.t.Errorf("servers %q with warnings %v, want %q with %q", got, warnings, stored, warning)
	}
}

func TestServersJoinImmediatelyAndDrainAfterTheDelay(t *testing.T) {
	withDirector(t, func(d *director) {
		d.serve(fileOf(2, 3), interval)
		d.want("1 2 3", "")
		d.serve(fileOf(2, 3), 5*interval)
		d.want("1 2 3", "")
		d.serve(fileOf(2, 3), interval)
		d.want("2 3", "")
		if state := d.store.Desired(); len(state.Removing("web")) != 1 || state.RealServers["web"][st.Address(3)].InitialState != spec.InitialDown {
			d.t.Errorf("server 1 must drain, and server 3 wait for its check: %+v", state)
		}
	})
}

func TestBadLookupsRemoveNothing(t *testing.T) {
	for text, want := range map[string][2]string{
		"[]":                  {"1 2", "/web.json: it lists no servers"},
		"[\n{":                {"1 2", "line 2: the file is incomplete"},
		fileOf(outside):       {"1 2", "all of its servers are rejected, such as 10.1.0.1:80: it is outside discovery.networks"},
		fileOf(dead):          {"1 2 66", "no longer lists 2 of the real servers"},
		fileOf(1, outside, 2): {"1 2", "1 of 3 servers from /web.json is rejected"},
	} {
		withDirector(t, func(d *director) {
			d.serve(text, time.Minute)
			d.restart()
			d.serve(text, time.Minute)
			d.want(want[0], want[1])
			d.serve(fileOf(1, 2), time.Minute)
			d.want("1 2", "")
		})
	}
}

func TestOnlyConsecutiveOmissionsCountTowardARemoval(t *testing.T) {
	withDirector(t, func(d *director) {
		for range 3 {
			d.serve(fileOf(1), 3*interval)
			d.serve("", time.Hour)
			d.serve(fileOf(1), 3*interval)
			d.want("1 2", "")
			d.serve(fileOf(1, 2), interval)
		}
	})
}

func TestRemovalWaitsWhileTheServerIsNeeded(t *testing.T) {
	undrain := func(n byte) spec.Change { return spec.Change{Kind: spec.KindDrain, Key: st.Key(n)} }
	for name, c := range map[string]struct {
		begin, end spec.Change
		warning    string
	}{
		"quorum":                {st.Web(`"quorum":{"weight":100,"hysteresis":1}`), st.Web(`"quorum":{"weight":100}`), "no longer lists 1"},
		"the other is drained":  {st.Drain(1), undrain(1), "no longer lists 1"},
		"its own drain is kept": {st.Drain(2), undrain(2), ""},
		"staged change":         {st.Stage(st.State()), spec.Change{Kind: spec.KindStage, Key: "web"}, "no longer lists 1"},
	} {
		t.Run(name, func(t *testing.T) {
			withDirector(t, func(d *director) {
				d.change(c.begin)
				d.serve(fileOf(1), time.Minute)
				d.want("1 2", c.warning)
				d.change(c.end)
				d.serve(fileOf(1), interval)
				d.want("1", "")
			})
		})
	}
}

func TestAgeOfAStaleListSurvivesARestart(t *testing.T) {
	withDirector(t, func(d *director) {
		d.serve(fileOf(1, 2), time.Minute)
		d.serve("[]", interval)
		d.want("1 2", "")
		d.serve("[]", time.Hour-interval)
		d.restart()
		d.serve("[]", time.Hour)
		d.want("1 2", "is stale (2h0m0s old)")
	})
}

func TestChangesSettle(t *testing.T) {
	withDirector(t, func(d *director) {
		want := func(starting bool, settling ...string) {
			d.t.Helper()
			if s, _ := d.Status("web"); s.Starting != starting || !slices.Equal(s.Settling, settling) {
				d.t.Errorf("%+v, want starting %t and settling %v", s, starting, settling)
			}
		}
		want(true)
		d.serve(fileOf(1, 2), 3*time.Minute)
		for range 2 {
			d.serve(fileOf(2, 3), 25*time.Second)
			want(false, "10.0.0.1:80", "10.0.0.3:80")
		}
		d.serve(fileOf(2, 3), 2*time.Minute)
		want(false)
	})
}

func TestObjectLimitApplies(t *testing.T) {
	withDirector(t, func(d *director) {
		d.serve(fileOf(1, 2, 3, 4, 5, 6, 7), time.Minute)
		d.want("1 2 3 4 5", "raise limits.objects")
		d.serve(fileOf(3, 4, 5, 6, 7), time.Minute)
		d.want("3 4 5 6 7", "")
	})
}

func TestUnchangedListWritesNothingAndNoRuleReadsNothing(t *testing.T) {
	withDirector(t, func(d *director) {
		revision := d.store.Desired().Revision
		if d.serve(fileOf(2, 1), time.Hour); d.store.Desired().Revision != revision {
			d.t.Error("an unchanged list was stored")
		}
		d.change(st.Grouped())
		reads := d.reads.Load()
		d.serve(fileOf(3), time.Hour)
		if state, _ := d.Status("web"); d.reads.Load() != reads || state != nil {
			d.t.Error("a group without a rule is still watched")
		}
	})
}

func TestWriteOfARule(t *testing.T) {
	listed, empty := st.State(st.Grouped()), st.State(st.Delete(1), st.Delete(2))
	discovered := st.With(listed, put(listed, "web", newRule(fileRule), lookupFile(fileOf(1, 2)).servers)...)
	const rejected, otherFile = "rejected", `"file":"/other.json"`
	for name, c := range map[string]struct {
		before                             spec.Desired
		option, file, verified, unverified string
	}{
		"replaces listed servers":       {listed, fileRule, fileOf(2, 3), "2 3", "2 3"},
		"finds nothing":                 {listed, fileRule, "[]", rejected, "1*1 2*1"},
		"finds nothing during a stage":  {st.With(empty, st.Stage(listed)), fileRule, "[]", rejected, ""},
		"new pool":                      {empty, fileRule, "[]", "", ""},
		"new pool with wrong networks":  {empty, fileRule, fileOf(outside), rejected, ""},
		"new source":                    {discovered, otherFile, fileOf(3), "3", "3"},
		"broken source":                 {discovered, otherFile, "[", rejected, "1 2"},
		"setting during an outage":      {discovered, `"weight":7`, "[", "1*7 2*7", "1*7 2*7"},
		"setting during a partial list": {discovered, `"interval":"1s"`, fileOf(1), "1 2", "1 2"},
		"narrower networks":             {discovered, `"networks":["10.0.0.2/32"]`, fileOf(1, 2), "2", "2"},
		"wrong networks":                {discovered, `"networks":["10.9.0.0/16"]`, fileOf(1, 2), rejected, ""},
	} {
		for verify, want := range map[bool]string{true: c.verified, false: c.unverified} {
			changes, err := Write{"web", newRule(fileRule, c.option), lookupFile(c.file)}.Changes(c.before, verify)
			got := describe(st.With(c.before, changes...).RealServers["web"])
			if err != nil {
				got = rejected
			}
			if got != want {
				t.Errorf("%s, verify %t: %q (%v), want %q", name, verify, got, err, want)
			}
		}
	}
}
