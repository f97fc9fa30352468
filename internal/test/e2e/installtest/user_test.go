package installtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

const (
	root = "../../../.."
	// commitTime is the time of the test repositories' first commit, and commitVersion the provider version that it yields.
	commitTime    = "2020-01-02T05:04:05+02:00"
	commitVersion = "0.10.20200102030405"
)

// user runs shell scripts in an empty home directory. Only PATH and Go's toolchain and caches are inherited.
type user struct {
	home string
	env  []string
}

func newUser(t *testing.T, env ...string) *user {
	t.Helper()
	checkout, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE", "GOMODCACHE", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	goEnv, home := strings.Split(string(output), "\n"), t.TempDir()
	return &user{home: home, env: append([]string{
		"HOME=" + home, "CHECKOUT=" + checkout, "TZ=EST5", "CHECKPOINT_DISABLE=1",
		"GOCACHE=" + goEnv[0], "GOMODCACHE=" + goEnv[1], "PATH=" + goEnv[2] + "/bin:" + os.Getenv("PATH"), "GOPROXY=off",
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@localhost", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@localhost",
		"GIT_COMMITTER_DATE=" + commitTime,
		"MAKEFLAGS=GOTOOLCHAIN=local", // the test's own Go, even if it is unpatched
	}, env...)}
}

// try runs a script, confirms its prompt, and kills what it leaves in the background.
func (u *user) try(t *testing.T, script string) (string, error) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = u.home, u.env
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader("yes\n"), log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	err = cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	return strings.TrimSpace(read(t, log.Name())), err
}

// run runs a script that must succeed and print each of the texts.
func (u *user) run(t *testing.T, script string, want ...string) string {
	t.Helper()
	output, err := u.try(t, script)
	if err != nil {
		t.Fatalf("%s\n%v:\n%s", script, err, output)
	}
	for _, text := range want {
		if !strings.Contains(output, text) {
			t.Fatalf("%s\ndid not print %q:\n%s", script, text, output)
		}
	}
	return output
}

// reject runs a script that must fail with the message.
func (u *user) reject(t *testing.T, script, message string) {
	t.Helper()
	if output, err := u.try(t, script); err == nil || !strings.Contains(output, message) {
		t.Errorf("%s\nshould fail with %q, got %v:\n%s", script, message, err, output)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
