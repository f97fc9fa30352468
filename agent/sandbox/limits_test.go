package sandbox

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestErrorNamesTheLimitThatAScriptExceeded(t *testing.T) {
	dir := scriptDir(t)
	limits := Limits{CPUTime: spec.Duration(time.Second), Memory: 64 << 20, Processes: 10_000}
	few := limits
	few.Processes = 60
	file := noteIn(t, dir)
	for name, tt := range map[string]struct{ body, want string }{
		"processor time":              {"while :; do :; done", "signal: CPU time limit exceeded (used more CPU time than the 1s of scripts.cpu_time)"},
		"processor time of its child": {"sh -c 'while :; do :; done'", "exit status 152: CPU time limit exceeded (used more CPU time than the 1s of scripts.cpu_time)"},
		"memory":                      {"head -c 200000000 /dev/zero | tail -n 1 >/dev/null", "exit status 1: tail: memory exhausted (scripts.memory allows 64 MiB)"},
		"processes":                   {`i=0; while [ $i -lt 100 ]; do sleep 60 & i=$((i+1)); done`, "exit status 2: SCRIPT: 0: Cannot fork (scripts.processes allows 60 for all scripts together)"},
		"a file":                      {"exec dd if=/dev/zero of=" + file + " bs=1 count=1 seek=2000000000 2>/dev/null", "signal: file size limit exceeded (wrote a file of more than 1024 MiB)"},
		"descriptors":                 {`[ "$(ulimit -n)" = 1024 ] || ulimit -n`, "passed"},
		"a core file":                 {`[ "$(ulimit -c)" = 0 ]`, "passed"},
		"more than it may":            {`(ulimit -t 100) 2>/dev/null || exit 7`, "exit status 7"},
	} {
		t.Run(name, func(t *testing.T) {
			quotesShell := name == "processes" || name == "processor time of its child"
			if sh, _ := filepath.EvalSymlinks(shell); quotesShell && filepath.Base(sh) != "dash" {
				testmark.Unavailable(t, "dash as "+shell)
			}

			path := write(t, dir, "script", tt.body)
			l := limits
			if name == "processes" {
				l = few // without root, the limit includes the other processes of the user
			}
			s := limited(t, dir, "nobody", l)
			got := strings.ReplaceAll(runScript(t, s, waitTimeout, path), path, "SCRIPT")
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// The supervisor must survive a fork bomb.
func TestForkBombIsContained(t *testing.T) {
	dir := scriptDir(t)
	s := limited(t, dir, "nobody", Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 300})
	bomb := write(t, dir, "bomb", `"$0" & setsid "$0" & "$0"`)
	if diff := cmp.Diff("context deadline exceeded", runScript(t, s, 2*time.Second, bomb)); diff != "" {
		t.Logf("(-want +got):\n%s", diff) // or it could not fork
	}
	await(t, "no process of the bomb is left", func() bool {
		found := 0
		processes, _ := os.ReadDir("/proc")
		for _, p := range processes {
			if line, _ := os.ReadFile("/proc/" + p.Name() + "/cmdline"); strings.Contains(string(line), bomb) {
				found++
			}
		}
		return found == 0
	})
	if got := runScript(t, s, waitTimeout, write(t, dir, "pass", "exit 0")); got != "passed" {
		t.Errorf("the next script: %s", got)
	}
}

// Shell builtins read the limits within the first millisecond, and concurrent scripts keep the supervisor busy.
func TestLimitsHoldFromTheFirstInstruction(t *testing.T) {
	dir := scriptDir(t)
	s := limited(t, dir, "nobody", Limits{CPUTime: spec.Duration(time.Minute), Memory: 64 << 20, Processes: 10_000})
	script := write(t, dir, "script", "ulimit -H -d; ulimit -S -d; ulimit -H -t; ulimit -S -t; ulimit -H -n; exit 1")
	const want = "65536\n65536\n61\n60\n1024\n"

	var scripts sync.WaitGroup
	for range 8 {
		scripts.Go(func() {
			for range 25 {
				err := s.Run(t.Context(), Command{Line: []string{script}})
				exit, ok := errors.AsType[*ExitError](err)
				if !ok {
					t.Errorf("got %v, want an ExitError", err)
					return
				}
				if exit.Output != want {
					t.Errorf("the script started with the limits %q, want %q", exit.Output, want)
					return
				}
			}
		})
	}
	scripts.Wait()
}

// The supervisor's threads alone exceed this limit.
func TestScriptThatDoesNotForkRunsAtTheProcessLimit(t *testing.T) {
	dir := scriptDir(t)
	s := limited(t, dir, "nobody", Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 1})
	if got := runScript(t, s, waitTimeout, write(t, dir, "pass", "exit 0")); got != "passed" {
		t.Error(got)
	}
}

// The agent's service is not root. Its few capabilities have to be enough to limit programs.
func TestLimitsApplyWithoutRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		return // all other tests already run without root
	}
	const score = "/proc/self/oom_score_adj"
	was, err := os.ReadFile(score)
	if err == nil {
		err = os.WriteFile(score, []byte("100"), 0) // lowering the score again needs a capability
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.WriteFile(score, was, 0); err != nil {
			t.Error(err)
		}
	})
	tests := []string{"TestScriptResults", "TestScriptRunsAsItsUser", "TestProcessesThatLeaveTheSessionAreKilled",
		"TestErrorNamesTheLimitThatAScriptExceeded"}
	cmd := service(t, "-test.v", "-test.run", "^("+strings.Join(tests, "|")+")$")
	out, err := cmd.CombinedOutput()
	for _, test := range tests {
		if err != nil || !strings.Contains(string(out), "--- PASS: "+test+" ") {
			t.Fatalf("%s: %v\n%s", test, err, out)
		}
	}
}

// A program can switch users at once. It must still be attributed to its run.
func TestProgramIsMarkedAtStart(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	limits := Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 300}
	for run := range uint64(3) {
		r := request{Run: run, File: "/bin/sleep", Line: []string{"sleep", "60"}, Limits: limits}
		program, err := r.start(nil)
		if err != nil {
			t.Fatal(err)
		}

		for mark, want := range map[int]uint64{runMark: run, supervisorMark: uint64(os.Getpid())} {
			if got, ok := readMark(program.Pid, mark); !ok || got != want {
				t.Errorf("run %d: mark %d is %d, %v, want %d", run, mark, got, ok, want)
			}
			if got, err := othersHardLimit(program.Pid, limitNames[mark]); err != nil || got != firstMark+want {
				t.Errorf("run %d: others read mark %d as %d, %v", run, mark, got, err)
			}
		}
		if got, err := hardLimit(program.Pid, unix.RLIMIT_NPROC); err != nil || got != limits.Processes {
			t.Errorf("run %d: the process limit is %d, %v, want %d", run, got, err, limits.Processes)
		}

		_ = program.Kill()
		_ = reap(program)
	}
}
