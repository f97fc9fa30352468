package sim

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/shrink"
)

// TestCampaign is make sim. Without flags it runs seed 1.
func TestCampaign(t *testing.T) {
	if !isSet("seed") && *seeds == 0 && *duration == 0 {
		*firstSeed = 1
	}
	sequences, err := selectSequences()
	if err != nil {
		t.Fatal(err)
	}
	c := campaign{t: t, start: cpuTime(), known: map[string]int{}}
	defer c.summarize()
	for ; c.seeds < max(1, *seeds) || cpuTime()-c.start < *duration; c.seeds++ {
		if t.Failed() && !*keepGoing {
			return
		}
		seed := *firstSeed + uint64(c.seeds)
		for _, s := range sequences(seed) {
			c.run(seed, s)
		}
	}
}

func isSet(name string) (set bool) {
	flag.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

func selectSequences() (func(seed uint64) []edit.Sequence, error) {
	if *replay != "" {
		s, err := edit.ParseReplay(*replay)
		return func(uint64) []edit.Sequence { return []edit.Sequence{s} }, err
	}
	where, errTopologies := edit.ParseList("topology", *topologies, edit.SimulatedTopologies)
	what, errScenarios := edit.ParseList("scenario", *scenarios, edit.Scenarios)
	pattern, err := regexp.Compile(*only)
	if err = errors.Join(err, errTopologies, errScenarios); err != nil || *only == "" {
		return func(seed uint64) []edit.Sequence { return []edit.Sequence{edit.Draw(seed, what, where)} }, err
	}
	matching := edit.Matching(pattern, slices.Compact(where))
	if matching == nil {
		err = fmt.Errorf("no edit matches %q in these topologies; -h lists the edits", *only)
	}
	return func(uint64) []edit.Sequence { return matching }, err
}

// campaign adds up the reports of its sequences.
type campaign struct {
	t                                                 *testing.T
	start                                             time.Duration
	seeds, edits, correct, faults, requests, failures int
	known                                             map[string]int // by missing mechanism
}

func (c *campaign) run(seed uint64, s edit.Sequence) {
	report, log := simulate(c.t, seed, model.Job{Sequence: s})
	c.requests, c.correct = c.requests+report.Requests, c.correct+report.Correct
	for _, step := range report.Ran {
		c.edits, c.faults = c.edits+min(1, len(step.Edits)), c.faults+len(step.Faults)
	}
	for _, v := range report.Known {
		c.known[v.Missing]++
	}
	switch {
	case len(report.Violations) > 0:
		c.fail(seed, s, report.Violations[0], log)
	case len(report.Ran) == 0:
		c.t.Errorf("no step of %q applies to its configuration", s)
	case *replay != "":
		c.save(seed, log)
	}
}

// fail prints the shortest sequence that it finds to violate the same rule.
func (c *campaign) fail(seed uint64, s edit.Sequence, v model.Violation, log string) {
	c.t.Fail()
	c.failures++
	found, deadline := cpuTime()-c.start, time.Now().Add(*shrinkFor)
	s.Steps = s.Steps[:v.Step+1]
	s = shrink.Sequence(s, func(shorter edit.Sequence) (failed, stop bool) {
		if time.Now().After(deadline) {
			return false, true
		}
		report, shorterLog := simulate(c.t, seed, model.Job{Sequence: shorter})
		i := slices.IndexFunc(report.Violations, func(other model.Violation) bool { return other.Rule == v.Rule })
		if i >= 0 {
			v, log = report.Violations[i], shorterLog
		}
		return i >= 0, false
	})
	fmt.Printf("seed %d violates %q after %.0fs of CPU time: %s\n  make sim SIM=\"-seed %[1]d -replay '%[5]s'\"\n", seed, v.Rule, found.Seconds(), v.Detail, s)
	c.save(seed, log)
}

func (c *campaign) save(seed uint64, log string) {
	if *logs == "" {
		return
	}
	file := filepath.Join(*logs, fmt.Sprintf("%d.log", seed))
	if err := cmp.Or(os.MkdirAll(*logs, 0o755), os.WriteFile(file, []byte(log), 0o600)); err != nil {
		c.t.Error(err)
	}
	fmt.Println("  log:", file)
}

func (c *campaign) summarize() {
	for _, missing := range slices.Sorted(maps.Keys(c.known)) {
		fmt.Printf("%d known violations for lack of %s\n", c.known[missing], missing)
	}
	fmt.Printf("%d seeds from %d: %d edits (%d correct and undisturbed), %d faults, %d requests, %d failed sequences in %.0fs of CPU time\n",
		c.seeds, *firstSeed, c.edits, c.correct, c.faults, c.requests, c.failures, (cpuTime() - c.start).Seconds())
}
