package ownership

import (
	"fmt"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const server, group = spec.KindRealServer, spec.KindRealServerGroup

var now = time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)

type given = []spec.Change

func keyOf(kind spec.Kind) string {
	return map[spec.Kind]string{server: st.Key(1), group: "web", spec.KindVRRPInstance: "vi"}[kind]
}

func owner(kind spec.Kind, id string) spec.Change {
	return st.Owned(kind, keyOf(kind), spec.Ownership{Owner: id})
}
func released(kind spec.Kind) spec.Change {
	return st.Owned(kind, keyOf(kind), spec.Ownership{Released: true})
}

// state starts with one real server, which the resource "old" owns.
func state(changes given) spec.Desired {
	return st.With(st.State(st.Delete(2), owner(server, "old")), changes...)
}

func resource(id, plan string) Resource {
	return Resource{ID: id, Plan: plan, Run: "this", Workspace: "here", Replan: "replan", Creates: "a b c"}
}

func TestCreateTakesOverOnlyWhatItsPlanMoves(t *testing.T) {
	heir := resource("new", "")
	for name, c := range map[string]struct {
		by    Resource
		given given
		want  bool
	}{
		"no note":                     {heir, nil, false},
		"no owner":                    {heir, given{owner(server, "")}, false},
		"own object":                  {heir, given{owner(server, "new")}, true},
		"released":                    {heir, given{released(server)}, true},
		"API client":                  {Resource{}, given{released(server)}, false},
		"move":                        {heir, given{note(server, moves)}, true},
		"moved saved plan":            {heir, given{note(server, moves, elsewhere)}, true},
		"other attributes":            {heir, given{note(server, moves, creating("a x"))}, false},
		"owner has changed since":     {heir, given{note(server, moves), owner(server, "third")}, false},
		"plain destroy":               {heir, given{note(server, destroys)}, false},
		"move to this resource":       {heir, given{note(server, moves, toResource("new"))}, true},
		"move to another resource":    {heir, given{note(server, moves, toResource("third"))}, false},
		"own workspace moves nothing": {heir, given{note(server, collides), note(server, moves, otherPlan, elsewhere)}, false},
		"own process moves nothing":   {heir, given{note(server, collides, inRun("this")), note(server, moves, otherPlan)}, false},
		"plan during the apply":       {heir, given{note(server, collides, inRun("this"), inPlan("replan")), note(server, moves)}, true},
		"unbound note":                {heir, given{note(server, moves, unbound)}, false},
		"claim":                       {heir, given{note(server, unbound, toResource("new"))}, true},
		"claim, read scope":           {heir, given{note(server, unbound, readOnly, toResource("new"))}, false},
	} {
		for _, kind := range []spec.Kind{server, group} { // a group takes over single servers on the same terms
			if got := c.by.MayTakeOver(state(c.given), kind, keyOf(kind)); got != c.want {
				t.Errorf("%s: %s may take it: %t", name, kind, got)
			}
		}
	}
}

func TestServerDissolvesAGroupOnlyAsPlanned(t *testing.T) {
	for name, c := range map[string]struct {
		given spec.Change
		want  bool
	}{
		"released":               {released(group), true},
		"planned":                {note(group, moves, dissolves), true},
		"moves to another group": {note(group, moves), false},
		"group stays":            {note(group, collides, dissolves), false},
	} {
		if got := resource("new", "").MayUngroup(state(given{st.Grouped(), owner(group, "old"), c.given}), "web"); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestUpdateTakesNoObjectFromAnotherOwner(t *testing.T) {
	for _, c := range []struct {
		owner          string
		creates, adopt bool
		want           string
	}{
		{owner: "old", want: "old"},
		{owner: "old", creates: true, want: "new"},
		{owner: "old", adopt: true, want: "new"},
		{owner: "", want: "new"},
	} {
		d := state(given{owner(server, c.owner)})
		d = st.With(d, Resource{ID: "new", Adopt: c.adopt}.Put(d, server, st.Key(1), true, c.creates)...)
		if got := d.OwnershipOf(server, st.Key(1)).Owner; got != c.want {
			t.Errorf("%+v: the owner is %q", c, got)
		}
	}
}

func TestDestroyKeepsOnlyWhatAnotherResourceNeeds(t *testing.T) {
	const deleted, passedOn = "deleted", "transferred, released"
	planned, replaced := resource("old", "p"), resource("old", spec.AnyPlan)
	undo := Resource{ID: "old", Undo: true}
	for name, c := range map[string]struct {
		by    Resource
		kind  spec.Kind
		given given
		want  string
	}{
		"plain":                         {planned, server, given{note(server, destroys)}, deleted},
		"API client":                    {Resource{}, server, given{note(server, moves)}, deleted},
		"another owner":                 {planned, server, given{owner(server, "third")}, "other_owner, third"},
		"server of a group":             {planned, server, given{st.Grouped()}, "other_owner, "},
		"move":                          {planned, server, given{note(server, moves)}, passedOn},
		"move to an import":             {planned, server, given{note(server, moves, toResource("new"))}, "transferred, new"},
		"create came first":             {planned, server, given{note(server, moves), owner(server, "new")}, "transferred, new"},
		"discarded move":                {planned, server, given{note(server, moves, otherPlan)}, deleted},
		"VIPs have yet to move":         {Resource{ID: "old", Releases: true}, spec.KindVRRPInstance, nil, passedOn},
		"undo":                          {undo, server, nil, deleted},
		"undo of a takeover":            {undo, server, given{st.Owned(server, st.Key(1), spec.Ownership{Owner: "old", TakenOver: true})}, passedOn},
		"undo of a rejected create":     {undo, server, given{owner(server, "third")}, "other_owner, third"},
		"no plan ID":                    {replaced, server, given{note(server, destroys), note(server, moves, readOnly)}, passedOn},
		"no plan ID, create came first": {replaced, server, given{note(server, moves), owner(server, "new")}, "transferred, new"},
		"no plan ID, two plans":         {replaced, server, given{note(server, moves, toResource("new")), note(server, destroys, otherPlan)}, "ambiguous"},
		"no plan ID, moved plan":        {replaced, server, given{note(server, moves, elsewhere)}, "unknown_plan, released"},
		"no plan ID, own process":       {replaced, server, given{note(server, moves), note(server, destroys, otherPlan, inRun("this"))}, deleted},
		"no plan ID, collision":         {replaced, server, given{note(server, collides)}, deleted},
		"no plan ID, former owner":      {replaced, server, given{owner(server, ""), note(server, moves, aboutOwner("third"))}, deleted},
		"no plan ID, no owner":          {replaced, server, given{owner(server, ""), note(server, moves, aboutOwner(""), inRun("this"))}, passedOn},
		"no plan ID, unbound note":      {replaced, server, given{note(server, moves, unbound)}, deleted},
		"group moves":                   {planned, group, given{st.Grouped(), note(group, moves)}, passedOn},
		"group dissolves":               {planned, group, given{st.Grouped(), note(group, moves, dissolves)}, deleted},
	} {
		d, got := state(c.given), deleted
		if outcome := c.by.Destroy(d, c.kind, keyOf(c.kind)); outcome.Ambiguous {
			got = "ambiguous"
		} else if outcome.Kept != "" {
			is := st.With(d, outcome.Changes...).OwnershipOf(c.kind, keyOf(c.kind))
			got = fmt.Sprintf("%s, %s%s", outcome.Kept, is.Owner, st.Flags(map[string]bool{"released": is.Released}))
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestServersAreManaged(t *testing.T) {
	planned, replaced := resource("web", "p"), resource("web", spec.AnyPlan)
	for name, c := range map[string]struct {
		by    Resource
		given given
		want  bool
	}{
		"owned":                 {planned, given{owner(server, "old")}, true},
		"one of two":            {planned, given{owner(server, "old"), st.Server(2)}, false},
		"released":              {planned, given{released(server)}, true},
		"group":                 {planned, given{st.Grouped(), owner(group, "old")}, true},
		"same plan":             {planned, given{note(server, destroys)}, true},
		"same plan, no destroy": {planned, given{note(server, collides)}, false},
		"another plan":          {planned, given{note(server, destroys, otherPlan)}, false},
		"same workspace":        {replaced, given{note(server, destroys)}, true},
		"another workspace":     {replaced, given{note(server, destroys, elsewhere)}, false},
		"claim":                 {planned, given{note(server, unbound, toResource("x"))}, false},
	} {
		if got := c.by.ServersAreManaged(st.With(st.State(st.Delete(2)), c.given...), "web"); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
