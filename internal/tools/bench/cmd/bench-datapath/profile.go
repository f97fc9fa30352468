package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// profile samples the whole guest every 100,000 instructions until stop is called. Read the result on the host:
//
//	perf report --kallsyms DIR/kallsyms --input DIR/NAME.data --comms lvs-agent
func profile(ctx context.Context, dir, name string) (stop func() error, _ error) {
	if err := saveKernelSymbols(dir); err != nil {
		return nil, err
	}

	// perf records while the shell runs, which is from its first output to the end of its input.
	file := filepath.Join(dir, strings.ReplaceAll(name, " ", "-")+".data")
	perf := exec.CommandContext(ctx, "perf", "record", "--all-cpus", "--event=cpu-clock:I", "--count=100000", "-g", "--mmap-pages=32M",
		"--no-buildid", "--no-bpf-event", "--output", file, "sh", "-c", "echo; cat")
	input, inputErr := perf.StdinPipe()
	output, outputErr := perf.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, perf.Start()); err != nil {
		return nil, fmt.Errorf("start perf, which is in the package linux-perf: %w", err)
	}

	stop = func() error { return errors.Join(input.Close(), perf.Wait()) }
	if _, err := io.CopyN(io.Discard, output, 1); err != nil {
		return nil, fmt.Errorf("perf does not record: %w", errors.Join(err, stop()))
	}
	return stop, nil
}

// saveKernelSymbols is necessary because the addresses change with each boot.
func saveKernelSymbols(dir string) error {
	symbols, err := os.ReadFile("/proc/kallsyms")
	return errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "kallsyms"), symbols, 0o644))
}
