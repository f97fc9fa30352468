package vipmove

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

var (
	source, target = spec.KindVRRPInstance.Named("vi"), spec.KindVRRPInstance.Named("new")
	// arrived gives VIP 100 to the target.
	arrived = st.Instance("new", 100, `"virtual_router_id":2`)
)

func TestPlanAnnouncesBothHalvesInEitherOrder(t *testing.T) {
	type test struct {
		plan []Change
		want string
	}
	put := func(c spec.Change) Change { return Change{c.Kind.Named(c.Key), c.Kind.Named(c.Key), st.State(c)} }
	destroy, renumber := Change{Present: source}, put(st.Instance("vi", 101))
	clusterstub.Run(t, map[string]test{
		"VIP stays":           {[]Change{put(st.Instance("vi", 100, `"virtual_router_id":2`))}, ""},
		"destroy":             {[]Change{destroy}, ""},
		"removal":             {[]Change{renumber}, "vi>"},
		"conflict":            {[]Change{put(arrived)}, "vi>new"},
		"move":                {[]Change{renumber, put(arrived)}, "vi> vi>new"},
		"move to anycast":     {[]Change{destroy, put(st.Anycast("a", 100))}, "vi> vi>a"},
		"same virtual router": {[]Change{destroy, put(st.Instance("new", 100))}, ""},
	}, func(t *testing.T, c test) {
		for range 2 {
			var p Plan
			cluster, directors := clusterstub.New(t, st.Snapshot(st.State()), nil)
			slices.Reverse(c.plan)
			for _, change := range c.plan {
				for _, d := range cluster.Directors {
					if err := p.Record(t.Context(), cluster, d, change); err != nil {
						t.Fatal(err)
					}
				}
			}
			notes := map[string]bool{}
			for _, n := range clusterstub.Bodies[spec.PlanNoteRequest](t, directors[0]) {
				notes[n.Key+">"+n.VIP.To.Name] = true
			}
			if got := st.Flags(notes); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		}
	})
}

// The VIPs of the tests. The source starts with the first.
var firstVIP, secondVIP = st.VIP(100), st.VIP(101)

// moveOf completes a move of a VIP from the source to the target.
func moveOf(vip netip.Addr, m spec.VIPMove) spec.VIPMove {
	m.Address = vip
	m.From = source
	m.To = target
	return m
}

// begin starts the write of an object. Without VIPs, it is a delete.
func begin(t *testing.T, a *Apply, c *cluster.Cluster, object spec.Subject, vips ...netip.Addr) (*Write, error) {
	o := Object{ID: cluster.ObjectID{Kind: object.Kind, Key: object.Name}, VIPs: vips, Deletes: vips == nil}
	o.Directors, _ = c.Find(c.DirectorNames())
	return a.Begin(t.Context(), c, o)
}

// reportMoves sets the moves that a director reports.
func reportMoves(t *testing.T, d *clusterstub.Director, moves ...spec.VIPMove) {
	clusterstub.Respond(t, d, "vip-moves", spec.VIPMoves{Moves: moves})
}

func TestOldObjectKeepsAVIPUntilTheNewOneServesIt(t *testing.T) {
	type test struct {
		move   spec.VIPMove
		object spec.Subject
		vips   []netip.Addr
		want   string
	}

	planned := moveOf(firstVIP, spec.VIPMove{Planned: true})
	contested := moveOf(firstVIP, spec.VIPMove{Planned: true, Contested: true})
	ambiguous := moveOf(firstVIP, spec.VIPMove{Planned: true, Ambiguous: true})
	shared := moveOf(firstVIP, spec.VIPMove{Shared: true})
	moving, other := []netip.Addr{firstVIP}, []netip.Addr{secondVIP}

	clusterstub.Run(t, map[string]test{
		"new object":                    {move: planned, object: target, vips: moving, want: "takes"},
		"contested":                     {move: contested, object: target, vips: moving},
		"new object omits the VIP":      {move: planned, object: target, vips: other},
		"namesake of another kind":      {move: planned, object: spec.KindAnycastAddress.Named("new"), vips: moving},
		"old object first":              {move: planned, object: source, vips: other, want: "keeps"},
		"old object is destroyed first": {move: ambiguous, object: source, want: "ambiguous keeps"},
		"old object retains the VIP":    {move: planned, object: source, vips: moving},
		"new object never serves":       {move: shared, object: source, vips: other, want: "fails"},
		"unplanned destroy":             {move: shared, object: source},
	}, func(t *testing.T, c test) {
		cluster, directors := clusterstub.New(t, st.Snapshot(st.State(arrived), "vi"), nil)
		reportMoves(t, directors[0], c.move)

		w, err := begin(t, &Apply{}, cluster, c.object, c.vips...)
		w.End()
		if got := st.Flags(map[string]bool{"takes": w.Takes != nil, "keeps": w.Keeps != nil, "ambiguous": w.Ambiguous, "fails": err != nil}); got != c.want {
			t.Errorf("%q, want %q: %v", got, c.want, err)
		}
	})
}

func TestOldObjectKeepsAVIPThatOneDirectorHasNotMoved(t *testing.T) {
	type test struct {
		behind spec.Desired
		keeps  bool
	}
	clusterstub.Run(t, map[string]test{
		"it missed the update": {behind: st.State(st.Instance("new", 101, `"virtual_router_id":2`)), keeps: true},
		"it is no member":      {behind: st.State()},
	}, func(t *testing.T, c test) {
		cluster, directors := clusterstub.New(t, st.Snapshot(st.State(arrived), "new"), st.Snapshot(c.behind))
		reportMoves(t, directors[0], moveOf(firstVIP, spec.VIPMove{Planned: true, Shared: true}))
		reportMoves(t, directors[1], moveOf(firstVIP, spec.VIPMove{Planned: true}))

		w, err := begin(t, &Apply{}, cluster, source)
		w.End()
		if (w.Keeps != nil) != c.keeps || err != nil {
			t.Errorf("keeps %v: %v", w.Keeps, err)
		}
	})
}

func TestSecondWriteCompletesTheMove(t *testing.T) {
	type test struct {
		orphaned bool
		takes    []netip.Addr
		want     string
	}
	clusterstub.Run(t, map[string]test{
		"all VIPs":                 {takes: []netip.Addr{firstVIP, secondVIP}, want: "released"},
		"one VIP is outstanding":   {orphaned: true, takes: []netip.Addr{firstVIP}},
		"old object was destroyed": {orphaned: true, takes: []netip.Addr{firstVIP, secondVIP}, want: "DELETE vrrp-instances/vi released"},
	}, func(t *testing.T, c test) {
		cluster, directors := clusterstub.New(t, st.Snapshot(st.State(arrived), "vi", "new"))
		planned := spec.VIPMove{Planned: true, Orphaned: c.orphaned}
		reportMoves(t, directors[0], moveOf(firstVIP, planned), moveOf(secondVIP, planned))

		a, effects := &Apply{}, map[string]bool{}
		first, err1 := begin(t, a, cluster, source)
		first.Defer(func(context.Context) error { effects["released"] = true; return nil })
		first.End()

		second, err2 := begin(t, a, cluster, target, c.takes...)
		defer second.End()
		err := errors.Join(err1, err2, second.Await(t.Context()), second.Finish(t.Context()))

		for _, w := range directors[0].Writes() {
			effects[w.Method+" "+w.Path] = true
		}
		if got := st.Flags(effects); got != c.want || err != nil {
			t.Errorf("%q, want %q: %v", got, c.want, err)
		}
	})
}

func TestOrphanIsDeletedOnceOnEachDirector(t *testing.T) {
	clusterstub.Run(t, map[string]bool{"deletes succeed": false, "a delete fails": true}, func(t *testing.T, fails bool) {
		both := st.Snapshot(st.State(arrived), "vi", "new")
		cluster, directors := clusterstub.New(t, both, both)
		reportMoves(t, directors[0], moveOf(firstVIP, spec.VIPMove{Planned: true, Orphaned: true}))
		w, err := begin(t, &Apply{}, cluster, target, firstVIP) // d2 has missed the plan
		defer w.End()
		if err != nil {
			t.Fatal(err)
		}

		for _, d := range directors {
			reportMoves(t, d, moveOf(firstVIP, spec.VIPMove{Shared: true, Orphaned: true}))
		}
		directors[1].RejectWrites(fails)
		err = w.Finish(t.Context())

		got, want := fmt.Sprint(len(directors[0].Writes()), len(directors[1].Writes()), len(w.Missed), err != nil), "1 1 0 false"
		if fails {
			want = "1 0 1 true"
		}
		if got != want {
			t.Errorf("deletes on d1 and d2, missed ones, failure: %s, want %s: %v", got, want, err)
		}
	})
}

func TestWriteFailsIfNoDirectorReportsTheMoves(t *testing.T) {
	clusterstub.Run(t, map[string]spec.Subject{"old object": source, "new object": target}, func(t *testing.T, object spec.Subject) {
		cluster, directors := clusterstub.New(t, st.Snapshot(st.State(arrived), "vi"))
		clusterstub.Respond(t, directors[0], "vip-moves", "not a list of moves")
		if _, err := begin(t, &Apply{}, cluster, object, secondVIP); err == nil {
			t.Error("the write proceeds")
		}
	})
}

func TestArrival(t *testing.T) {
	type test struct {
		// d2 changes to later after a minute.
		d1, d2, later *spec.Snapshot
		to            spec.Subject
		want          string
	}
	old, both := st.Snapshot(st.State(), "vi"), st.State(arrived, st.Anycast("a", 100))
	faulty := st.Snapshot(both)
	instance := faulty.VRRPInstances["vi"]
	instance.Status.State = spec.InstanceFault
	faulty.VRRPInstances["vi"] = instance
	slow := st.State(st.Instance("new", 100, `"advertisement_interval":"10s"`))
	clusterstub.Run(t, map[string]test{
		"active elsewhere":        {d1: old, d2: st.Snapshot(both, "new")},
		"announced":               {d1: old, d2: st.Snapshot(both, "a"), to: spec.KindAnycastAddress.Named("a")},
		"nothing to lose":         {d1: faulty},
		"holder does not respond": {d1: st.Snapshot(both), want: "on d1, it is backup"},
		"slow election":           {d1: old, d2: st.Snapshot(slow), later: st.Snapshot(slow, "new")},
		"too late":                {d1: old, d2: st.Snapshot(both), later: st.Snapshot(both, "new"), want: "on d2, it is backup"},
		"new holder cannot serve": {d1: old, d2: st.Snapshot(st.With(both, st.Delete(1), st.Delete(2)), "new"), want: "d2 cannot serve"},
		"unreachable":             {want: "no director responds"},
	}, func(t *testing.T, c test) {
		cluster, directors := clusterstub.New(t, c.d1, c.d2)
		defer time.AfterFunc(time.Minute, func() { clusterstub.Respond(t, directors[1], "snapshot", c.later) }).Stop()
		m := moveOf(firstVIP, spec.VIPMove{})
		m.To = cmp.Or(c.to, m.To)
		if err := awaitArrival(t.Context(), cluster, []move{{VIPMove: m}}); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	})
}

func TestMoveOfAnOrphanExtendsToDirectorsThatHaveReleasedIt(t *testing.T) {
	released := st.Snapshot(st.State())
	released.Ownerships = st.State(st.Owned(source.Kind, source.Name, spec.Ownership{Released: true})).OwnershipReports()
	cluster, _ := clusterstub.New(t, released, released, st.Snapshot(st.State()))
	w := Write{cluster: cluster}
	more := w.onOtherDirectors(t.Context(), []move{{moveOf(firstVIP, spec.VIPMove{Orphaned: true}), cluster.Directors["d1"]}})
	if len(more) != 1 || more[0].on.Name != "d2" {
		t.Errorf("%v, want one move on d2", more)
	}
}
