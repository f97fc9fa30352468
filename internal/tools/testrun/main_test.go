package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	samplePackage = "github.com/lvs-director/terraform-provider-lvs/internal/tools/testrun/testdata/sample"
	shortTests    = "TestFault TestLongCases/ab"
	longTests     = "TestLong TestLongCases/a TestLongCases/#00 TestLongCases/[x_(y|z/1"
)

// sample runs testdata/sample with the real gotestsum and go.
type sample struct {
	t              *testing.T
	dir, gotestsum string
}

func newSample(t *testing.T, fault string) sample {
	gotestsum, err := exec.LookPath("../../../bin/tools/gotestsum")
	if err != nil {
		testmark.Unavailable(t, "`make gotestsum`")
	}
	s := sample{t, t.TempDir(), gotestsum}
	t.Setenv("LVS_ALL_CASES", "")
	t.Setenv("SAMPLE_DIR", s.dir)
	t.Setenv("SAMPLE_FAULT", fault)
	return s
}

func (s sample) command(wantSuccess bool, wantOutput string, args ...string) {
	s.t.Helper()
	var output strings.Builder
	err := run(append([]string{args[0], "-dir", s.dir}, args[1:]...), &output)
	if err != nil {
		output.WriteString(err.Error())
	}
	if (err == nil) != wantSuccess || !strings.Contains(output.String(), wantOutput) {
		s.t.Errorf("%q: error %v, want success=%t and %q in:\n%s", args, err, wantSuccess, wantOutput, &output)
	}
}

func (s sample) run(wantSuccess bool, wantOutput string, args ...string) {
	s.t.Helper()
	args = append([]string{"run", "-gotestsum", s.gotestsum, "-packages", samplePackage}, args...)
	if !slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-timeout") }) {
		args = append(args, "-timeout=40m")
	}
	s.command(wantSuccess, wantOutput, append(args, "-vet=off", "-count=1")...)
}

// listing returns the flag that lists these tests as flaky.
func (s sample) listing(tests ...string) string {
	s.t.Helper()
	file, text := filepath.Join(s.dir, "flaky"), []byte("# comment\r\n")
	for _, test := range tests {
		text = fmt.Appendf(text, "testdata/sample %s a known cause\r\n", test)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		s.t.Fatal(err)
	}
	return "-flaky=" + file
}

func (s sample) wantTrace(want string) {
	s.t.Helper()
	trace, err := os.ReadFile(filepath.Join(s.dir, "trace"))
	if got := strings.Join(strings.Fields(string(trace)), " "); err != nil || got != want {
		s.t.Errorf("ran %q (%v), want %q", got, err, want)
	}
}

func TestLongSuiteRunsExactlyWhatTheShortOneOmitted(t *testing.T) {
	s := newSample(t, "")
	s.run(false, "run `make test` first", "-name=long", "-omitted-by=short", "--")
	s.run(true, "", "-name=short", "--", "-short")
	s.command(true, "3 passed, 0 flaky, 0 failed, 0 unavailable, 4 left to `make test-long`", "summary", "short")
	s.command(false, "TestLong never ran", "summary", "-complete", "short")
	s.command(false, "long did not run", "summary", "short", "long")
	s.run(true, "", "-name=long", "-omitted-by=short", "--")
	s.command(true, "7 tests and subtests: 7 passed", "summary", "-complete", "short", "long")
	s.wantTrace(shortTests + " " + longTests)
}

func TestOnlyListedOrStalledOrdinaryFailuresAreRerun(t *testing.T) {
	for name, test := range map[string]struct {
		fault, listed string
		success       bool
		output, trace string
	}{
		"flaky":              {"once", "TestFault", true, "FLAKY in lab: " + samplePackage + " TestFault: a known cause", shortTests + " TestFault:alone"},
		"broken":             {"always", "TestFault", false, "FAILED in lab", shortTests + " TestFault:alone"},
		"not listed":         {"once", "TestLong", false, "FAILED in lab", shortTests},
		"stalled":            {"stall once", "TestLong", true, "FLAKY in lab: " + samplePackage + " TestFault (during a stall of 3s)", shortTests + " TestFault:alone"},
		"stalled and broken": {"stall always", "TestLong", false, "FAILED in lab", shortTests + " TestFault:alone"},
		"crash":              {"panic", "TestFault", false, "crash", "TestFault"},
		"data race":          {"race", "TestFault", false, "TestFault: data race", shortTests},
		"unmarked skip":      {"skip", "TestFault", false, "TestFault: skipped without testmark", shortTests},
		"unavailable":        {"unavailable", "TestFault", true, "requires Terraform 9\n  " + samplePackage + " TestFault", shortTests},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSample(t, test.fault)
			s.run(test.success, test.output, "-name=lab", s.listing(test.listed), "--", "-short")
			s.command(test.success, test.output, "summary", "lab")
			s.wantTrace(test.trace)
		})
	}
}

func TestRerunOmitsParallelSubtestsThatPassed(t *testing.T) {
	const both = "TestFault TestFault/serial TestFault/good TestLongCases/ab TestFault:alone TestFault/serial:alone"
	for fault, test := range map[string]struct {
		success       bool
		output, trace string
	}{
		"once":   {true, "FLAKY in lab: " + samplePackage + " TestFault/bad", both},
		"always": {false, "FAILED in lab: " + samplePackage + " TestFault/bad", both},
		"parent": {false, "FAILED in lab: " + samplePackage + " TestFault\n", both + " TestFault/good:alone"},
	} {
		t.Run(fault, func(t *testing.T) {
			s := newSample(t, "parallel "+fault)
			s.run(test.success, test.output, "-name=lab", s.listing("TestFault", "TestFault/bad"), "--", "-short")
			s.wantTrace(test.trace)
		})
	}
}

func TestEntryExcusesNoOtherSubtest(t *testing.T) {
	for failing, reruns := range map[string]int{"b": 0, "ab": 0, "a b": 1} {
		t.Run(failing, func(t *testing.T) {
			s := newSample(t, "serial "+failing)
			s.run(false, "FAILED in lab: "+samplePackage+" TestFault/b", "-name=lab", s.listing("TestFault", "TestFault/a"), "--", "-short")
			s.wantTrace(shortTests + strings.Repeat(" TestFault:alone", reruns))
		})
	}
}

func TestEntryNeedsACause(t *testing.T) {
	s := newSample(t, "")
	s.run(false, "flaky:2: write a package, a test, and the cause", s.listing("TestFault\n"), "--")
}

func TestUnavailableTestFailsUnlessALaterSuiteRunsIt(t *testing.T) {
	s := newSample(t, "unavailable")
	s.run(true, "", "-name=first", "--")
	s.command(false, "TestFault never ran", "summary", "-available", "first")
	s.command(false, "TestFault never ran", "summary", "-complete", "-without=Git", "first")
	s.command(true, "1 unavailable", "summary", "-complete", "-without=Terraform", "first")

	s.run(true, "", "-name=later", "-omitted-by=first", "--")
	s.command(true, "0 unavailable", "summary", "-available", "first", "later")
}

func TestDefaultTimeoutOmitsLongTests(t *testing.T) {
	s := newSample(t, "")
	s.run(true, "", "-name=plain", "--", "-timeout=10m")
	s.wantTrace(shortTests)
}

func TestRerunInALongSuiteKeepsItsSelection(t *testing.T) {
	s := newSample(t, "long")
	s.run(true, "", "-name=short", "--", "-short")
	s.run(true, "FLAKY in long", "-name=long", "-omitted-by=short", s.listing("TestLongCases/a"), "--")
	s.wantTrace(shortTests + " " + longTests + " TestLongCases/a:alone TestLongCases/#00:alone TestLongCases/[x_(y|z/1:alone")
}

func TestSuiteThatCannotStartFailsAndLeavesNoOldReport(t *testing.T) {
	s := newSample(t, "")
	s.run(true, "", "-name=unit", "--")
	s.run(false, "", "-name=unit", "--", "-timeout=never")
	s.command(false, "", "summary", "unit")
}

func TestOnlyTheFullRunRequiresRepeats(t *testing.T) {
	s := newSample(t, "full")
	s.run(true, "", "-name=ci", "--")
	s.command(true, "1 to `make test-all`", "summary", "-complete", "ci")
	s.command(false, "TestFault never ran", "summary", "-full", "ci")
	t.Setenv("SAMPLE_DIR", t.TempDir())
	if err := os.WriteFile(filepath.Join(os.Getenv("SAMPLE_DIR"), "lock"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LVS_ALL_CASES", "1")
	s.run(true, "", "-name=all", "--")
	s.command(true, "0 to `make test-all`", "summary", "-full", "ci", "all")
}

func TestSummaryShowsTheFirstFailureOfAFlakyTest(t *testing.T) {
	s := newSample(t, "once")
	s.run(true, "", "-name=lab", s.listing("TestFault"), "--")
	s.command(true, ": broken\n", "summary", "lab")
}

func TestSummaryEndsWithTheFirstDataRace(t *testing.T) {
	s := newSample(t, "race")
	s.run(false, "", "-name=race", "--")
	s.command(false, "TestFault\n  | Write at 0x1\n  | Previous read at 0x1\n7 tests", "summary", "race")
}

func TestSummaryEndsWithTheErrorsOfOtherFailuresAfterADataRace(t *testing.T) {
	s := newSample(t, "among logs")
	s.run(false, "", "-name=lab", "--")
	t.Setenv("SAMPLE_FAULT", "race")
	if err := os.Remove(filepath.Join(s.dir, "trace")); err != nil {
		t.Fatal(err)
	}
	s.run(false, "", "-name=race", "--")

	s.command(false, "Previous read at 0x1\nFAILED in lab: "+samplePackage+" TestFault\n  |     sample_test.go:", "summary", "lab", "race")
	s.command(false, ": broken\n  |         badly\n7 tests", "summary", "lab", "race")
}

func TestSummaryShowsAPanicInsteadOfTheTestsThatItInterrupted(t *testing.T) {
	s := newSample(t, "background panic")
	s.run(false, "unit: 1 failed", "-name=unit", "--")
	s.command(false, "which interrupted 21 tests and subtests:\n  | panic: broken\n", "summary", "unit")
	s.command(false, "sample.crash(", "summary", "unit")
	s.command(false, "0 passed, 0 flaky, 1 failed", "summary", "unit")
}

func TestExitWithoutAPanicFailsTheRunningTests(t *testing.T) {
	s := newSample(t, "exit")
	s.run(false, "FAILED in unit: "+samplePackage+" TestFault\n", "-name=unit", "--")
	s.command(false, "0 passed, 0 flaky, 2 failed", "summary", "unit")
}
