package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// suite is a set of packages that are tested with the same flags.
type suite struct {
	name, dir, gotestsum string
	packages, flags      []string
	flaky                flakyList
	omittedBy            string
	alone                bool
	output               io.Writer
}

func (s suite) run() error {
	file := reportFile(s.dir, s.name)
	if err := errors.Join(os.MkdirAll(s.dir, 0o755), os.RemoveAll(file)); err != nil {
		return err
	}
	packages, tests, err := s.selection()
	if err != nil {
		return err
	}
	r, err := s.goTest(packages, tests)
	if err != nil {
		return err
	}
	for i, root := range s.flaky.toRerun(r) {
		again, err := s.rerun(fmt.Sprintf("%s-rerun-%d", s.name, i+1), root, tests, r)
		if err != nil {
			return err
		}
		r.merge(again, s.flaky)
	}
	if err := r.save(file); err != nil {
		return err
	}
	printUnavailable(s.output, r)
	printRaces(s.output, s.name, r)
	printExceptions(s.output, s.name, r)
	printCrashes(s.output, r)
	if n := len(r.with(failed)); n > 0 {
		return fmt.Errorf("%s: %d failed", s.name, n)
	}
	return nil
}

// rerun runs the selected tests under root again, while no other suite is running.
func (s suite) rerun(name string, root testID, tests []testID, before report) (report, error) {
	fmt.Fprintf(s.output, "%s: rerunning %s alone\n", s.name, root)
	s.name, s.alone = name, true
	s.flags = append(slices.Clone(s.flags), "-count=1")
	// Subtests may depend on earlier ones, so all that ran before run again, except independent ones that passed.
	if skip := before.independentPasses(root); len(skip) > 0 {
		s.flags = append(s.flags, "-skip="+runPattern(skip))
	}
	subset := slices.DeleteFunc(slices.Clone(tests), func(id testID) bool { return id.root() != root })
	if len(subset) == 0 {
		subset = []testID{root}
	}
	return s.goTest([]string{root.Package}, subset)
}

// selection returns what to run. No tests means all tests of the packages.
func (s suite) selection() (packages []string, tests []testID, err error) {
	if s.omittedBy == "" {
		return s.packages, nil, nil
	}
	short, err := loadReport(reportFile(s.dir, s.omittedBy))
	if err != nil {
		return nil, nil, fmt.Errorf("run `make test` first, which records the tests it omits: %w", err)
	}
	for _, p := range s.packages {
		left := slices.Concat(short.with(omitted), short.with(unavailable))
		if ids := slices.DeleteFunc(left, func(id testID) bool { return id.Package != p }); len(ids) > 0 {
			packages, tests = append(packages, p), append(tests, ids...)
		}
	}
	return packages, tests, nil
}

// independentPasses returns the parallel subtests of root that passed while a sibling failed. No sibling can depend on them.
func (r report) independentPasses(root testID) (ids []testID) {
	failures := r.with(failed)
	for _, test := range r.Results {
		isSibling := func(id testID) bool { return id.parent() == test.ID.parent() }
		if test.Parallel && test.Status == passed && test.ID.root() == root && slices.ContainsFunc(failures, isSibling) {
			ids = append(ids, test.ID)
		}
	}
	return ids
}

// merge adds the results of a rerun.
func (r *report) merge(again report, listed flakyList) {
	r.Elapsed += again.Elapsed
	r.FirstRace = cmp.Or(r.FirstRace, again.FirstRace)
	for _, test := range again.Results {
		i := slices.IndexFunc(r.Results, func(first result) bool { return first.ID == test.ID })
		switch {
		case i < 0:
			r.Results = append(r.Results, test)
		case r.Results[i].Status == failed && test.Status == passed:
			r.Results[i].Status, r.Results[i].Reason = flaky, listed.cause(test.ID)
		case test.Status == failed:
			test.FirstFailure = cmp.Or(r.Results[i].FirstFailure, test.FirstFailure)
			r.Results[i] = test
		}
	}
}

// goTest runs the tests once. Failed tests are part of the report, not an error.
func (s suite) goTest(packages []string, tests []testID) (r report, err error) {
	if len(packages) == 0 {
		return r, nil
	}
	lock, err := s.lock()
	if err != nil {
		return r, err
	}
	defer func() { _ = lock.Close() }()
	events := filepath.Join(s.dir, s.name+".json")
	args := append([]string{"--format=pkgname-and-test-fails", "--format-hide-empty-pkg", "--hide-summary=skipped",
		"--jsonfile=" + events, "--"}, s.flags...)
	if len(tests) > 0 {
		args = append(args, "-run="+runPattern(tests))
	}
	cmd := exec.Command(s.gotestsum, append(args, packages...)...)
	cmd.Stdout, cmd.Stderr = s.output, s.output
	start := time.Now()
	var exit error
	stalls := measureHostStalls(func() { exit = cmd.Run() })
	if exit != nil && cmd.ProcessState.ExitCode() != 1 {
		return r, fmt.Errorf("%s: %w", s.name, exit)
	}
	if r, err = readEvents(events, stalls); err != nil {
		return r, err
	}
	r.Elapsed = time.Since(start)
	if exit != nil && len(r.with(failed)) == 0 {
		return r, fmt.Errorf("%s: %w", s.name, exit)
	}
	return r, nil
}

// lock takes the lock that all jobs of the GNUmakefile share, exclusively for a suite that runs alone.
func (s suite) lock() (io.Closer, error) {
	f, err := os.OpenFile(filepath.Join(s.dir, "lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	mode := unix.LOCK_SH
	if s.alone {
		mode = unix.LOCK_EX
	}
	if err := unix.Flock(int(f.Fd()), mode); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", f.Name(), err), f.Close())
	}
	return f, nil
}

// runPattern returns a value for `go test -run` that selects these tests, their parents and their subtests.
func runPattern(tests []testID) string {
	alternatives := make([]string, len(tests))
	for i, id := range tests {
		alternatives[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(id.Test), "/", "$/^") + "$"
	}
	slices.Sort(alternatives) // the pattern is part of the key of Go's test cache
	return strings.Join(alternatives, "|")
}
