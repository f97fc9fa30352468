package ownership

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflogtest"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	planned "github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func server(key string) cluster.ObjectID {
	return cluster.ObjectID{Kind: spec.KindRealServer, Key: key}
}
func group(name string) cluster.ObjectID {
	return cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: name}
}
func service(name string) cluster.ObjectID {
	return cluster.ObjectID{Kind: spec.KindVirtualServer, Key: name}
}

type given = []spec.Change

func describe(notes []spec.PlanNoteRequest) string {
	var all []string
	for _, n := range notes {
		all = append(all, fmt.Sprintf("%s %s%s", string(n.Kind), n.Key, st.Flags(map[string]bool{" to " + n.To: n.To != "", " dissolves": n.Ungroup})))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestTransfersAreFoundInEveryOrder(t *testing.T) {
	type resource func(*Transfers) []spec.PlanNoteRequest
	destroy := func(id cluster.ObjectID, endpoint string, servers ...string) resource {
		return func(p *Transfers) []spec.PlanNoteRequest { return p.AddLeaving("d1", id, "old", endpoint, servers) }
	}
	keep := func(id cluster.ObjectID, endpoint, by string) resource {
		return func(p *Transfers) []spec.PlanNoteRequest {
			return p.AddWanted("d1", id, Heir{ID: by, Creates: spec.Fingerprint(id.Key)}, endpoint)
		}
	}
	create := func(id cluster.ObjectID) resource { return keep(id, "", "") }
	rename := func(p *Transfers) []spec.PlanNoteRequest { return p.AddRename("d1", service("web"), "shop") }
	a, destroyA, destroyGroup := server("web/a"), destroy(server("web/a"), "", "web/a"), destroy(group("web"), "", "web/a", "web/b")
	type plan = []resource
	for name, c := range map[string]struct {
		plan plan
		want string
	}{
		"new key":                             {plan{destroyA, create(a), create(a)}, "real_server web/a"},
		"import":                              {plan{destroyA, keep(a, "", "new")}, "real_server web/a to new"},
		"other servers":                       {plan{destroyA, create(server("web/b")), create(server("shop/a"))}, ""},
		"another director":                    {plan{destroyA, func(p *Transfers) []spec.PlanNoteRequest { return p.AddWanted("d2", a, Heir{}, "") }}, ""},
		"server to group":                     {plan{destroyA, keep(group("web"), "", "new")}, "real_server web/a"},
		"group to server":                     {plan{destroyGroup, keep(a, "", "new")}, "real_server web/a, real_server_group web dissolves"},
		"group to group":                      {plan{destroyGroup, create(group("web"))}, "real_server_group web"},
		"renamed in place":                    {plan{rename, destroyA, create(server("shop/a"))}, "real_server web/a"},
		"same endpoint":                       {plan{destroy(service("web"), ":80"), keep(service("shop"), ":80", ""), destroyGroup, create(group("shop"))}, "real_server_group web, virtual_server web"},
		"another endpoint":                    {plan{destroy(service("web"), ":80"), keep(service("shop"), ":81", "")}, ""},
		"existing service takes the endpoint": {plan{destroy(service("web"), ":80"), keep(service("shop"), ":80", "other")}, ""},
	} {
		for first := range c.plan {
			var notes []spec.PlanNoteRequest
			p := NewTransfers(nil, &planned.State{})
			for _, plan := range slices.Concat(c.plan[first:], c.plan[:first]) {
				notes = append(notes, plan(p)...)
			}
			if got := describe(notes); got != c.want {
				t.Errorf("%s, starting with resource %d: %q, want %q", name, first, got, c.want)
			}
		}
	}
}

func TestCreateOfAnExistingObjectNeedsATransfer(t *testing.T) {
	type test struct {
		given              given
		created, destroyed cluster.ObjectID
		want               bool
	}
	one := server(st.Key(1))
	released := func(id cluster.ObjectID) spec.Change {
		return st.Owned(id.Kind, id.Key, spec.Ownership{Released: true})
	}
	clusterstub.Run(t, map[string]test{
		"collision":                   {created: one, destroyed: server(st.Key(2))},
		"destroyed later in the plan": {created: one, destroyed: one, want: true},
		"released":                    {given: given{released(one)}, created: one, want: true},
		"group stays":                 {given: given{st.Grouped()}, created: one},
		"group is destroyed":          {given: given{st.Grouped()}, created: one, destroyed: group("web"), want: true},
		"group is released":           {given: given{st.Grouped(), released(group("web"))}, created: one, want: true},
		"service of a released group": {given: given{st.Grouped(), released(group("web"))}, created: service("web")},
		"one server stays single":     {created: group("web"), destroyed: one},
		"all servers join the group":  {given: given{released(server(st.Key(2)))}, created: group("web"), destroyed: one, want: true},
	}, func(t *testing.T, c test) {
		p, began := NewTransfers(&cluster.Cluster{}, &planned.State{}), time.Now()
		p.AddWanted("d1", c.created, Heir{}, "")
		defer time.AfterFunc(100*time.Millisecond, func() { p.AddLeaving("d1", c.destroyed, "old", "", nil) }).Stop()
		if got := p.MayCreate(t.Context(), &cluster.Director{Name: "d1"}, st.Snapshot(st.State(c.given...)), c.created); got != c.want || time.Since(began) > time.Second {
			t.Errorf("%t after %s", got, time.Since(began))
		}
	})
}

func TestCreateLeavesANoteOnEverythingItWouldTakeOver(t *testing.T) {
	for _, c := range []struct {
		given   given
		created cluster.ObjectID
		exists  bool
		want    string
	}{
		{nil, server(st.Key(3)), false, ""},
		{nil, server(st.Key(1)), true, "real_server web/10.0.0.1:80"},
		{given{st.Grouped()}, server(st.Key(3)), false, "real_server_group web dissolves"},
		{given{st.Grouped()}, group("web"), true, "real_server_group web"},
		{given{st.Delete(2)}, group("web"), true, "real_server web/10.0.0.1:80"},
		{nil, service("shop"), false, "virtual_server web"},
		{given{st.Web(`"port":81`)}, service("shop"), false, ""},
	} {
		if got := describe(CollisionNotes(st.Snapshot(st.State(c.given...)), c.created, c.exists, new(st.Service()).Endpoint(), Heir{})); got != c.want {
			t.Errorf("%v: %q, want %q", c.created, got, c.want)
		}
	}
}

func TestNoteAloneTransfersNothing(t *testing.T) {
	cluster, directors := clusterstub.New(t, ownedBy("old"))
	p := NewTransfers(cluster, &planned.State{})
	err := p.SendNote(t.Context(), cluster.Directors["d1"], NewNote(service("web"), spec.PlanIntent{Keeps: true}))

	sent := directors[0].Writes()
	if transferred := p.AwaitTransfer(t.Context(), "d1", service("web")); len(sent) != 1 || sent[0].Path != "plan-notes" || err != nil || transferred {
		t.Errorf("sent %v; transferred: %t, %v", sent, transferred, err)
	}
}

func TestWantedBy(t *testing.T) {
	p := NewTransfers(nil, &planned.State{})
	p.AddWanted("d1", service("web"), Heir{ID: "a"}, "")
	for query, want := range map[[3]string]bool{{"d1", "web", "a"}: true, {"d1", "web", "b"}: false, {"d2", "web", "a"}: false, {"d1", "shop", ""}: false} {
		if got := p.WantedBy(query[0], service(query[1]), query[2]); got != want {
			t.Errorf("%q: %t", query, got)
		}
	}
}

func TestEndpointImpliesARenameOnlyBetweenTwoNames(t *testing.T) {
	for name, c := range map[string]struct {
		destroyed, created string
		renamed            bool
	}{
		"two names":      {destroyed: "web", created: "shop", renamed: true},
		"the same name":  {destroyed: "web", created: "web"},
		"only destroyed": {destroyed: "web"},
		"only created":   {created: "shop"},
	} {
		state := &planned.State{}
		p := NewTransfers(nil, state)
		if c.destroyed != "" {
			p.AddLeaving("d1", service(c.destroyed), "old", ":80", nil)
		}
		if c.created != "" {
			p.AddWanted("d1", service(c.created), Heir{}, ":80")
		}

		if got := state.PresentName("d1", service(c.created)); got.Succeeds != c.renamed {
			t.Errorf("%s: the present name is %+v, want a rename: %t", name, got, c.renamed)
		}
	}
}

func TestCreatesShareOneWaitForTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := &planned.State{}
		p, began := NewTransfers(nil, state), time.Now()
		p.AwaitTransfer(t.Context(), "d1", service("web"))

		var log strings.Builder
		transferred := p.AwaitTransfer(tflogtest.RootLogger(t.Context(), &log), "d1", service("shop"))

		if took := time.Since(began); transferred || took != state.Pause() || log.Len() > 0 {
			t.Errorf("transferred: %t after %s; the second create logs %q", transferred, took, &log)
		}
	})
}
