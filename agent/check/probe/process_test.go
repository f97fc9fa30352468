package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/procfs"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// Not parallel, because it writes and runs programs: see TestScriptResults.
func TestFindProcesses(t *testing.T) {
	long := probetest.Program(t, "a-program-of-a-long-name")
	short := probetest.Program(t, "lvs-proxy")
	probetest.Start(t, short, "100", "200", "300")
	probetest.Start(t, short, "100")
	probetest.Start(t, long, "100")
	other := filepath.Join(filepath.Dir(short), "other", "lvs-proxy")
	for name, tt := range map[string]struct {
		wanted spec.Processes
		want   string
	}{
		"by name":                        {spec.Processes{Process: "lvs-proxy"}, "passed"},
		"by path":                        {spec.Processes{Process: short}, "passed"},
		"by a name that the kernel cuts": {spec.Processes{Process: filepath.Base(long)}, "passed"},
		"by arguments":                   {spec.Processes{Process: "lvs-proxy", Arguments: []string{"200", "300"}}, "passed"},
		"as many as wanted":              {spec.Processes{Process: "lvs-proxy", Quorum: 2}, "passed"},
		"fewer":                          {spec.Processes{Process: "lvs-proxy", Quorum: 3}, "2 of 3 processes lvs-proxy are running"},
		"none":                           {spec.Processes{Process: "lvs-prox"}, "no process lvs-prox is running"},
		"with arguments between":         {spec.Processes{Process: "lvs-proxy", Arguments: []string{"100", "300"}}, "no process lvs-proxy with these arguments is running; process PID has another command line: see ps -fp PID"},
		"another of the name":            {spec.Processes{Process: other}, "no process " + other + " is running; process PID has another command line: see ps -fp PID"},
		"another with the same cut name": {spec.Processes{Process: "a-program-of-a-short-name"}, "no process a-program-of-a-short-name is running; process PID has another command line: see ps -fp PID"},
	} {
		t.Run(name, func(t *testing.T) {
			got := "passed"
			if err := findProcesses(t.Context(), tt.wanted); err != nil {
				got = anyPID.ReplaceAllString(err.Error(), "$1 PID")
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

var anyPID = regexp.MustCompile(`(process|-fp) \d+`)

func TestParseStat(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	mount, err := procfs.NewFS(dir)
	if err := errors.Join(err, os.Mkdir(filepath.Join(dir, "812"), 0o700)); err != nil {
		t.Fatal(err)
	}
	rest := " 1 812 812 0 -1 4194560 1 0 0 0 0 0 0 0 20 0 1 0 %d 8192 100" + strings.Repeat(" 0", 28)
	for stat, want := range map[string]string{
		"812 (haproxy) S" + fmt.Sprintf(rest, 4711): "haproxy 4711 true",
		"812 (a) Z (b) R" + fmt.Sprintf(rest, 4711): "a) Z (b 4711 true",
		"812 (haproxy) Z" + fmt.Sprintf(rest, 4711): "haproxy 4711 false", // a zombie
		"812 (haproxy) S 1":                         " 0 false",
		"":                                          " 0 false",
	} {
		proc, err := mount.Proc(812)
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "812/stat"), []byte(stat), 0o600)); err != nil {
			t.Fatal(err)
		}
		name, start, alive, _ := readStat(proc)
		if got := fmt.Sprintf("%s %d %t", name, start, alive); got != want {
			t.Errorf("%q: %q, want %q", stat, got, want)
		}
	}
}

// A round first checks the processes of the last one. Another process may have got the same number.
func TestFoundProcessesAreCheckedAgain(t *testing.T) {
	path := probetest.Program(t, "lvs-proxy-still")
	end := probetest.Start(t, path, "100")
	found := runningProcesses(t, spec.Processes{Process: filepath.Base(path)})
	if found == nil || !found.StillRunning() {
		t.Fatal("it does not run")
	}
	reused := RunningProcesses{found.wanted, []process{{found.processes[0].proc, 1}}}
	if reused.StillRunning() || !reused.Wait(t.Context(), func() {}) {
		t.Error("a process that began at another time is taken for it")
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if found.Wait(stopped, func() {}) {
		t.Error("it has ended")
	}
	end()
	if found.StillRunning() || !found.Wait(t.Context(), func() {}) {
		t.Error("it has not ended")
	}
}

func BenchmarkProcess(b *testing.B) {
	self, err := os.ReadFile("/proc/self/comm")
	if err != nil {
		b.Fatal(err)
	}
	wanted := spec.Processes{Process: strings.TrimSpace(string(self))}
	found := runningProcesses(b, wanted)
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			_ = findProcesses(b.Context(), wanted)
		}
	})
	b.Run("again", func(b *testing.B) {
		for b.Loop() {
			found.StillRunning()
		}
	})
}

func runningProcesses(t testing.TB, wanted spec.Processes) *RunningProcesses {
	t.Helper()
	return new(Notes).Run(t.Context(), func(ctx context.Context) error { return findProcesses(ctx, wanted) }).Running
}
