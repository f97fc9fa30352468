package staging

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const check = `"health_check":{"tcp":{}}`

var applier = ownership.Resource{ID: "r", Workspace: "here"}

type notes = []spec.PlanNote

// note returns a note of a compound edit from the applier's workspace.
func note(plan string, edit ...editOption) spec.PlanNote {
	e := newEdit(edit...)
	return spec.PlanNote{Caller: "ci", PlanIntent: spec.PlanIntent{Plan: plan, Workspace: "here", Edit: &e}}
}

func byReader(n spec.PlanNote) spec.PlanNote  { n.Caller = "reader"; return n }
func elsewhere(n spec.PlanNote) spec.PlanNote { n.Workspace = "elsewhere"; return n }

// tentative marks a note as that of a resource with unknown values.
func tentative(resource string, n spec.PlanNote) spec.PlanNote { n.To = resource; return n }

// remainingPlans lists the plans of the virtual server's notes, oldest first.
func remainingPlans(d spec.Desired) string {
	var plans []string
	for _, n := range d.PlanNotes.Of(spec.KindVirtualServer, "web", func(spec.PlanNote) bool { return true }) {
		plans = append(plans, n.Plan)
	}
	return strings.Join(plans, " ")
}

func planned(oldestFirst notes, given ...spec.Change) spec.Desired {
	for i, n := range oldestFirst {
		n.At = time.Unix(int64(i), 0)
		given = append(given, n.Put(spec.OwnershipKey(spec.KindVirtualServer, "web")))
	}
	return st.State(given...)
}

func TestWriteFollowsTheMostCarefulPlanThatAccountsForIt(t *testing.T) {
	writes1 := writes(weightOf{1: 1})
	exact := note("a", updates, adds3)
	exact.Creates = spec.Fingerprint(new(st.Service(check)).EditTag())
	outdated := note("a", updatesFrom("earlier"), removes1, adds3)
	outdated.Creates = exact.Creates
	for name, c := range map[string]struct {
		notes notes
		write spec.Change
		// want has the compound plan that the write follows, if any, and its flags.
		want string
	}{
		"notes of one plan merge":                {notes{note("a", simple, removes1), note("a", adds3)}, st.Delete(1), "a awaits"},
		"last addition":                          {notes{note("a", removes1, adds3)}, st.Server(3), "a"},
		"another server":                         {notes{note("a", removes1, adds3)}, st.Delete(2), ""},
		"weight 0 is no removal":                 {notes{note("a", removes1, adds3)}, st.Weight(1, 0), ""},
		"plan of an earlier form":                {notes{outdated}, st.Delete(1), ""},
		"another weight":                         {notes{note("a", adds3)}, st.Weight(3, 2), ""},
		"unplanned check":                        {notes{note("a", adds3)}, st.Server(1, check), ""},
		"unknown server":                         {notes{note("a", addsUnknown)}, st.Server(4), "a"},
		"unknown weight":                         {notes{note("a", removes1, addsUnknown)}, st.Weight(1, 2), "a"},
		"delete of a server that the plan keeps": {notes{note("a", writes1, addsUnknown)}, st.Delete(1), ""},
		"server changes resources":               {notes{note("a", writes1), note("a", removes1)}, st.Delete(1), "a awaits"},
		"update is pending":                      {notes{note("a", updates, removes1)}, st.Delete(1), "a awaits"},
		"update is done":                         {notes{note("a", updatesFrom("earlier"), removes1, adds3)}, st.Delete(1), "a awaits"},
		"planned update":                         {notes{exact}, st.Web(check), "a awaits"},
		"another update":                         {notes{exact}, st.Web(`"port":81`), ""},
		"update of another revision":             {notes{note("a", updatesFrom("old"))}, st.Web(check), ""},
		"server has yet to fit":                  {notes{note("a", updates, writes1)}, st.Web(`"port":81`), "a awaits"},
		"removed server need not fit":            {notes{note("a", updates, removes1)}, st.Web(`"port":81`), "a"},
		"unplanned VIP removal":                  {notes{note("a", adds3)}, st.Instance("vi", 101), ""},
		"move":                                   {notes{note("a", moves), note("a", dropsVIP, addsVIP)}, st.Instance("vi", 101), "a moves"},
		"destroy":                                {notes{note("a", destroys, dropsVIP)}, st.Instance("vi", 101), "a destroys"},
		"destroy needs all plans":                {notes{note("b", dropsVIP), note("a", destroys, dropsVIP)}, st.Instance("vi", 101), "a disputed"},
		"corrected plan":                         {notes{note("b", simple, updates), exact}, st.Web(check), "a awaits disputed"},
		"discarded plan":                         {notes{exact, note("b", simple, updates)}, st.Web(check), "disputed"},
		"another caller cannot skip a trial":     {notes{note("b", simple, updates), byReader(exact)}, st.Web(check), "disputed"},
		"another caller cannot skip a stage":     {notes{note("a", removes1, adds3), byReader(note("b", simple, removes1))}, st.Delete(1), "a awaits disputed"},
		"another caller cannot skip a recheck":   {notes{note("a", rechecks, writes1), byReader(note("b", simple, rechecks, writes1))}, st.Server(1, check), "a disputed"},
		"another caller cannot defer a check":    {notes{note("b", simple, writes1), byReader(note("a", writes(weightOf{1: 1, 3: 1})))}, st.Server(1, check), "disputed"},
		"a plan that the write completes":        {notes{note("a", adds3), byReader(note("b", updates, adds3))}, st.Server(3), "a"},
		"delete that unknown servers explain":    {notes{note("a", addsUnknown)}, st.Delete(1), "a"},
		"check of a server without weight":       {notes{note("a", adds3)}, st.Server(9, `"weight":0`, check), "a awaits"},
		"own workspace first":                    {notes{note("b", simple, updates), elsewhere(exact)}, st.Web(check), ""},
		"moved plan":                             {notes{elsewhere(exact)}, st.Web(check), "a awaits presumed"},
	} {
		before := planned(c.notes, st.Weight(9, 0))
		after := st.With(before, c.write)
		p := PlanOf(before, after, "web", applier)
		got := st.Flags(map[string]bool{p.id: p.Compound, "awaits": p.Awaits(after), "destroys": p.Destroys, "moves": p.Moves && p.AddsVIP,
			"disputed": p.Doubt() != "", "presumed": p.Presumed})
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOutcomeExemptsAWriteOnlyIfAllPlansAgree(t *testing.T) {
	const fenced = `"on_failure":"remove","drain_timeout":"0s"`
	for name, c := range map[string]struct {
		service string
		notes   notes
		write   spec.Change
		want    string
	}{
		"replacement":                              {"", notes{elsewhere(note("a", removesAll, adds3))}, st.Server(3), "3"},
		"written server is final":                  {"", notes{note("a", removesAll, addsUnknown)}, st.Weight(1, 2), "1*2"},
		"weights do not rise early":                {"", notes{note("a", removes1, writes(weightOf{2: 5}))}, st.Delete(1), "2"},
		"fenced":                                   {fenced, notes{note("a", removesAll, adds3)}, st.Server(3), "3"},
		"fenced in another workspace":              {fenced, notes{elsewhere(note("a", removesAll, adds3))}, st.Server(3), "1 2 3"},
		"fenced in one of two plans":               {fenced, notes{note("b", removes1, adds3), note("a", removesAll, adds3)}, st.Server(3), "2 3"},
		"emptied":                                  {"", notes{note("a", updates, removesAll)}, st.Web(check), ""},
		"emptied in one of two plans":              {"", notes{note("b", updates), note("a", updates, removesAll)}, st.Web(check), "1 2"},
		"explicit removal follows the newest plan": {"", notes{note("b", removes1), note("a", removesAll)}, st.Delete(1), ""},
	} {
		before := planned(c.notes, st.Web(c.service))
		after := st.With(before, c.write)
		p := PlanOf(before, after, "web", applier)
		if got := st.Weighted(p.Outcome(after, func(a netip.AddrPort) bool { return c.write.Key == "web/"+a.String() })); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestRejectionAdmitsThatTheServersMayBeAnotherPlans(t *testing.T) {
	own := note("a", updates, removesAll, adds3)
	for name, c := range map[string]struct {
		later spec.PlanNote
		want  bool
	}{
		"the same servers": {note("b", updates, removesAll, adds3), false},
		"other servers":    {note("b", updates, removes1), true},
	} {
		before := planned(notes{own, c.later})
		p := PlanOf(before, st.With(before, st.Web(check)), "web", applier)
		if got := strings.Contains(p.DoubtAboutServers(), "set plan_id"); got != c.want {
			t.Errorf("%s: %q", name, p.DoubtAboutServers())
		}
	}
}

func TestApplyForgetsOnlyEarlierPlansOfItsCallerAndWorkspace(t *testing.T) {
	move := note("move")
	move.Edit = nil
	before := planned(notes{note("earlier"), move, byReader(note("reader")), elsewhere(note("elsewhere")), note("own", simple, updates), note("later")})
	after := st.With(before, st.Web(check))
	p := PlanOf(before, after, "web", applier)
	for age, want := range map[time.Duration]string{time.Hour: "move reader elsewhere own later", 8 * 24 * time.Hour: "move own"} {
		d := st.With(after, p.Obsolete(after, applier, time.Unix(0, 0).Add(age))...)
		if got := remainingPlans(d); got != want {
			t.Errorf("after %s: %q remain, want %q", age, got, want)
		}
	}
}

func TestPlanExcusesOnlyTheConflictsOfItsOwnServers(t *testing.T) {
	d, moved := planned(notes{note("a", updates, removes1)}), st.Service(`"port":81`)
	got := Unplanned(d.FitVirtualServer("web", moved).Conflicts, d, "web", applier, moved)
	if len(got) != 1 || got[0].Pointer != "/real_servers/10.0.0.2:80" {
		t.Errorf("conflicts: %v, want that of server 2", got)
	}
}

func TestUnknownServersExcuseOnlyTheConflictsOfDiscoveredOnes(t *testing.T) {
	discovered, moved := st.Grouped(), st.Service(`"port":81`)
	discovered.Value = spec.Owned{Discovery: &spec.Discovery{}}
	for name, c := range map[string]struct {
		note      spec.PlanNote
		group     spec.Change
		conflicts int
	}{
		"a new rule":        {note("a", updates, addsUnknown), discovered, 0},
		"an unchanged rule": {note("a", updates), discovered, 2},
		"listed servers":    {note("a", updates, addsUnknown), st.Grouped(), 2},
	} {
		d := planned(notes{c.note}, c.group)
		if got := Unplanned(st.State().FitVirtualServer("web", moved).Conflicts, d, "web", applier, moved); len(got) != c.conflicts {
			t.Errorf("%s: conflicts %v, want %d", name, got, c.conflicts)
		}
	}
}

func TestPendingUpdateOfAGroupExcusesItsConflicts(t *testing.T) {
	moved := st.Service(`"port":81`)
	d := planned(notes{note("a", updates), tentative("group", note("a", addsUnknown))}, st.Grouped())
	if got := Unplanned(st.State().FitVirtualServer("web", moved).Conflicts, d, "web", applier, moved); len(got) > 0 {
		t.Errorf("conflicts: %v, want none", got)
	}
}

func TestOnlyAKnownValueSurelyAddsAVIP(t *testing.T) {
	for want, n := range map[bool]spec.PlanNote{true: note("a", addsVIP), false: tentative("instance", note("a", addsVIP))} {
		before := planned(notes{note("a", updates), n})
		if p := PlanOf(before, st.With(before, st.Web(check)), "web", applier); !p.AddsVIP || p.SurelyAddsVIP != want {
			t.Errorf("the plan adds a VIP: %t, and surely: %t, want %t", p.AddsVIP, p.SurelyAddsVIP, want)
		}
	}
}

func TestOnlyAPlanWithAPendingMoveMayMove(t *testing.T) {
	for name, c := range map[string]struct {
		note spec.PlanNote
		want bool
	}{
		"a pending move":   {note("a", dropsVIP, updates, moves), true},
		"a completed move": {note("a", dropsVIP, updatesFrom("earlier"), moves), false},
		"another update":   {note("a", dropsVIP, updates), false},
	} {
		before := planned(notes{c.note})
		p := PlanOf(before, st.With(before, st.Instance("vi", 101)), "web", applier)
		if got := p.MayMove(before); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestPlanDeletesOnlyAServerThatNoResourceKeeps(t *testing.T) {
	for name, c := range map[string]struct {
		note spec.PlanNote
		want bool
	}{
		"removed":                   {note("a", updates, removes1), true},
		"not listed":                {note("a", updates), false},
		"set to weight 0":           {note("a", updates, writes(weightOf{1: 0})), false},
		"moved to another resource": {note("a", updates, removes1, writes(weightOf{1: 1})), false},
	} {
		before := planned(notes{c.note})
		p := PlanOf(before, st.With(before, st.Web(check)), "web", applier)
		if got := p.Deletes(st.Address(1)); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
