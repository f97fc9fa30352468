package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// testID identifies a test or subtest. With an empty Test it identifies the package's test binary.
type testID struct{ Package, Test string }

func (id testID) String() string { return strings.TrimSpace(id.Package + " " + id.Test) }

// root returns the top-level test.
func (id testID) root() testID {
	id.Test, _, _ = strings.Cut(id.Test, "/")
	return id
}

// parent returns the test that ran a subtest, or the package's test binary.
func (id testID) parent() testID {
	id.Test = id.Test[:max(0, strings.LastIndex(id.Test, "/"))]
	return id
}

func (id testID) isAncestorOf(other testID) bool {
	return id.Package == other.Package && strings.HasPrefix(other.Test, id.Test+"/")
}

type status string

const (
	passed      status = "passed"
	failed      status = "failed"
	flaky       status = "flaky"       // failed, then passed in isolation
	omitted     status = "omitted"     // by testmark.Long
	repeat      status = "repeat"      // by testmark.Full
	unavailable status = "unavailable" // by testmark.Unavailable
	interrupted status = "interrupted" // its test binary crashed, which is the failure
)

type result struct {
	ID     testID
	Status status
	// Reason explains an unavailable or flaky test, or a failure that a rerun must not excuse.
	Reason string `json:",omitempty"`
	// FirstFailure is an excerpt of the output of the first attempt that failed.
	FirstFailure string `json:",omitempty"`
	// Stall is the longest time for which the host or the test's lab stood still during that attempt.
	Stall time.Duration `json:",omitempty"`
	// Crash is the start of the panic or fatal error that ended a test binary.
	Crash string `json:",omitempty"`
	// Parallel is set for a test that called t.Parallel.
	Parallel bool `json:",omitempty"`
}

// report is the outcome of a suite.
type report struct {
	Elapsed time.Duration
	Results []result
	// FirstRace is the first report of the race detector.
	FirstRace string `json:",omitempty"`
}

func (r report) with(s status) (ids []testID) {
	for _, test := range r.Results {
		if test.Status == s {
			ids = append(ids, test.ID)
		}
	}
	return ids
}

func reportFile(dir, suite string) string { return filepath.Join(dir, suite+".report") }

func (r report) save(file string) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(file, data, 0o644)
}

func loadReport(file string) (r report, err error) {
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	return r, err
}
