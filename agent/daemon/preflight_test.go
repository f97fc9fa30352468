package daemon

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func TestCheckStartFindsStartupProblems(t *testing.T) {
	t.Setenv("PATH", "") // without systemctl there is no service, whose user could not read what the test writes
	dir := t.TempDir()
	file := filepath.Join(dir, "agent.hcl")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = busy.Close() })
	const free = "listen = \"127.0.0.1:0\"\n"
	for name, tt := range map[string]struct{ text, want string }{
		"nothing":                 {free, ""},
		"missing certificate":     {free + "tls {\n cert_file = \"/none/server.pem\"\n key_file = \"/none/key.pem\"\n}", "open /none/server.pem: no such file"},
		"missing tokens":          {free + "auth {\n token_file = \"/none/tokens\"\n}", "open /none/tokens: no such file"},
		"metrics of nobody":       {free + "metrics {\n listen = \"192.0.2.99:9750\"\n}", "no network interface has that address yet"},
		"port that is in use":     {fmt.Sprintf("listen = %q", busy.Addr()), "ss -tlnp shows by which process"},
		"missing state directory": {free + "state_dir = \"/none/state\"", "state_dir: write to /none/state: no such file"},
	} {
		if !strings.Contains(tt.text, "state_dir") {
			tt.text += fmt.Sprintf("\nstate_dir = %q\n", dir)
		}
		c, err := config.Parse("agent.hcl", []byte(tt.text))
		if err != nil {
			t.Fatal(name, err)
		}
		errs := CheckStart(t.Context(), file, c)
		if tt.want == "" && len(errs) > 0 || tt.want != "" && (len(errs) != 1 || !strings.Contains(errs[0].Error(), tt.want)) {
			t.Errorf("%s: %v, want %q", name, errs, tt.want)
		}
	}
}

func TestEveryForbiddenTLSFileIsNamed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files := httpserver.TLSFiles{Cert: dir + "/server.pem", Key: dir + "/server-key.pem", ClientCA: dir + "/ca.pem"}
	paths := []string{files.Cert, files.Key, files.ClientCA}
	for _, path := range paths {
		if err := os.WriteFile(path, nil, 0); err != nil {
			t.Fatal(err)
		}
	}

	found := make(chan []error)
	go func() {
		runtime.LockOSThread()   // the thread ends with this goroutine
		_ = unix.Setfsuid(65534) // only root may, and only root has to
		found <- checkTLS(files)
	}()

	report := fmt.Sprint(<-found)
	for _, path := range paths {
		if !strings.Contains(report, path+": permission denied") {
			t.Errorf("%s is missing in %s", path, report)
		}
	}
}

func TestOmittedAccessIsReported(t *testing.T) {
	t.Parallel()
	const withCA = "tls {\n cert_file = \"/c\"\n key_file = \"/k\"\n client_ca_file = \"/a\"\n}\n"
	for text, want := range map[string]string{
		"":                     "use unix:///var/lib/lvs-agent/api.sock as root",
		`dataplane = "memory"`: `set listen = "unix:///PATH"`,
		withCA:                 "auth.clients is not set",

		`listen = "unix:///run/lvs-agent/agent.sock"`:      "",
		`auth { token_file = "/t" }`:                       "",
		withCA + `auth { clients = { deploy = "write" } }`: "",
	} {
		c, err := config.Parse("agent.hcl", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := OmittedAccess(c); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// agent.hcl may name certificates and the token file by relative paths, whose parents never lead to the root.
func TestDeniedRelativePathIsExplained(t *testing.T) {
	t.Parallel()
	denied := &fs.PathError{Op: "open", Path: "server-key.pem", Err: fs.ErrPermission}

	explained := make(chan error, 1)
	go func() { explained <- explainDenied(denied, "lvs-agent") }()

	select {
	case err := <-explained:
		if want := "chown lvs-agent: server-key.pem"; !strings.HasSuffix(err.Error(), want) {
			t.Errorf("the error is %q, want the advice %q", err, want)
		}
	case <-time.After(10 * time.Second):
		t.Fatal("the search for the closed directory does not end")
	}
}
