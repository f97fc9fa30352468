package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

const plainInstance = `vrrp_instance web {
	interface eth0
	virtual_router_id 51
	priority 150
	virtual_ipaddress {
		192.0.2.100/24
	}
}
`

// names returns the files in a directory.
func names(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	all := make([]string, len(entries))
	for i, e := range entries {
		all[i] = e.Name()
	}
	return all
}

func TestConvertExitStatusShowsWhetherReviewIsNeeded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	plain, odd := file("plain.conf", plainInstance), file("odd.conf", strings.Replace(plainInstance, "priority", "prioritiy", 1))
	run := func(arguments ...string) (stdout, stderr string, err error) {
		var out, diagnostics bytes.Buffer
		root := rootCommand()
		root.SetArgs(append([]string{"convert"}, arguments...))
		root.SetOut(&out)
		root.SetErr(&diagnostics)
		err = root.ExecuteContext(t.Context())
		return out.String(), diagnostics.String(), err
	}

	out, _, err := run("lb1=" + plain)
	if err != nil || !strings.Contains(out, "lb1 = { priority = 150 }") {
		t.Errorf("a plain file: %v\n%s", err, out)
	}
	_, diagnostics, err := run(file("routine.conf", "global_defs {\nrouter_id a\nsmtp_server ::1\n}\n"+strings.Replace(plainInstance, "priority", "state MASTER\npriority", 1)))
	if err != nil || diagnostics != "Not needed, and omitted: mail settings, router_id, state\n" {
		t.Errorf("routine remarks: %v\n%s", err, diagnostics)
	}
	_, diagnostics, err = run(odd)
	if !errors.Is(err, exitNeedsReview) || !strings.Contains(diagnostics, odd+":4: prioritiy 150: keepalived ignores this word: priority was probably intended") {
		t.Errorf("a misspelt word: %v\n%s", err, diagnostics)
	}
	if out, _, err = run("--json", odd); !errors.Is(err, exitNeedsReview) || !strings.Contains(out, `"line": 4`) {
		t.Errorf("--json: %v\n%s", err, out)
	}
	if _, _, err = run(file("other.conf", "frontend web\n")); err == nil || errors.Is(err, exitNeedsReview) {
		t.Errorf("another program's file: %v", err)
	}
	if _, _, err = run(plain, "--out", filepath.Join(dir, "lvs")); err != nil {
		t.Error(err)
	}
	if _, _, err = run(plain, "--out", filepath.Join(dir, "lvs")); err == nil || !strings.Contains(err.Error(), "main.tf already exists") {
		t.Errorf("the second time into a directory: %v", err)
	}
	if files := names(t, filepath.Join(dir, "lvs")); !slices.Equal(files, []string{"main.tf", "variables.tf"}) {
		t.Errorf("a plain file becomes %q", files)
	}
	notifying := file("notifying.conf", strings.Replace(plainInstance, "priority", "notify /etc/keepalived/tell.sh\n\tpriority", 1))
	if _, _, err = run(notifying, "--out", filepath.Join(dir, "with-programs")); !errors.Is(err, exitNeedsReview) {
		t.Errorf("a program: %v", err)
	}
	if files := names(t, filepath.Join(dir, "with-programs")); !slices.Contains(files, "programs.hcl") {
		t.Errorf("a file with a program becomes %q", files)
	}
	if _, _, err = run(plain, "--json", "--out", filepath.Join(dir, "other")); err == nil {
		t.Error("--json writes no directory, and --out is ignored in silence")
	}
}

func TestConvertWritesAPasswordOnlyToAPrivateFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	conf, out := filepath.Join(dir, "keepalived.conf"), filepath.Join(dir, "out")
	text := strings.Replace(plainInstance, "priority", "notify \"/usr/bin/redis-cli -a lantern ping\"\n\tpriority", 1)
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, args := range [][]string{{conf}, {conf, "--json"}, {conf, "--out", out}} {
		var terminal strings.Builder
		cmd := convertCommand()
		cmd.SetArgs(args)
		cmd.SetOut(&terminal)
		cmd.SetErr(&terminal)
		if err := cmd.Execute(); !errors.Is(err, exitNeedsReview) || strings.Contains(terminal.String(), "lantern") {
			t.Errorf("%q: %v\n%s", args, err, &terminal)
		}
	}

	for name, private := range map[string]bool{"main.tf": false, "variables.tf": false, "programs.hcl": true} {
		content, errRead := os.ReadFile(filepath.Join(out, name))
		info, errStat := os.Stat(filepath.Join(out, name))
		if err := errors.Join(errRead, errStat); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(content), "lantern") != private || private && info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %v:\n%s", name, info.Mode(), content)
		}
	}
}

func TestConvertExitsOnASignal(t *testing.T) {
	t.Parallel()
	const variable = "LVS_TEST_CONVERT"
	if file := os.Getenv(variable); file != "" {
		os.Args = []string{"lvs-agent", "convert", file}
		main()
		return
	}
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+pipe)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	input, err := os.OpenFile(pipe, os.O_WRONLY, 0) // it returns once convert reads
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = input.Close() }()
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err == nil || err.Error() != "signal: terminated" {
		t.Errorf("convert exited with %v", err)
	}
}
