package check

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trackFile returns Files that allow one file, which does not exist yet.
func trackFile(t *testing.T) (files *Files, path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "maintenance")
	files = NewFiles([]string{path})
	t.Cleanup(func() { mustSucceed(t, files.Close()) })
	return files, path
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantFileResult(t *testing.T, files *Files, path, want string) {
	t.Helper()
	if got := text(Network{Files: files}.Script(t.Context(), spec.CheckScript{File: path})); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFileValuesAreThoseOfStrtol(t *testing.T) {
	t.Parallel()
	for want, texts := range map[fileValue][]string{
		fileEmpty:      {""},
		fileZero:       {"0", "0\n", "\n", "-0", "000", "down", "x1", "0x", "0x0", "08", "0.5", "- 1", "0b1", "0_1", "0 1", "\x001"},
		fileNonzero:    {"1", "1\n", " \t\n\v\f\r1", "-1", "+7", "0xA", "010", "1 reason", "1_000", "2147483648", "-2147483648"},
		fileOutOfRange: {"2147483649", "-2147483649", "99999999999999999999"},
	} {
		for _, text := range texts {
			if got := parseFileValue([]byte(text)); got != want {
				t.Errorf("%q is %d, want %d", text, got, want)
			}
		}
	}
}

func TestTrackedFileFailsOnlyWithANonzeroNumber(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	fails := path + " contains a nonzero number"
	wantFileResult(t, files, path, "passed")
	for _, step := range [][2]string{
		{"4711 secret", fails}, {"9999999999", fails}, {"", "passed"}, {"9999999999", "passed"}, {"-1", fails}, {"down", "passed"},
	} {
		mustSucceed(t, os.WriteFile(path, []byte(step[0]), 0o644))
		files.readEvents()
		wantFileResult(t, files, path, step[1])
	}
}

// "echo 1 >file" empties the file first. A director that is out must not come back for that moment.
func TestTrackedFileKeepsItsValueWhileItIsRewritten(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	fails := path + " contains a nonzero number"
	mustSucceed(t, os.WriteFile(path, []byte("1"), 0o644))
	wantFileResult(t, files, path, fails)
	file, err := os.Create(path)
	mustSucceed(t, err)
	wantFileResult(t, files, path, fails)
	changed := files.nextChange(path)
	mustSucceed(t, file.Close())
	<-changed
	wantFileResult(t, files, path, "passed")
}

func TestOnlyAllowedRegularFilesAreRead(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	other := path + ".other"
	mustSucceed(t, os.WriteFile(other, []byte("0"), 0o644))
	rejects := func(path, want string) {
		t.Helper()
		wantFileResult(t, files, path, want)
		if errs := files.Check(path); len(errs) != 1 || errs[0] != (spec.FieldError{Pointer: "/file", Detail: want}) {
			t.Errorf("Check returns %v, want %s", errs, want)
		}
	}
	const unlisted = " is not a tracked file on this director: add it to tracked_files in agent.hcl, and run systemctl reload lvs-agent"
	rejects(other, other+unlisted)
	rejects(path+".missing", path+".missing"+unlisted)
	for _, create := range []func() error{
		func() error { return os.Symlink(other, path) },
		func() error { return unix.Mkfifo(path, 0o644) },
		func() error { return os.Mkdir(path, 0o755) },
	} {
		mustSucceed(t, create())
		rejects(path, path+" is not a regular file: symbolic links, directories, FIFOs and devices cannot be tracked")
		mustSucceed(t, os.Remove(path))
	}
	files.Allow([]string{other})
	wantFileResult(t, files, other, "passed")
	rejects(path, path+unlisted)
}

// The interval is much longer than the test, so the notifications must come from the kernel.
func TestChangeOfATrackedFileStartsARound(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	script := spec.CheckScript{File: path, Interval: spec.Duration(time.Hour), Timeout: spec.Duration(time.Minute), Rise: 1, Fall: 1}
	d := checked(cluster(one), func(v *spec.HealthCheck) {
		*v = spec.HealthCheck{Script: &spec.ScriptCheck{Name: "out"}, Interval: script.Interval, Timeout: script.Timeout, Rise: 1, Fall: 1}
	})
	d.CheckScripts["out"] = script
	var c *Checker
	changes := make(chan struct{}, 100)
	start := func(h Handover) (stop func()) {
		c = New(Config{Prober: Network{Files: files}, Files: files, Changed: func(...string) { changes <- struct{}{} }})
		c.TakeOver(h)
		c.Set(d)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- c.Run(ctx) }()
		return func() { cancel(); mustSucceed(t, <-ended) }
	}
	await := func(want spec.Health, err error) {
		t.Helper()
		mustSucceed(t, err)
		for deadline := time.After(longTimeout); ; {
			passing, known := c.Script("out")
			health, _ := c.Server(key(one))
			if known && passing == (want == spec.Healthy) && health == want {
				return
			}
			select {
			case <-changes:
			case <-deadline:
				t.Fatalf("the script passes: %t, the server is %s; want %s", passing, health, want)
			}
		}
	}
	stop := start(Handover{})
	await(spec.Healthy, nil)
	await(spec.Unhealthy, os.WriteFile(path, []byte("1"), 0o644))
	await(spec.Healthy, os.WriteFile(path, nil, 0o644))
	await(spec.Unhealthy, errors.Join(os.WriteFile(path+".new", []byte("1"), 0o644), os.Rename(path+".new", path)))
	stop()
	stop = start(c.Snapshot())
	await(spec.Healthy, os.Remove(path))
	files.Allow(nil)
	await(spec.Unhealthy, nil)
	stop()
}
