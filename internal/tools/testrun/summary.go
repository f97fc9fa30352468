package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// requirements are the kinds of skipped tests that fail a summary.
type requirements struct {
	statuses []status
	// without is something that the host is known to lack, or "".
	without string
}

func (r requirements) include(test result) bool {
	excused := r.without != "" && strings.Contains(test.Reason, r.without)
	return slices.Contains(r.statuses, test.Status) && !excused
}

// summarize prints the counts of the suites. It returns an error if a suite failed or did not run, and for each test
// that one suite skipped with a required status and no other ran.
func summarize(w io.Writer, dir string, suites []string, required requirements) error {
	var errs []error
	var all report
	var races, exceptions strings.Builder
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nsuite\tpassed\tflaky\tfailed\tunavailable\tomitted as long\tas repeats\ttime")
	for _, name := range suites {
		r, err := loadReport(reportFile(dir, name))
		if err != nil {
			errs = append(errs, fmt.Errorf("%s did not run: %w", name, err))
			continue
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%s\n", name, len(r.with(passed)), len(r.with(flaky)),
			len(r.with(failed)), len(r.with(unavailable)), len(r.with(omitted)), len(r.with(repeat)), r.Elapsed.Round(time.Second))
		printRaces(&races, name, r)
		printExceptions(&exceptions, name, r)
		all.FirstRace = cmp.Or(all.FirstRace, r.FirstRace)
		all.Results = append(all.Results, r.Results...)
	}
	errs = append(errs, table.Flush())

	if all.FirstRace != "" {
		fmt.Fprintf(&races, "First data race, in %s", all.FirstRace)
	}
	printCrashes(&exceptions, all)
	total := distinct(all)
	printUnavailable(w, total)
	// A race's report is long, and would push the other failures out of the end of a log.
	fmt.Fprint(w, races.String(), exceptions.String())
	fmt.Fprintf(w, "%d tests and subtests: %d passed, %d flaky, %d failed, %d unavailable, %d left to `make test-long`, %d to `make test-all`\n",
		len(total.Results), len(total.with(passed)), len(total.with(flaky)), len(total.with(failed)),
		len(total.with(unavailable)), len(total.with(omitted)), len(total.with(repeat)))
	if n := len(total.with(failed)); n > 0 {
		errs = append(errs, fmt.Errorf("%d failed", n))
	}
	for _, test := range total.Results {
		if required.include(test) {
			errs = append(errs, fmt.Errorf("%s never ran", test.ID))
		}
	}
	return errors.Join(errs...)
}

// distinct keeps one result for a test that is part of several suites: the worst, among those in which it ran.
func distinct(all report) (total report) {
	rank := func(r result) int {
		return slices.Index([]status{omitted, repeat, interrupted, unavailable, passed, flaky, failed}, r.Status)
	}
	index := map[testID]int{}
	for _, test := range all.Results {
		if i, ok := index[test.ID]; !ok {
			index[test.ID] = len(total.Results)
			total.Results = append(total.Results, test)
		} else if rank(test) > rank(total.Results[i]) {
			total.Results[i] = test
		}
	}
	return total
}

// printUnavailable lists the tests that could not run, by what they require.
func printUnavailable(w io.Writer, r report) {
	byReason := map[string][]testID{}
	for _, test := range r.Results {
		if test.Status == unavailable {
			byReason[test.Reason] = append(byReason[test.Reason], test.ID)
		}
	}

	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(w, "Not run, %s\n", reason)
		for _, id := range byReason[reason] {
			fmt.Fprintf(w, "  %s\n", id)
		}
	}
}

// printCrashes shows the panic of each test binary that crashed, and counts the tests that it left without a result.
func printCrashes(w io.Writer, r report) {
	for _, binary := range r.Results {
		if binary.Crash == "" {
			continue
		}
		cutShort := slices.DeleteFunc(r.with(interrupted), func(id testID) bool { return id.Package != binary.ID.Package })
		fmt.Fprintf(w, "Crash in %s, which interrupted %d tests and subtests:\n%s", binary.ID, len(cutShort), binary.Crash)
	}
}

// maxExcerpts is how many failed tests of a suite are listed with their output.
const maxExcerpts = 3

// printRaces names the tests that were running during a data race.
func printRaces(w io.Writer, suite string, r report) {
	for _, test := range r.Results {
		if test.Reason == dataRace {
			printResult(w, suite, test)
		}
	}
}

// printExceptions names the other tests that need attention. Each flaky one is listed with its first failure.
func printExceptions(w io.Writer, suite string, r report) {
	excerpts := 0
	for _, test := range r.Results {
		if test.Reason == dataRace {
			continue
		}

		if test.Status == failed || test.Status == flaky {
			printResult(w, suite, test)
		}
		switch {
		case test.Status == flaky:
			fmt.Fprint(w, test.FirstFailure)
		case test.FirstFailure != "" && excerpts < maxExcerpts:
			excerpts++
			fmt.Fprint(w, test.FirstFailure)
		}
	}
}

func printResult(w io.Writer, suite string, test result) {
	line := fmt.Sprintf("%s in %s: %s: %s", strings.ToUpper(string(test.Status)), suite, test.ID, test.Reason)
	line = strings.TrimSuffix(line, ": ")
	if test.Stall > 0 {
		line += fmt.Sprintf(" (during a stall of %s)", test.Stall.Round(100*time.Millisecond))
	}
	fmt.Fprintln(w, line)
}
