package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// quickTest is the longest duration of a test in the first batch.
const quickTest = 100 * time.Millisecond

var reachedLine = regexp.MustCompile(reachedPrefix + ` (\d+)\n`)

// surveyedTest is a top-level test as it ran without a mutation.
type surveyedTest struct {
	name string
	took time.Duration
	// reaches has the indexes of the mutants whose condition the test evaluates.
	reaches map[int]bool
}

// survey runs each test of the shared binary separately.
func (r runner) survey(ctx context.Context) (tests []surveyedTest, _ error) {
	names, err := r.command(ctx, "shared", "", "-test.list=^(Test|Fuzz|Example)").Output()
	if err != nil {
		return nil, fmt.Errorf("list the tests: %w", err)
	}
	for name := range strings.FieldsSeq(string(names)) {
		began := time.Now()
		output, err := r.command(ctx, "shared", surveying, "-test.timeout=10m", "-test.run=^"+name+"$").CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("%s must pass without a mutation: %w\n%s", name, err, reachedLine.ReplaceAll(output, nil))
		}
		test := surveyedTest{name, time.Since(began), map[int]bool{}}
		for _, match := range reachedLine.FindAllSubmatch(output, -1) {
			index, err := strconv.Atoi(string(match[1]))
			if err != nil {
				return nil, err
			}
			test.reaches[index] = true
		}
		tests = append(tests, test)
	}
	return tests, nil
}

// batch is a set of tests that run in one process.
type batch struct {
	names []string
	took  time.Duration
}

// batches returns the tests that can kill a mutant: the quick ones, which usually do, and then the others.
func batches(tests []surveyedTest, index int, m mutant) []batch {
	var quick, slow batch
	for _, test := range tests {
		if m.isCondition() && !test.reaches[index] {
			continue
		}
		b := &quick
		if test.took > quickTest {
			b = &slow
		}
		b.names, b.took = append(b.names, test.name), b.took+test.took
	}
	return []batch{quick, slow}
}
