package edits

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	state "github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// resource plans one resource on director d1.
type resource func(context.Context, *Plan, *cluster.Cluster) error

func planned[Spec any](record Recorder[Spec], change Change[Spec]) resource {
	return func(ctx context.Context, p *Plan, c *cluster.Cluster) error {
		return record.Record(ctx, p, c, c.Directors["d1"], change)
	}
}

func web(options ...string) resource {
	return planned(VirtualServer, Change[spec.VirtualServer]{Key: "web", PlannedKey: "web", Spec: new(st.Service(options...))})
}

func put(n byte, options ...string) resource {
	return planned(RealServer, Change[spec.RealServer]{Key: st.Key(n), Spec: new(st.Decode[spec.RealServer](options...))})
}

func destroy(n byte) resource { return planned(RealServer, Change[spec.RealServer]{Key: st.Key(n)}) }

func unknown(key string) resource {
	return planned(RealServer, Change[spec.RealServer]{Key: key, Spec: &spec.RealServer{}, Unknown: true})
}

// group plans a group of the servers with these numbers.
func group(servers ...byte) resource {
	g := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
	for _, n := range servers {
		g.Servers[st.Address(n).String()] = spec.DefaultRealServer()
	}
	return planned(RealServerGroup, Change[spec.RealServerGroup]{Key: "web", Spec: &g})
}

func instance(name string, vip byte) resource {
	return planned(VRRPInstance, instanceChange(name, vip))
}

// partlyKnownInstance plans an instance that may get more VIPs than this one.
func partlyKnownInstance(name string, vip byte) resource {
	change := instanceChange(name, vip)
	change.Unknown = true
	return planned(VRRPInstance, change)
}

// update plans a change of the existing resource with this ID.
func update[Spec any](record Recorder[Spec], owner string, change Change[Spec]) resource {
	change.Owner = owner
	return planned(record, change)
}

// unknownWeb plans an update of the virtual server that has unknown values.
func unknownWeb(options ...string) resource {
	return update(VirtualServer, "w", Change[spec.VirtualServer]{Key: "web", PlannedKey: "web", Spec: new(st.Service(options...)), Unknown: true})
}

// unknownVIPs plans an update of an instance that may get any VIP.
func unknownVIPs(name string) resource {
	return update(VRRPInstance, name, Change[spec.VRRPInstance]{Key: name, Spec: &spec.VRRPInstance{}, Unknown: true})
}

func instanceChange(name string, vip byte) Change[spec.VRRPInstance] {
	return Change[spec.VRRPInstance]{Key: name, Spec: new(st.State(st.Instance(name, vip)).VRRPInstances[name])}
}

// announced merges the notes that a director has received: "-1" is a removed server, "3=1" a weight, and "moves?" tentative.
func announced(t *testing.T, d *clusterstub.Director) string {
	all := map[string]bool{}
	for _, n := range clusterstub.Bodies[spec.PlanNoteRequest](t, d) {
		if errs := n.Validate(); errs != nil || n.Key != "web" {
			t.Errorf("note about %s: %v", n.Key, errs)
		}
		e := n.Edit
		for flag, set := range map[string]bool{"compound": e.Compound, "unknown": e.AddsUnknown, "rechecks": e.Rechecks,
			"updates": e.Updates != "", "moves": e.Moves, "destroys": e.Destroys, "vip-": e.RemovesVIP, "vip+": e.AddsVIP} {
			if n.To != "" {
				flag += "?"
			}
			all[flag] = all[flag] || set
		}
		for _, address := range e.Removes {
			all[fmt.Sprintf("-%d", address.Addr().As4()[3])] = true
		}
		for address, weight := range e.Weights {
			all[fmt.Sprintf("%d=%d", address.Addr().As4()[3], weight)] = true
		}
	}
	return st.Flags(all)
}

const check = `"health_check":{"tcp":{}}`

func TestEditIsCompoundIfSomeOrderInterruptsTheService(t *testing.T) {
	const quorum2, newVIP = `"quorum":{"weight":2}`, `"address":"192.0.2.101"`
	const hysteresis, nat = `"quorum":{"weight":2,"hysteresis":1}`, `"forwarding_method":"nat"`
	type given = []spec.Change
	type plan = []resource
	type test struct {
		given given
		plan  plan
		want  string
	}
	otherPlan := st.Decode[spec.PlanNote](`"edit":{"compound":true}`).Put(spec.OwnershipKey(spec.KindVirtualServer, "web"))
	groupMovesTo := func(name string) resource {
		return planned(RealServerGroup, Change[spec.RealServerGroup]{Key: "web", PlannedKey: name})
	}
	clusterstub.Run(t, map[string]test{
		"within the quorum":                   {given{st.Server(4)}, plan{destroy(1), put(3), put(2, `"weight":5`)}, "-1 2=5 3=1"},
		"more servers and weight":             {nil, plan{put(3), put(2, `"weight":5`)}, ""},
		"a server that starts as up":          {nil, plan{put(3, `"initial_state":"up"`)}, "3=1"},
		"less weight than the quorum":         {given{st.Web(quorum2), st.Server(1, `"weight":5`), st.Server(2, `"weight":5`)}, plan{put(1)}, "1=1"},
		"weight 0 for a spare server":         {nil, plan{put(1, `"weight":0`)}, "1=0"},
		"replacement without a spare":         {nil, plan{destroy(1), put(3)}, "-1 3=1 compound"},
		"replacement without weight":          {nil, plan{destroy(1), put(3, `"weight":0`)}, ""},
		"while another edit is planned":       {given{otherPlan}, plan{destroy(1)}, "-1"},
		"during a stage":                      {given{st.Stage(st.State()), st.Delete(1), st.Delete(2)}, plan{put(3)}, "3=1 compound"},
		"nothing to lose":                     {given{st.Delete(1), st.Delete(2)}, plan{web(check), put(3), group()}, ""},
		"all destroyed":                       {nil, plan{destroy(1), destroy(2)}, ""},
		"all replaced":                        {nil, plan{destroy(1), destroy(2), put(3)}, "-1 -2 3=1 compound"},
		"dead and drained servers stay":       {given{st.Server(90), st.Drain(2)}, plan{destroy(1), put(3)}, "-1 3=1 compound"},
		"backup is promoted":                  {given{st.Server(2, `"backup":true`)}, plan{put(1, `"backup":true`), put(2)}, "1=0 2=1 compound"},
		"hysteresis":                          {given{st.Web(`"quorum":{"weight":2,"hysteresis":1}`), st.Server(3)}, plan{destroy(1), put(4)}, "-1 4=1 compound"},
		"additions below quorum":              {given{st.Web(`"quorum":{"weight":4}`)}, plan{put(1), put(3), put(4)}, ""},
		"unknown address":                     {nil, plan{destroy(1), destroy(2), unknown("web/")}, "-1 -2 compound unknown"},
		"unknown weights":                     {nil, plan{unknown(st.Key(1)), unknown(st.Key(2))}, "compound unknown"},
		"check and a new server":              {nil, plan{web(check), put(3)}, "3=1 updates"},
		"check of one server":                 {nil, plan{put(1, check)}, "1=1 rechecks"},
		"checks of all servers":               {nil, plan{put(1, check), put(2, check)}, "1=1 2=1 compound rechecks"},
		"higher quorum":                       {nil, plan{web(`"quorum":{"weight":2,"hysteresis":1}`), put(3)}, "3=1 compound updates"},
		"lower quorum":                        {given{st.Web(quorum2)}, plan{web(), destroy(1)}, "-1 compound updates"},
		"port":                                {nil, plan{web(`"port":81`), destroy(1)}, "-1 compound updates"},
		"group is one write":                  {given{st.Grouped(), st.Server(90)}, plan{group(3, 90)}, "-1 -2 3=1"},
		"group replaces single servers":       {nil, plan{destroy(1), destroy(2), group(1, 3)}, "-1 -2 1=1 3=1 compound"},
		"group is destroyed":                  {given{st.Grouped()}, plan{groupMovesTo("")}, ""},
		"typo in the service's name":          {given{st.Grouped()}, plan{groupMovesTo("wbe")}, "-1 -2 compound unknown"},
		"unrelated VIP":                       {nil, plan{web(check), instance("new", 101), instance("vi", 100)}, "updates"},
		"VIP is removed":                      {nil, plan{instance("vi", 101)}, "vip-"},
		"service moves with its VIP":          {nil, plan{instance("vi", 101), web(newVIP)}, "compound moves updates vip+ vip-"},
		"VIP follows a staged move":           {given{st.Stage(st.State()), st.Web(newVIP)}, plan{instance("vi", 101), web(newVIP)}, "compound vip+"},
		"service moves to the wrong VIP":      {nil, plan{instance("new", 102), web(newVIP)}, "moves updates"},
		"service moves to an unknown VIP":     {nil, plan{partlyKnownInstance("vi", 100), web(newVIP)}, "compound moves updates vip+"},
		"service moves to an unknown address": {nil, plan{instance("new", 101), web(`"address":""`)}, "compound moves updates vip+"},
		"service and VIP are destroyed":       {nil, plan{instance("vi", 101), planned(VirtualServer, Change[spec.VirtualServer]{Key: "web"})}, "compound destroys vip-"},
		"exactly the quorum remains":          {nil, plan{put(1, `"weight":0`), put(2, `"weight":5`)}, "1=0 2=5"},
		"weight within the hysteresis":        {given{st.Web(hysteresis), st.Weight(1, 5), st.Weight(2, 5)}, plan{put(1, `"weight":2`)}, "1=2"},
		"weight covers the hysteresis":        {given{st.Web(hysteresis), st.Weight(1, 5), st.Weight(2, 5)}, plan{put(1, `"weight":3`)}, ""},
		"hysteresis is removed":               {given{st.Web(hysteresis), st.Server(3)}, plan{web(), destroy(1)}, "-1 compound updates"},
		"port does not fit one server":        {given{st.Server(2, nat), st.Server(3, nat), st.Server(4, nat)}, plan{web(`"port":81`), destroy(1)}, "-1 compound updates"},
		"known update is certain":             {nil, plan{update(VirtualServer, "w", Change[spec.VirtualServer]{Key: "web", PlannedKey: "web", Spec: new(st.Service(check))})}, "updates"},
		"unknown update is tentative":         {nil, plan{unknownWeb()}, "updates?"},
		"unknown update moves to a new VIP":   {nil, plan{unknownWeb(newVIP), instance("new", 101)}, "compound moves? updates? vip+"},
		"unknown update may add the VIP":      {nil, plan{web(newVIP), unknownVIPs("other")}, "compound moves updates vip+?"},
		"unknown update of a group":           {given{st.Grouped()}, plan{update(RealServerGroup, "g", Change[spec.RealServerGroup]{Key: "web", Spec: &spec.RealServerGroup{}, Unknown: true})}, "unknown?"},
		"unknown create of a group":           {nil, plan{planned(RealServerGroup, Change[spec.RealServerGroup]{Key: "web", Spec: &spec.RealServerGroup{}, Unknown: true})}, "-1 -2 unknown"},
		"VIP moves to anycast": {nil, plan{instance("vi", 101),
			planned(AnycastAddress, Change[spec.AnycastAddress]{Key: "a", Spec: &spec.AnycastAddress{Addresses: []netip.Addr{st.VIP(100)}}})}, "compound vip+ vip-"},
	}, func(t *testing.T, c test) {
		for first := range c.plan {
			p := Plan{State: &state.State{}}
			cluster, directors := clusterstub.New(t, st.Snapshot(st.State(c.given...)))
			for _, plan := range slices.Concat(c.plan[first:], c.plan[:first]) {
				if err := plan(t.Context(), &p, cluster); err != nil {
					t.Fatal(err)
				}
			}
			if got := announced(t, directors[0]); got != c.want {
				t.Errorf("starting with resource %d: %q, want %q", first, got, c.want)
			}
		}
	})
}

func TestPlanWithAnIDIntroducesItselfOnce(t *testing.T) {
	p := Plan{State: &state.State{}}
	c, directors := clusterstub.New(t, st.Snapshot(st.State()))
	c.Origin.Run = spec.NamedRunPrefix + "hash"

	err := errors.Join(put(3)(t.Context(), &p, c), put(4)(t.Context(), &p, c))

	notes := clusterstub.Bodies[spec.PlanNoteRequest](t, directors[0])
	if err != nil || len(notes) != 1 || notes[0].Run != c.Origin.Run {
		t.Errorf("%+v, %v; want one note with the plan's ID", notes, err)
	}
}

func TestServersOfARenamedServiceBelongToItsEdit(t *testing.T) {
	p := Plan{State: &state.State{}}
	c, directors := clusterstub.New(t, st.Snapshot(st.State(st.Delete(2))))
	rename := planned(VirtualServer, Change[spec.VirtualServer]{Key: "web", PlannedKey: "shop", Spec: new(st.Service())})
	err := errors.Join(rename(t.Context(), &p, c), destroy(1)(t.Context(), &p, c), unknown("shop/")(t.Context(), &p, c))
	if got, want := announced(t, directors[0]), "-1 compound unknown"; got != want || err != nil {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}

func TestCompoundEditIncludesWhatAFailedNoteHad(t *testing.T) {
	p := Plan{State: &state.State{}}
	c, directors := clusterstub.New(t, st.Snapshot(st.State(st.Server(5))))
	directors[0].RejectWrites(true)
	for _, simple := range []resource{web(check), destroy(1), put(3)} {
		if err := simple(t.Context(), &p, c); !errors.As(err, &OptionalNoteError{}) {
			t.Fatalf("a simple edit returns %v, want an optional error", err)
		}
	}
	directors[0].RejectWrites(false)
	err := destroy(2)(t.Context(), &p, c)
	if got, want := announced(t, directors[0]), "-1 -2 3=1 compound updates"; got != want || err != nil {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
	directors[0].RejectWrites(true)
	if err := put(4)(t.Context(), &p, c); err == nil || errors.As(err, &OptionalNoteError{}) {
		t.Errorf("a compound edit returns %v, want the plan to fail", err)
	}
}

func TestLargeEditIsSplit(t *testing.T) {
	large := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
	for n := range byte(200) {
		large.Servers[st.Address(n+3).String()] = spec.DefaultRealServer()
	}
	c, directors := clusterstub.New(t, st.Snapshot(st.State()))
	err := planned(RealServerGroup, Change[spec.RealServerGroup]{Key: "web", Spec: &large})(t.Context(), &Plan{State: &state.State{}}, c)
	if got := len(strings.Fields(announced(t, directors[0]))); got != 202 || err != nil {
		t.Errorf("%d servers announced, want 202: %v", got, err)
	}
}

// planAll plans resources in order on one director, and returns that director.
func planAll(t *testing.T, s *spec.Snapshot, resources ...resource) *clusterstub.Director {
	t.Helper()
	p := Plan{State: &state.State{}}
	c, directors := clusterstub.New(t, s)
	for _, plan := range resources {
		if err := plan(t.Context(), &p, c); err != nil {
			t.Fatal(err)
		}
	}
	return directors[0]
}

func TestUnchangedEditIsNotAnnouncedAgain(t *testing.T) {
	if notes := planAll(t, st.Snapshot(st.State()), web(check), instance("new", 101)).Writes(); len(notes) != 1 {
		t.Errorf("%s, want one note", notes)
	}
}

func TestDiscoveryRuleReplacesItsServersUnlessOnlyItsTimingChanges(t *testing.T) {
	const rule, replaces = `"file":"/a.json","networks":["10.0.0.0/8"]`, "-1 -2 unknown"
	for change, want := range map[string]string{
		`"interval":"1m"`:            "",
		`"file":"/b.json"`:           replaces,
		`"weight":5`:                 replaces,
		`"networks":["10.0.0.0/24"]`: replaces,
	} {
		s := st.Snapshot(st.State(st.Grouped()))
		present := s.VirtualServers["web"]
		present.Discovery = new(st.Decode[spec.Discovery](rule))
		s.VirtualServers["web"] = present

		after := spec.RealServerGroup{Discovery: new(st.Decode[spec.Discovery](rule, change))}
		if got := announced(t, planAll(t, s, update(RealServerGroup, "g", Change[spec.RealServerGroup]{Key: "web", Spec: &after}))); got != want {
			t.Errorf("%s: %q, want %q", change, got, want)
		}
	}
}
