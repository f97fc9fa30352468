package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// event is a line of `go test -json` output.
type event struct {
	Action, Package, Test, Output, OutputType, Key, Value string

	Time time.Time
}

// unknownCause is the reason for a test binary that failed without a failed test or a panic.
const unknownCause = "build error, crash, timeout or failure outside a test"

// dataRace is the reason for every test that was running when the race detector reported.
const dataRace = "data race"

// readEvents returns the result of each test in a file of events, and one for each test binary that failed as a whole.
func readEvents(file string, hostStalls []stall) (report, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return report{}, err
	}
	var results []result
	index := map[testID]int{}
	events := map[testID][]event{}
	var racing []testID
	completed := map[string]bool{} // packages that ran all their tests before they failed
	packageOutput := map[string][]string{}
	lastAction := map[testID]string{}
	stalls := slices.Clone(hostStalls)
	for line := range bytes.Lines(data) {
		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			return report{}, fmt.Errorf("read %s: %w", file, err)
		}
		if length, found := testmark.ParseStall(e.Output); found {
			stalls = append(stalls, stall{end: e.Time, length: length, pkg: e.Package})
			continue
		}

		id := testID{e.Package, e.Test}
		events[id] = append(events[id], e)
		packageOutput[e.Package] = append(packageOutput[e.Package], e.Output)
		if e.Action != "output" && e.Action != "attr" {
			lastAction[id] = e.Action
		}
		if strings.Contains(e.Output, raceHeading) {
			racing = append(racing, id)
		}
		switch {
		case e.Test != "":
			if _, ok := index[id]; !ok {
				index[id] = len(results)
				results = append(results, result{ID: id, Status: failed}) // until it reports otherwise
			}
			results[index[id]].record(e)
		case e.Output == "FAIL\n":
			completed[e.Package] = true
		case e.Action == "fail" && !completed[e.Package]:
			// The output of a panic belongs to whichever test printed last, so search that of the whole package.
			crash := crashExcerpt(strings.Join(packageOutput[e.Package], ""))
			markInterrupted(results, e.Package, lastAction, crash != "")
			binary := result{ID: id, Status: failed, Reason: unknownCause}
			if crash != "" {
				binary.Reason, binary.Crash = "crash or timeout", crash
			}
			results = append(results, binary)
		case e.Action == "fail":
			failedTest := func(r result) bool { return r.ID.Package == e.Package && r.Status == failed }
			if !slices.ContainsFunc(results, failedTest) {
				results = append(results, result{ID: id, Status: failed, Reason: unknownCause})
			}
		}
	}
	for i, test := range results {
		if test.Status == failed && test.Crash == "" {
			results[i].FirstFailure = failureExcerpt(events[test.ID])
			results[i].Stall = longestStall(stalls, events[test.ID])
		}
	}
	r := report{Results: results}
	if len(racing) > 0 {
		r.FirstRace = fmt.Sprintf("%s\n%s", racing[0], raceExcerpt(outputOf(events[racing[0]])))
	}
	return r, nil
}

func outputOf(events []event) string {
	var output strings.Builder
	for _, e := range events {
		output.WriteString(e.Output)
	}
	return output.String()
}

// markInterrupted excuses the tests that had no result when their binary ended. If no panic explains the end, those that were
// running remain failures, because they are the only clue.
func markInterrupted(results []result, pkg string, lastAction map[testID]string, explained bool) {
	for i, test := range results {
		action := lastAction[test.ID]
		waiting, running := action == "pause", action == "run" || action == "cont"
		unfinished := test.ID.Package == pkg && test.Status == failed && test.Reason == ""
		if unfinished && (waiting || running && explained) {
			results[i].Status = interrupted
		}
	}
}

func (r *result) record(e event) {
	switch {
	case e.Action == "pause":
		r.Parallel = true
	case e.Action == "pass":
		r.Status = passed
	case e.Action == "fail":
		r.Status = failed
	case e.Action == "skip" && r.Status == failed:
		r.Reason = "skipped without testmark"
	case e.Key == testmark.LongKey:
		r.Status = omitted
	case e.Key == testmark.FullKey:
		r.Status = repeat
	case e.Key == testmark.UnavailableKey:
		r.Status, r.Reason = unavailable, "requires "+e.Value
	case strings.Contains(e.Output, raceHeading), strings.Contains(e.Output, "race detected during"):
		r.Reason = dataRace
	}
}
