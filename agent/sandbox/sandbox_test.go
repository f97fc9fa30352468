package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// scriptDir returns a script directory with typical permissions. All users can traverse its parents, because scripts may
// run as a different user than the test.
func scriptDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, above := range []string{dir, filepath.Dir(dir)} {
		if err := os.Chmod(above, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// write writes a shell script and returns its path.
func write(t *testing.T, dir, name, body string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

// newSandbox returns a sandbox with high limits. It is closed after the test.
func newSandbox(t *testing.T, dir, user string) *Sandbox {
	t.Helper()
	return limited(t, dir, user, Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 10_000})
}

func limited(t *testing.T, dir, user string, l Limits) *Sandbox {
	t.Helper()
	s := New(Config{Directory: dir, User: user, Limits: l})
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

const (
	// waitTimeout is the timeout for expected events. It is long because the host may be busy.
	waitTimeout = 20 * time.Second
	// brief is how long to wait for something that should not happen.
	brief = 100 * time.Millisecond
)

// runScript runs a command and returns the text for the user.
func runScript(t *testing.T, s *Sandbox, timeout time.Duration, command ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return text(s.Run(ctx, Command{Line: command}))
}

// text returns the text for the user, without the part about the user that ran the program.
func text(err error) string {
	if err == nil {
		return "passed"
	}
	return strings.Replace(asWhom.ReplaceAllString(err.Error(), "("), " ()", "", 1)
}

var asWhom = regexp.MustCompile(`\(run as [\w-]+, without capabilities(; )?`)

// Tests that write and run programs are not parallel. A child of another test may still have the file open for writing
// between fork and exec, and then it cannot be executed.
func TestScriptResults(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	noInterpreter := filepath.Join(dir, "no-interpreter")
	noFormat := filepath.Join(dir, "no-format")
	windows, marked := filepath.Join(dir, "windows"), filepath.Join(dir, "marked")
	for path, content := range map[string]string{
		noInterpreter: "#!/no/such/interpreter\n", noFormat: "\x00\x01\x02",
		windows: "#!/bin/sh\r\nexit 0\r\n", marked: "\ufeff#!/bin/sh\nexit 0\n",
	} {
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, tt := range map[string]struct {
		command []string
		timeout time.Duration
		want    string
	}{
		"passes":                      {[]string{write(t, dir, "pass", "exit 0")}, waitTimeout, "passed"},
		"passes and talks":            {[]string{write(t, dir, "talk", "echo all is well; echo really >&2")}, waitTimeout, "passed"},
		"fails":                       {[]string{write(t, dir, "fail", "exit 3")}, waitTimeout, "exit status 3"},
		"fails and says why":          {[]string{write(t, dir, "why", "echo trying; echo no database; echo; exit 1")}, waitTimeout, "exit status 1: no database"},
		"says why on stderr":          {[]string{write(t, dir, "err", "echo no route >&2; exit 1")}, waitTimeout, "exit status 1: no route"},
		"is killed by a signal":       {[]string{write(t, dir, "sig", "kill -TERM $$")}, waitTimeout, "signal: terminated"},
		"hangs":                       {[]string{write(t, dir, "hang", "sleep 60")}, brief, "context deadline exceeded"},
		"ignores polite signals":      {[]string{write(t, dir, "ignore", "trap '' TERM HUP INT; sleep 60; sleep 60")}, brief, "context deadline exceeded"},
		"floods":                      {[]string{write(t, dir, "flood", "head -c 10000000 /dev/zero | tr '\\0' a; exit 1")}, waitTimeout, "exit status 1: " + strings.Repeat("a", spec.MaxReason) + "…"},
		"reads its input":             {[]string{write(t, dir, "read", "read x || echo nothing to read; exit 1")}, waitTimeout, "exit status 1: nothing to read"},
		"takes arguments as given":    {[]string{write(t, dir, "args", `echo "$#:$1:$2"; exit 1`), "a b; exit 0", "$HOME"}, waitTimeout, "exit status 1: 2:a b; exit 0:$HOME"},
		"names an interpreter":        {[]string{noInterpreter}, waitTimeout, noInterpreter + ": the interpreter in its first line does not exist on this director"},
		"is not a program":            {[]string{noFormat}, waitTimeout, noFormat + " is neither an executable for this host nor a script: begin it with a line such as #!/bin/sh"},
		"has Windows line ends":       {[]string{windows}, waitTimeout, "start " + windows + ": its first line has a Windows line ending: save it with Unix line endings"},
		"has a byte-order mark":       {[]string{marked}, waitTimeout, "start " + marked + ": it begins with an invisible byte-order mark: save it as UTF-8 without one"},
		"is not there":                {[]string{filepath.Join(dir, "none")}, waitTimeout, filepath.Join(dir, "none") + ": does not exist on this director: put the program there"},
		"is nothing":                  {nil, waitTimeout, "there is no command"},
		"works in the root directory": {[]string{write(t, dir, "pwd", "pwd; exit 1")}, waitTimeout, "exit status 1: /"},
		"leads a session":             {[]string{write(t, dir, "sid", `[ "$(cut -d' ' -f6 /proc/$$/stat)" = $$ ]`)}, waitTimeout, "passed"},
		"has no group but its own":    {[]string{write(t, dir, "grp", `[ "$(id -G)" = "$(id -g)" ] || { id; exit 1; }`)}, waitTimeout, "passed"},
		"can gain nothing":            {[]string{write(t, dir, "nnp", `grep -q '^NoNewPrivs:.1' /proc/$$/status`)}, waitTimeout, "passed"},
		"has no capability":           {[]string{write(t, dir, "cap", `grep -c '^Cap\(Inh\|Prm\|Eff\|Bnd\|Amb\):.0*$' /proc/$$/status; exit 1`)}, waitTimeout, "exit status 1: 5"},
		"cannot look into the keeper": {[]string{write(t, dir, "peek", "cat /proc/$PPID/environ >/dev/null 2>&1 || exit 7")}, waitTimeout, "exit status 7"},
		"cannot speak for others":     {[]string{write(t, dir, "forge", "(echo '{}' >/proc/$PPID/fd/1) 2>/dev/null || exit 7")}, waitTimeout, "exit status 7"},
		"is not spared as the agent":  {[]string{write(t, dir, "oom", "[ $(cat /proc/self/oom_score_adj) = 0 ]")}, waitTimeout, "passed"},
		"has only PATH":               {[]string{write(t, dir, "env", `tr '\0' ' ' </proc/$$/environ; exit 1`)}, waitTimeout, "exit status 1: PATH=/usr/sbin:/usr/bin:/sbin:/bin"},
	} {
		t.Run(name, func(t *testing.T) {
			// Only root can drop groups, or clear the bounding set.
			if name == "has no group but its own" || name == "has no capability" {
				needSwitch(t)
			}
			if diff := cmp.Diff(tt.want, runScript(t, s, tt.timeout, tt.command...)); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

func TestScriptRunsAsItsUser(t *testing.T) {
	dir := scriptDir(t)
	who := write(t, dir, "who", "id -un; exit 1")
	want := "exit status 1: nobody"
	if !maySwitchUser() {
		want = "exit status 1: " + strings.TrimPrefix(
			runScript(t, newSandbox(t, dir, ""), waitTimeout, who),
			"exit status 1: ",
		)
	}
	if diff := cmp.Diff(want, runScript(t, newSandbox(t, dir, "nobody"), waitTimeout, who)); diff != "" {
		t.Errorf("user (-want +got):\n%s", diff)
	}
}

func TestScriptGetsArgumentsEnvironmentAndInput(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "given", `echo "$LVS_NAME $(cat)"; exit 1`)
	got := text(
		newSandbox(
			t,
			dir,
			"nobody",
		).Run(
			t.Context(),
			Command{Line: []string{path}, Environment: []string{"LVS_NAME=web"}, Input: []byte("all of it\n")},
		),
	)
	if diff := cmp.Diff("exit status 1: web all of it", got); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
}

// Input that a script does not read must not keep it from exiting.
func TestScriptNeedNotReadItsInput(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "deaf", "exit 0")
	if got := text(
		newSandbox(
			t,
			dir,
			"nobody",
		).Run(
			t.Context(),
			Command{Line: []string{path}, Input: bytes.Repeat([]byte("x"), 1<<20)},
		),
	); got != "passed" {
		t.Error(got)
	}
}

func TestExitErrorHasTheStatus(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	for body, want := range map[string]ExitError{
		"echo low; exit 12": {Status: 12, Line: "low"},
		"kill -KILL $$":     {Status: -1},
	} {
		err := s.Run(t.Context(), Command{Line: []string{write(t, dir, "exit", body)}})
		exit, ok := errors.AsType[*ExitError](err)
		if !ok || exit.Status != want.Status || exit.Line != want.Line {
			t.Errorf("%s: %v", body, err)
		}
	}
}

// A script's children are killed when it exits or times out.
func TestNoProcessRemainsAfterAScript(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	for name, tt := range map[string]struct {
		body    string
		timeout time.Duration
		want    string
	}{
		"hangs with a grandchild":                {`(sleep 60 & echo $! >"$1"; wait) & wait`, time.Second, "context deadline exceeded"},
		"ends before its child":                  {`sleep 60 & echo $! >"$1"`, waitTimeout, "passed"},
		"fails before its child":                 {`sleep 60 & echo $! >"$1"; exit 1`, waitTimeout, "exit status 1"},
		"ends before a child that holds no pipe": {`sleep 60 >/dev/null 2>&1 & echo $! >"$1"`, waitTimeout, "passed"},
	} {
		t.Run(name, func(t *testing.T) {
			note := noteIn(t, dir)
			got := runScript(t, s, tt.timeout, write(t, dir, "fork", tt.body), note)
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
			awaitGone(t, readPID(t, note))
		})
	}
}

// Check returns the same errors as Run.
func TestCheckReportsCommandsThatCannotStart(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	closed := filepath.Join(dir, "closed")
	if err := os.Mkdir(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	noInterpreter := filepath.Join(dir, "no-interpreter")
	if err := os.WriteFile(noInterpreter, []byte("#!/no/such/interpreter -x\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	unreachable := write(t, closed, "good", "exit 0")
	why := unreachable + " cannot be executed by nobody, the user that runs scripts: check the modes of its parent directories"
	if !maySwitchUser() {
		why = "passed" // without root, the file belongs to the agent's own user
	}
	for path, want := range map[string]string{
		write(t, dir, "good", "exit 0"): "passed",
		noInterpreter:                   noInterpreter + ": the interpreter in its first line does not exist on this director",
		unreachable:                     why,
	} {
		got := "passed"
		if errs := s.Check(Command{Line: []string{path}}); errs != nil {
			got = errs[0].Detail
		}
		if got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
		if run := runScript(t, s, waitTimeout, path); run != want {
			t.Errorf("%s runs: %s, want %s", path, run, want)
		}
	}
}

func TestScriptIsKilledOnCancel(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "hang", "sleep 60")
	ctx, cancel := context.WithCancelCause(t.Context())
	time.AfterFunc(brief, func() { cancel(errors.New("the agent stops")) })
	s := newSandbox(t, dir, "nobody")
	if diff := cmp.Diff("the agent stops", text(s.Run(ctx, Command{Line: []string{path}}))); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(
		"it timed out before it could start",
		text(s.Run(ctx, Command{Line: []string{path}})),
	); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
}

func TestScriptThatOthersCanWriteDoesNotRun(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "pass", "exit 0")
	s := newSandbox(t, dir, "nobody")
	if got := runScript(t, s, waitTimeout, path); got != "passed" {
		t.Fatal(got)
	}
	if err := os.Chmod(path, 0o777); err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("%s is writable by other users (mode 0777): chmod go-w %s", path, path)
	if diff := cmp.Diff(want, runScript(t, s, waitTimeout, path)); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(
		spec.FieldErrors{{Pointer: "/command/0", Detail: want}},
		s.Check(Command{Line: []string{path}}),
	); diff != "" {
		t.Errorf("check (-want +got):\n%s", diff)
	}
}

func BenchmarkScript(b *testing.B) {
	dir := b.TempDir()
	path := filepath.Join(dir, "pass")
	err := errors.Join(
		os.Chmod(dir, 0o755),
		os.Chmod(filepath.Dir(dir), 0o755),
		os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755),
	)
	s := New(Config{
		Directory: dir,
		User:      "nobody",
		Limits:    Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 10_000},
	})
	if err := errors.Join(err, s.Run(b.Context(), Command{Line: []string{path}})); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := s.Run(b.Context(), Command{Line: []string{path}}); err != nil {
			b.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
}

func TestOutputIsBounded(t *testing.T) {
	t.Parallel()
	var h output
	for range 10 {
		if n, err := h.Write(bytes.Repeat([]byte("\n"), 1000)); n != 1000 || err != nil {
			t.Fatalf("wrote %d bytes: %v", n, err)
		}
	}
	if len(h.kept) != maxOutput {
		t.Errorf("kept %d bytes, want %d", len(h.kept), maxOutput)
	}
}

// noteIn returns an empty file that scripts can write to.
func noteIn(t *testing.T, dir string) string {
	t.Helper()
	f, err := os.CreateTemp(dir, "note")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Chmod(0o666), f.Close()); err != nil { // whatever the umask, because the script's user writes it
		t.Fatal(err)
	}
	return f.Name()
}

func readPID(t *testing.T, path string) int {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(data)))
	if err != nil {
		t.Fatalf("the script did not say which process it started: %v", err)
	}
	return pid
}

// awaitGone waits until a process has exited. It may still be a zombie.
func awaitGone(t *testing.T, pid int) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if errors.Is(err, fs.ErrNotExist) {
			return
		}
		if _, state, ok := strings.Cut(string(stat), ") "); ok && strings.HasPrefix(state, "Z") {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("process %d is still there: %s", pid, stat)
		}
	}
}
