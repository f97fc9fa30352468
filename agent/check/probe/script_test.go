package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// scriptNetwork returns a Network with a shell script in its directory, and the script's path.
func scriptNetwork(t *testing.T, body string) (n Network, path string) {
	t.Helper()
	dir := t.TempDir()
	for _, above := range []string{dir, filepath.Dir(dir)} { // scripts may run as another user than the test
		if err := os.Chmod(above, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	path = filepath.Join(dir, "script")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body), 0o755); err != nil {
		t.Fatal(err)
	}
	programs := sandbox.New(sandbox.Config{
		Directory: dir,
		User:      "nobody",
		Limits:    sandbox.Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 10_000},
	})
	t.Cleanup(func() {
		if err := programs.Close(); err != nil {
			t.Error(err)
		}
	})
	return Network{Sandbox: programs}, path
}

// Tests that write and run programs are not parallel. A child of another test may still have the file open for writing
// between fork and exec, and then it cannot be executed.
func TestScriptResults(t *testing.T) {
	for name, tt := range map[string]struct {
		body    string
		timeout time.Duration
		want    string
	}{
		"passes": {"exit 0", longTimeout, "passed"},
		"fails":  {"echo no database; exit 3", longTimeout, "exit status 3: no database"},
		"hangs":  {"sleep 60", shortTimeout, "killed after the timeout of 100ms"},
	} {
		t.Run(name, func(t *testing.T) {
			n, path := scriptNetwork(t, tt.body)
			ctx, cancel := WithTimeout(t.Context(), tt.timeout)
			defer cancel()
			if diff := cmp.Diff(tt.want, text(n.Script(ctx, spec.CheckScript{Command: []string{path}}))); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

// killall -0 haproxy is a common check script, and cannot work without the right to signal the process.
func TestScriptWithoutTheRightToSignalGetsAdvice(t *testing.T) {
	const remedy = `; a script cannot signal the processes of other users: to check that one is running, use process = "NAME" instead of the command`
	for body, want := range map[string]bool{
		"echo 'haproxy(812): Operation not permitted'; echo 'haproxy: no process found'; exit 1": true,
		"echo '/script: line 2: kill: (812) - Operation not permitted'; exit 1":                  true,
		"killall -0 no-such-program 2>/dev/null || exit 1":                                       true,
		"echo 'haproxy: no process found'; exit 1 # killall -0 haproxy":                          false,
		"# killall -0 haproxy\nexit 1":                                                           false,
		"echo 'socket: Operation not permitted'; exit 1":                                         false,
	} {
		n, path := scriptNetwork(t, body)
		ctx, cancel := WithTimeout(t.Context(), longTimeout)
		err := n.Script(ctx, spec.CheckScript{Command: []string{path}})
		cancel()
		if err == nil || strings.Contains(err.Error(), remedy) != want {
			t.Errorf("%s: %v", body, err)
		}
	}
}

func TestCommandThatLooksForAProcessGetsAdvice(t *testing.T) {
	t.Parallel()
	for want, command := range map[string][]string{
		`; or write process = "haproxy" instead of the command, which passes while it runs`: {"/usr/bin/killall", "-0", "haproxy"},
		"": {"/etc/lvs-agent/scripts/ping", "192.0.2.1"},
	} {
		if got := SuggestProcess(command); got != want {
			t.Errorf("%v: %q, want %q", command, got, want)
		}
	}
}

// An argument without a known placeholder arrives unchanged, so the reason hides it.
func TestScriptGetsTheServerInItsEnvironmentAndArguments(t *testing.T) {
	n, path := scriptNetwork(t, `echo "$LVS_VIRTUAL_SERVER $LVS_SERVER_ADDRESS $LVS_SERVER_PORT $*"; exit 1`)
	for server, want := range map[string]string{
		"192.0.2.21:80":     "exit status 1: web 192.0.2.21 80 http://192.0.2.21:80/ (hidden)",
		"[2001:db8::1]:443": "exit status 1: web 2001:db8::1 443 http://2001:db8::1:443/ (hidden)",
	} {
		ctx, cancel := WithTimeout(t.Context(), longTimeout)
		defer cancel()
		got := text(
			n.Server(
				ctx,
				ServerCheck{Server: key(server), Script: &ServerScript{
					Name: "env", Command: []string{path, "http://${address}:${port}/", "${path}"},
				}},
			),
		)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("reason (-want +got):\n%s", diff)
		}
	}
}

func TestScriptSetsTheWeight(t *testing.T) {
	for name, tt := range map[string]struct {
		status  int
		dynamic bool
		weight  *int
		failure error
	}{
		"its own":              {0, true, nil, nil},
		"none":                 {2, true, new(0), nil},
		"some":                 {12, true, new(10), nil},
		"the most":             {255, true, new(253), nil},
		"a failure":            {1, true, nil, errors.New("exit status 1")},
		"nothing, if not told": {12, false, nil, errors.New("exit status 12")},
	} {
		t.Run(name, func(t *testing.T) {
			n, path := scriptNetwork(t, fmt.Sprintf("exit %d", tt.status))
			ctx, cancel := WithTimeout(t.Context(), longTimeout)
			defer cancel()
			check := ServerCheck{
				Server: key("192.0.2.21:80"),
				Script: &ServerScript{Name: "load", Command: []string{path}, DynamicWeight: tt.dynamic},
			}
			run := func() Result {
				return new(Notes).Run(ctx, func(ctx context.Context) error { return n.Server(ctx, check) })
			}
			if got := run(); text(got.Err) != text(tt.failure) || !cmp.Equal(got.Weight, tt.weight) {
				t.Errorf("alone: %+v", got)
			}

			check.TCP = &spec.TCPCheck{}
			check.Server = key(probetest.ClosedPort(t))
			want := "tcp: connection refused"
			if tt.failure != nil {
				want += "; script: " + tt.failure.Error()
			}
			if got := run(); text(got.Err) != want || got.Weight != nil {
				t.Errorf("beside a check that fails: %+v, want %q", got, want)
			}
		})
	}
}
