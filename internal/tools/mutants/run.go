package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

type result int

const (
	survived result = iota
	killed
	timedOut
	// invalid means that the mutant does not compile, like the subtraction of strings.
	invalid
)

// A mutant times out after minTimeout plus timeoutFactor times the duration of the unmodified tests.
const (
	minTimeout    = 3 * time.Second
	timeoutFactor = 3
)

// runner builds and runs the tests of the package in dir. It writes only to scratch.
type runner struct {
	dir, scratch string
	tests        []surveyedTest
}

func runAll(ctx context.Context, dir string, mutants []mutant) ([]result, error) {
	scratch, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	r := runner{dir: dir, scratch: scratch}
	if err := r.build(ctx, "shared", shared(mutants)); err != nil {
		return nil, err
	}
	if r.tests, err = r.survey(ctx); err != nil {
		return nil, err
	}
	results := make([]result, len(mutants))
	for i, m := range mutants {
		if results[i], err = r.try(ctx, i, m); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func (r runner) try(ctx context.Context, index int, m mutant) (result, error) {
	if m.isCondition() {
		return r.test(ctx, "shared", index, m)
	}
	if m.concatenates() {
		return invalid, nil
	}
	err := r.build(ctx, "single", m.applied())
	if _, rejected := errors.AsType[*exec.ExitError](err); rejected {
		return invalid, ctx.Err()
	} else if err != nil {
		return invalid, err
	}
	return r.test(ctx, "single", index, m)
}

func (r runner) build(ctx context.Context, binary string, files overlay) error {
	replace := map[string]string{}
	for path, text := range files {
		name := filepath.Base(path)
		replace[name] = filepath.Join(r.scratch, name)
		if err := os.WriteFile(replace[name], []byte(text), 0o600); err != nil {
			return err
		}
	}
	index := filepath.Join(r.scratch, "overlay.json")
	data, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err := errors.Join(err, os.WriteFile(index, data, 0o600)); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-overlay", index, "-o", filepath.Join(r.scratch, binary))
	cmd.Dir = r.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the tests: %w\n%s", err, output)
	}
	return nil
}

func (r runner) command(ctx context.Context, binary, active string, flags ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(r.scratch, binary), append(flags, "-test.short", "-test.failfast")...)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), selector+"="+active, "TMPDIR="+r.scratch)
	return cmd
}

func (r runner) test(ctx context.Context, binary string, index int, m mutant) (result, error) {
	for _, b := range batches(r.tests, index, m) {
		if len(b.names) == 0 {
			continue
		}
		if outcome, err := r.testBatch(ctx, binary, index, b); outcome != survived || err != nil {
			return outcome, err
		}
	}
	return survived, nil
}

func (r runner) testBatch(ctx context.Context, binary string, index int, b batch) (result, error) {
	limited, cancel := context.WithTimeout(ctx, minTimeout+timeoutFactor*b.took)
	defer cancel()
	cmd := r.command(limited, binary, strconv.Itoa(index), "-test.run=^("+strings.Join(b.names, "|")+")$")
	cmd.Stdout = onFailure(cancel)
	err := cmd.Run()
	switch _, failed := errors.AsType[*exec.ExitError](err); {
	case !failed:
		return survived, err
	case errors.Is(limited.Err(), context.DeadlineExceeded):
		return timedOut, nil
	}
	return killed, ctx.Err()
}

// onFailure is called when the output reports a failed test, because -failfast still runs all parallel tests.
type onFailure func()

func (stop onFailure) Write(output []byte) (int, error) {
	if bytes.Contains(output, []byte("--- FAIL")) {
		stop()
	}
	return len(output), nil
}
