package soak

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// resources is what a process uses.
type resources struct {
	files, threads, goroutines int
	memory                     int64 // bytes
}

// nothingGrows checks that an idle agent's resource usage does not grow.
func nothingGrows() rule {
	first := map[string]resources{}
	return rule{
		name: "growth", description: "an agent at rest has as many descriptors, threads, goroutines and memory as at " +
			"its first rest",
		rests: func(ctx context.Context, s *site) (grown []string) {
			for _, name := range directors() {
				now := resourcesAtRest(ctx, s.directors[name])
				s.largest[name] = now.or(s.largest[name])
				was, known := first[name]
				if !known {
					first[name] = now
					continue
				}
				if now.files > was.files+moreFiles || now.threads > was.threads+moreThreads ||
					now.goroutines > was.goroutines+moreGoroutines || now.memory > was.memory+moreMemory {
					grown = append(grown, fmt.Sprintf("%s had %s at its first rest and has %s", name, was, now))
				}
			}
			return grown
		},
	}
}

// Tolerances for check and client connections, cached threads, and memory that Go releases late.
const (
	moreFiles      = 6
	moreThreads    = 12
	moreGoroutines = 12
	moreMemory     = 24 << 20
)

// resourcesAtRest returns the minimum of several samples, to exclude transient usage.
func resourcesAtRest(ctx context.Context, d *node) (least resources) {
	for i := range 5 {
		f := resourcesOf(ctx, d)
		if i == 0 || f.files < least.files {
			least = f
		}
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
	return least
}

func resourcesOf(ctx context.Context, d *node) resources {
	pid := d.PID()
	files, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	f := resources{files: len(files), threads: len(threads), memory: bench.Resident(pid)}
	if text, err := d.Metric(ctx, "go_goroutines"); err == nil {
		f.goroutines, _ = strconv.Atoi(text)
	}
	return f
}

func (f resources) or(o resources) resources {
	return resources{max(f.files, o.files), max(f.threads, o.threads), max(f.goroutines, o.goroutines),
		max(f.memory, o.memory)}
}

func (f resources) String() string {
	return fmt.Sprintf("%d descriptors, %d threads, %d goroutines, %.1f MB", f.files, f.threads, f.goroutines,
		float64(f.memory)/1e6)
}
