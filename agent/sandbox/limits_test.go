package sandbox

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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
		"more than it may":            {`while [ "$(ulimit -t)" = unlimited ]; do :; done; (ulimit -t 100) 2>/dev/null || exit 7`, "exit status 7"},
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

// startSleep starts a program that lasts until the test ends, without applyLimits.
func startSleep(t *testing.T, s *supervisorProcess, run, processes uint64) *exec.Cmd {
	t.Helper()
	cmd, err := s.start(run, processes, func() *exec.Cmd { return exec.CommandContext(t.Context(), "sleep", "60") })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return cmd
}

func TestProgramInheritsTheProcessLimit(t *testing.T) {
	before, err := readLimit(0, unix.RLIMIT_NPROC)
	if err != nil {
		t.Fatal(err)
	}
	want := min(before.Cur, maxProcesses) - 1
	cmd := startSleep(t, &supervisorProcess{leaders: map[int]uint64{}}, 1, want)
	if got, err := readLimit(cmd.Process.Pid, unix.RLIMIT_NPROC); err != nil || got.Cur != want {
		t.Errorf("the program's limit is %d, %v, want %d", got.Cur, err, want)
	}
	if after, err := readLimit(0, unix.RLIMIT_NPROC); err != nil || after != before {
		t.Errorf("the supervisor's limit is %v, %v, want %v", after, err, before)
	}
}

// The supervisor's threads alone exceed this limit.
func TestScriptThatDoesNotForkRunsAtTheProcessLimit(t *testing.T) {
	dir := scriptDir(t)
	s := limited(t, dir, "nobody", Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 1})
	if got := runScript(t, s, waitTimeout, write(t, dir, "pass", "exit 0")); got != "passed" {
		t.Error(got)
	}
}

func TestStartFailsIfNoProcessLimitHelps(t *testing.T) {
	if err := withProcessLimit(maxProcesses/4, func() error { return unix.EAGAIN }); !errors.Is(err, unix.EAGAIN) {
		t.Errorf("got %v, want %v", err, unix.EAGAIN)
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

// A program can switch users before its limits are applied. It must still be attributed to its run.
func TestProgramIsMarkedAtStart(t *testing.T) {
	s := &supervisorProcess{leaders: map[int]uint64{}}
	// The mark stays on this process. With the ID of one that does not exist, the next supervisor would kill it as a stray.
	supervisor := uint64(os.Getpid())
	if err := markChildren(supervisorMark, supervisor); err != nil {
		t.Fatal(err)
	}
	for run := range uint64(3) {
		cmd := startSleep(t, s, run, maxProcesses)
		for mark, want := range map[int]uint64{runMark: run, supervisorMark: supervisor} {
			if got, ok := readMark(cmd.Process.Pid, mark); !ok || got != want {
				t.Errorf("run %d: mark %d is %d, %v, want %d", run, mark, got, ok, want)
			}
			if limit, err := readOthersLimit(cmd.Process.Pid, limitNames[mark]); err != nil || limit.Cur != firstMark+want {
				t.Errorf("run %d: others read mark %d as %d, %v", run, mark, limit.Cur, err)
			}
		}
	}
}

// A process that was missed when its program started must not be killed with the next program.
func TestLateLimitsKeepAProcessInItsRun(t *testing.T) {
	const own, next = 1, 2
	s := &supervisorProcess{leaders: map[int]uint64{}}
	cmd := startSleep(t, s, own, maxProcesses)
	limits := Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 300}
	if err := s.applyLimits(limits, next, cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	if got, ok := readMark(cmd.Process.Pid, runMark); !ok || got != own {
		t.Errorf("the process belongs to run %d, %v, want %d", got, ok, own)
	}
	if got, err := readLimit(cmd.Process.Pid, unix.RLIMIT_DATA); err != nil || got.Max != limits.Memory {
		t.Errorf("its memory limit is %d, %v, want %d", got.Max, err, limits.Memory)
	}
}
