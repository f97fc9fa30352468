package sim

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/provider"
)

// The flags of make sim.
var (
	firstSeed  = flag.Uint64("seed", 1+rand.Uint64N(1e9), "first seed; each seed is one sequence")
	seeds      = flag.Int("seeds", 0, "number of consecutive seeds")
	duration   = flag.Duration("duration", 0, "CPU time after which no new seed starts")
	replay     = flag.String("replay", "", "run this `sequence` with the timing of each seed")
	only       = flag.String("edit", "", "run each edit whose name matches this `regexp`")
	topologies = flag.String("topology", "anycast,trio,master-master,pair,pair,proxy,single,proxy-trio,database,database-trio", "comma-separated `list` to draw from")
	scenarios  = flag.String("scenario", "edits,overlaps,overlaps,overlaps,overlaps", "comma-separated `list` to draw from: edits, reboots, overlaps, partial, moves, sources")
	keepGoing  = flag.Bool("keep-going", false, "continue with the next seed after a violation")
	shrinkFor  = flag.Duration("shrink", time.Minute, "time limit for shrinking a failed sequence")
	logs       = flag.String("logs", "", "`directory` for the logs of failed and replayed sequences")
)

func TestMain(m *testing.M) {
	flag.Usage = func() {
		fmt.Printf("Edits:\n%s\nFaults:\n%s\nFlags:\n", edit.List(), edit.ListFaults())
		flag.VisitAll(func(f *flag.Flag) {
			if !strings.HasPrefix(f.Name, "test.") {
				value, usage := flag.UnquoteUsage(f)
				fmt.Printf("  -%-18s %s (default %q)\n", f.Name+" "+value, usage, f.DefValue)
			}
		})
	}
	// One thread is faster here, and makes the order of goroutines more repeatable.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	if err := provider.QuietLogs(); err != nil {
		panic(err)
	}
	m.Run()
}

// simulate runs a job in a bubble of its own.
func simulate(t *testing.T, seed uint64, job model.Job) (report model.Report, log string) {
	t.Helper()
	var buffer lab.LogBuffer
	var err error
	defer watchClock(fmt.Sprintf("seed %d, %s", seed, job.Sequence))()
	synctest.Test(t, func(t *testing.T) { report, err = Run(t.Context(), seed, job, memoryDisk(), &buffer) })
	if err != nil {
		report.Violations = append(report.Violations, model.Violation{Step: len(job.Sequence.Steps) - 1, Rule: "the site works", Detail: err.Error()})
	}
	return report, buffer.String()
}

// memoryDisk returns a directory where fsync is free, or "" for the default one.
func memoryDisk() string {
	if unix.Access("/dev/shm", unix.W_OK) != nil {
		return ""
	}
	return "/dev/shm"
}

// watchClock terminates the process if a bubble stops using CPU. That happens when a goroutine waits for a sync.Mutex whose
// holder waits for simulated time.
func watchClock(subject string) (stop func()) {
	done := make(chan struct{})
	go func() {
		for idle, last := 0, cpuTime(); idle < 5; idle++ {
			select {
			case <-done:
				return
			case <-time.After(time.Second):
			}
			now := cpuTime()
			if now-last > 5*time.Millisecond || len(mutexWaiters()) == 0 {
				idle = 0
			}
			last = cpuTime()
		}
		fmt.Printf("The simulated clock has stopped in %s. Use package longlock for the mutex that these goroutines wait for:\n\n%s", subject, mutexWaiters())
		os.Exit(1)
	}()
	return func() { close(done) }
}

func mutexWaiters() (waiters []byte) {
	stacks := make([]byte, 4<<20)
	for stack := range bytes.SplitAfterSeq(stacks[:runtime.Stack(stacks, true)], []byte("\n\n")) {
		if header, _, _ := bytes.Cut(stack, []byte("\n")); bytes.Contains(header, []byte("Mutex")) {
			waiters = fmt.Appendf(waiters, "%.900s\n\n", stack)
		}
	}
	return waiters
}

func cpuTime() time.Duration {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage) // it fails only with invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
