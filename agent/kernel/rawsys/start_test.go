package rawsys

import (
	"errors"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// outputOf runs a program, and returns its output with single spaces.
func outputOf(t *testing.T, p Program) string {
	t.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = reader.Close() }()

	p.Files = []*os.File{os.Stdin, writer, writer}
	process, err := Start(p)
	_ = writer.Close()
	if err != nil {
		t.Fatal(err)
	}

	out, errRead := io.ReadAll(reader)
	_, errWait := process.Wait()
	if err := errors.Join(errRead, errWait); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func TestStartSetsUpTheProgram(t *testing.T) {
	script := func(text string) []string { return []string{"sh", "-c", text} }
	for name, tt := range map[string]struct {
		arguments []string
		want      string
	}{
		"arguments":   {[]string{"sh", "-c", "echo $0"}, "sh"},
		"environment": {script("echo $A"), "b"},
		"directory":   {script("pwd -P"), "/"},
		"limits":      {script("ulimit -S -t; ulimit -H -t"), "50 60"},
		"session":     {script("set -- $(cat /proc/$$/stat); echo $(($6 - $$))"), "0"},
		"signals":     {script("exec grep -e SigBlk -e SigIgn /proc/self/status"), "SigBlk: 0000000000000000 SigIgn: 0000000000000000"},
		"descriptors": {script(`cd /proc/$$/fd; for fd in *; do [ $fd -ef 1 ] && echo $fd; done`), "1 2"},
	} {
		got := outputOf(t, Program{
			Path: "/bin/sh", Arguments: tt.arguments, Environment: []string{"A=b", "PATH=/usr/bin:/bin"},
			Limits: []Limit{{unix.RLIMIT_CPU, unix.Rlimit{Cur: 50, Max: 60}}},
		})
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestStartReportsWhyAProgramDidNotRun(t *testing.T) {
	for name, tt := range map[string]struct {
		program Program
		want    unix.Errno
	}{
		"missing file":  {Program{Path: "/missing"}, unix.ENOENT},
		"directory":     {Program{Path: "/"}, unix.EACCES},
		"null byte":     {Program{Path: "/bin/true", Environment: []string{"A=\x00"}}, unix.EINVAL},
		"invalid limit": {Program{Path: "/bin/true", Limits: []Limit{{unix.RLIMIT_CPU, unix.Rlimit{Cur: 2, Max: 1}}}}, unix.EINVAL},
	} {
		tt.program.Arguments = []string{name}
		if _, err := Start(tt.program); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}

	if pid, err := unix.Wait4(-1, nil, unix.WNOHANG, nil); !errors.Is(err, unix.ECHILD) {
		t.Errorf("a child remains: %d, %v", pid, err)
	}
}

func TestProgramIsKilledWhenItsThreadExits(t *testing.T) {
	started := make(chan *os.Process)
	var start func()
	start = func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		if unix.Gettid() == os.Getpid() {
			go start() // the main thread never exits
			return
		}

		process, err := Start(Program{Path: "/bin/sleep", Arguments: []string{"sleep", "20"}})
		if err != nil {
			t.Error(err)
		}
		started <- process
	}
	go start()

	if process := <-started; process != nil {
		if state, err := process.Wait(); err != nil || state.String() != "signal: killed" {
			t.Errorf("the program ended with %v, %v", state, err)
		}
	}
}
