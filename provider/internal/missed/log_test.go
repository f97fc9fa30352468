package missed

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

var server1 = cluster.ObjectID{Kind: spec.KindRealServer, Key: st.Key(1)}

// update is a write of real server 1 that d2 has missed.
func update(etag string, owners ...string) spec.MissedChange {
	return spec.MissedChange{Director: "d2", Kind: server1.Kind, Key: server1.Key, ETag: etag, Owners: owners}
}

func deleted(m spec.MissedChange) spec.MissedChange { m.Deleted = true; return m }

func record(m spec.MissedChange) spec.Change {
	return spec.Change{Kind: spec.KindMissedChange, Key: m.ID(), Value: m}
}

// recordsAfter returns the records of a keeper after the requests that it has received.
func recordsAfter(t *testing.T, d spec.Desired, keeper *clusterstub.Director) []spec.MissedChange {
	for _, request := range clusterstub.Bodies[spec.MissedChanges](t, keeper) {
		d = st.With(d, request.Changes(d)...)
	}
	return d.MissedChanges()
}

type (
	given   = []spec.Change
	records = []spec.MissedChange
)

func TestRecordNamesTheRevisionThatTheDirectorKept(t *testing.T) {
	type test struct {
		given  given
		write  spec.MissedChange
		result string
		want   records
	}
	clusterstub.Run(t, map[string]test{
		"update":                     {nil, update("v1", "a"), "v2", records{update("v1", "a")}},
		"second update":              {given{record(update("v1", "a"))}, update("v2", "a"), "v3", records{update("v1", "a")}},
		"reverted":                   {given{record(update("v1", "a"))}, update("v2", "a"), "v1", nil},
		"updated and destroyed":      {given{record(update("v1", "a"))}, deleted(update("v2", "a")), "", records{deleted(update("v1", "a"))}},
		"created and destroyed":      {given{record(update("", "a", "b"))}, deleted(update("v1", "a")), "", nil},
		"move, destroy first":        {given{record(deleted(update("v1", "a")))}, update("", "b"), "v1", records{update("v1", "a", "b")}},
		"destroyed by two resources": {given{record(deleted(update("v1", "a")))}, deleted(update("v1", "b")), "", records{deleted(update("v1", "a", "b"))}},
		"move, create first":         {given{record(update("", "b"))}, deleted(update("v1", "a")), "", records{update("v1", "a", "b")}},
	}, func(t *testing.T, c test) {
		d := st.State(c.given...)
		cluster, directors := clusterstub.New(t, st.Snapshot(d), nil)
		var diags diag.Diagnostics
		l := NewLog(cluster)
		remembered := l.Record(t.Context(), c.write, c.result)
		l.AddWarnings(&diags)
		if got := recordsAfter(t, d, directors[0]); !spec.Equal(got, c.want) || !remembered || len(diags) > 0 || l.Concerns("d2") != (c.want != nil) {
			t.Errorf("%+v, want %+v; remembered: %t, %v", got, c.want, remembered, diags)
		}
		l.Written(t.Context(), []string{"d2"}, server1)
		if got := recordsAfter(t, d, directors[0]); len(got) > 0 {
			t.Errorf("%+v remains after the director has the write", got)
		}
	})
}

func TestUnstoredRecordIsAWarning(t *testing.T) {
	type test struct {
		d1, d3     *spec.Snapshot
		remembered bool
		want       string
	}
	up := st.Snapshot(st.State())
	clusterstub.Run(t, map[string]test{
		"no keeper":         {want: "no other director is reachable"},
		"rejected":          {d1: up, want: "409"},
		"one keeper of two": {d1: up, d3: up, remembered: true, want: "If it returns while"},
	}, func(t *testing.T, c test) {
		cluster, directors := clusterstub.New(t, c.d1, nil, c.d3)
		directors[0].RejectWrites(true)
		var diags diag.Diagnostics
		l := NewLog(cluster)
		remembered := l.Record(t.Context(), update("v1", "a"), "v2")
		if l.AddWarnings(&diags); remembered != c.remembered || diags.WarningsCount() != 1 || !strings.Contains(diags[0].Detail(), c.want) {
			t.Errorf("remembered: %t, %v", remembered, diags)
		}
	})
}

func TestMissedDeleteIsMadeOnlyIfItCostsNoTraffic(t *testing.T) {
	type test struct {
		keeper, returned                  given
		active, spared, rejects, starting bool
		want                              string
	}
	create := record(spec.MissedChange{Director: "d2", Kind: spec.KindRealServer, Key: st.Key(3), Owners: []string{"b"}})
	ownedBy := func(id string) spec.Change { return st.Owned(server1.Kind, server1.Key, spec.Ownership{Owner: id}) }
	clusterstub.Run(t, map[string]test{
		"no traffic":                    {keeper: given{create}, starting: true, want: "deleted forgotten planned"},
		"traffic":                       {active: true, want: "deleted forgotten planned"},
		"replacement is missing":        {keeper: given{create}, active: true, want: "planned"},
		"replacement is starting":       {active: true, starting: true, want: "deleted forgotten planned waited"},
		"another resource will take it": {keeper: given{st.Server(1), ownedBy("b")}, active: true, want: "planned"},
		"another resource has taken it": {returned: given{ownedBy("b")}, want: "forgotten"},
		"about to be written":           {spared: true, want: "planned"},
		"changed since":                 {returned: given{st.Weight(1, 5)}, rejects: true, want: "force planned warned"},
	}, func(t *testing.T, c test) {
		kept := st.With(st.State(st.Delete(1), record(deleted(update(spec.ETag(spec.DefaultRealServer()), "a")))), c.keeper...)
		returned := st.Snapshot(st.With(st.State(ownedBy("a")), c.returned...), st.Flags(map[string]bool{"vi": c.active}))
		if c.starting {
			returned.VirtualServers["web"].RealServers["10.0.0.4:80"] = spec.NewObject(spec.DefaultRealServer(), spec.RealServerState{Reason: spec.NotCheckedYet})
		}
		cluster, directors := clusterstub.New(t, st.Snapshot(kept), returned)
		directors[1].RejectWrites(c.rejects)
		all, _ := cluster.Find(cluster.DirectorNames())
		var ofPlan, ofApply diag.Diagnostics
		l, began := NewLog(cluster), time.Now()
		planned := l.PlanCleanup(t.Context(), &ofPlan, all)["d2"] != ""
		if _, pending := l.Pending(t.Context(), all, all[1], server1); pending != planned || len(l.PlanCleanup(t.Context(), &ofPlan, all)) > 0 {
			t.Error("exactly the first resource must show a pending delete")
		}
		if c.spared {
			l.Spare(all, server1)
		}
		l.CleanUp(t.Context(), &ofApply, all)
		got := st.Flags(map[string]bool{
			"planned": planned, "force": strings.Contains(fmt.Sprint(ofPlan), "--force"), "warned": len(ofApply) > 0,
			"deleted": len(directors[1].Writes()) > 0, "waited": time.Since(began) > time.Second,
			"forgotten": !slices.ContainsFunc(recordsAfter(t, kept, directors[0]), func(m spec.MissedChange) bool { return m.Deleted }),
		})
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}
