package edit

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestSeedDeterminesTheSequences(t *testing.T) {
	first := Generate(1, Topologies, 10)
	if diff := cmp.Diff(first, Generate(1, Topologies, 10)); diff != "" {
		t.Errorf("the same seed gave other sequences:\n%s", diff)
	}
	if cmp.Equal(first, Generate(2, Topologies, 10)) {
		t.Error("another seed gave the same sequences")
	}
}

func TestLongRunIsVariedAndReplayable(t *testing.T) {
	layouts, happened, classes := map[Layout]bool{}, map[Event]bool{}, map[Class]bool{}
	var steps, pairs int
	for _, s := range Generate(1, Topologies, 500) {
		if parsed, err := Parse(s.String()); err != nil || !cmp.Equal(parsed, s) {
			t.Errorf("Parse(%q) = %q, %v", s, parsed, err)
		}
		c := s.Layout.Initial()
		for _, step := range s.Steps {
			transition, ok := step.From(c)
			if !ok {
				t.Fatalf("%s does not apply in %s", step, s)
			}
			if _, diags := hclsyntax.ParseConfig([]byte(transition.Edited.HCL()), step.String(), hcl.InitialPos); diags.HasErrors() {
				t.Error(diags)
			}
			layouts[s.Layout], happened[step.Event], classes[transition.Class] = true, true, true
			c, steps, pairs = transition.Final, steps+1, pairs+len(step.Edits)-1
		}
	}
	if steps != 500 || pairs < 50 || len(layouts) != 4*len(Topologies) || len(happened) != len(events)+1 || len(classes) != 4 {
		t.Errorf("%d steps, %d pairs, layouts %v, events %v, classes %v", steps, pairs, layouts, happened, classes)
	}
}

func TestOverlapsHaveEveryFaultAndAreReplayable(t *testing.T) {
	var text strings.Builder
	for seed := range uint64(240) {
		s := Draw(seed, []Scenario{Overlaps}, SimulatedTopologies)
		if parsed, err := Parse(s.String()); err != nil || !cmp.Equal(parsed, s) {
			t.Errorf("Parse(%q) = %q, %v", s, parsed, err)
		}
		text.WriteString(s.String())
	}
	for _, f := range faultTypes {
		if !strings.Contains(text.String(), "+"+string(f.kind)+":") {
			t.Errorf("no sequence has the fault %s", f.kind)
		}
	}
	for _, f := range focuses {
		for _, name := range f.modes {
			if _, ok := find(name); !ok {
				t.Errorf("the mode %s is not in the catalog", name)
			}
		}
	}
}

func TestSourcesAreVariedAndReplayable(t *testing.T) {
	type variant struct {
		kind    SourceKind
		changes bool
	}
	seen := map[variant]bool{}

	for seed := range uint64(20) {
		s := Draw(seed, []Scenario{Sources}, Topologies)
		if parsed, err := ParseReplay(s.String()); err != nil || !cmp.Equal(parsed, s) {
			t.Errorf("ParseReplay(%q) = %q, %v", s, parsed, err)
		}

		first, _ := s.Steps[0].From(s.Layout.Initial())
		for _, source := range s.Steps[0].Sources {
			seen[variant{source.Kind, first.changes(source.Path)}] = true
		}
	}
	if len(seen) != 4 {
		t.Errorf("drew only %v", seen)
	}
}

func TestStepAppliesOnlyWhereItsClassHolds(t *testing.T) {
	for text, want := range map[string]bool{
		"pair/group/1: new-port new-servers":                                      true,
		"pair/group/1: real_server.weight=5 real_server.weight=2":                 false, // one overwrites the other
		"pair/group/1: remove-server virtual_server.quorum.weight=2":              false, // wrong only in combination
		"pair/group/1: real_server.health_check.tcp.port=8080 dead-servers":       false, // undoes a preparation
		"pair/group/1: real_server.health_check.http.basic_auth.username=monitor": false, // a group takes no secrets
		"pair/group/1: real_server.weight=5 @down:1":                              true,
		"single/group/1: real_server.weight=5 @down:1":                            false,
	} {
		s, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if _, got := s.Steps[0].From(s.Layout.Initial()); got != want {
			t.Errorf("%s applies: %t, want %t", text, got, want)
		}
	}
}

func TestParseRejectsBadSequences(t *testing.T) {
	for text, want := range map[string]string{
		"pair: new-port":                 "not a layout",
		"pair/group/1: new-prot":         `unknown edit or event "new-prot"`,
		"pair/group/1: new-port @down:3": "from 1 to 2",
		"pair/group/1: +crash:3,0s,1s":   "from 1 to 2",
		"pair/group/1: +crush:1,0s,1s":   "unknown fault",
		"pair/group/1: +crash":           "such as +crash:1",
		"pair/group/1: @saved":           "0 edits",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q): %v, want %q", text, err, want)
		}
	}
}

func TestReplayRejectsStepsThatWouldBeSkipped(t *testing.T) {
	for text, want := range map[string]string{
		"single/group/1: new-port; new-vip @down:1":   "step 2 (new-vip @down:1) cannot run: its edits or its event",
		"pair/group/1: new-port; +proxy-dies:1,0s,1s": "+proxy-dies:1,0s,1s with this configuration",
		"pair/group/1: +crash:1,0s,9s +crash:1,5s,9s": "+crash:1,5s,9s together with the faults before it",
	} {
		if _, err := ParseReplay(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParseReplay(%q): %v, want %q", text, err, want)
		}
	}
}

func TestDrawsRepeatFaultsAndCrashBesideHiddenOnes(t *testing.T) {
	var repeats, crashes bool
	for seed := range uint64(20) {
		for _, step := range Draw(seed, []Scenario{Moves}, SimulatedTopologies).Steps {
			for _, a := range step.Faults {
				for _, b := range step.Faults {
					repeats = repeats || a.Kind == b.Kind && a.Follows(b)
					crashes = crashes || a.Kind == VIPBlocked && b.Kind == Crash && a.Target != b.Target
				}
			}
		}
	}

	if !repeats || !crashes {
		t.Errorf("a fault repeats: %t; the partner of a director with a hidden fault crashes: %t", repeats, crashes)
	}
}
