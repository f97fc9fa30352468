package main

import (
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

func TestStatusWithoutRootNamesSudo(t *testing.T) {
	t.Parallel()
	denied := explainLocal(&fs.PathError{Op: "open", Path: defaultConfigFile, Err: syscall.EACCES})

	want := `it is unknown whether clients are served
CAUSE: only root can query the agent on this host (open /etc/lvs-agent/agent.hcl: permission denied)
NEXT: on this host, run: sudo lvs-agent status --cluster`
	if got := asStatus(denied, defaultConfigFile).Error(); got != want {
		t.Errorf("got:\n%s", got)
	}
	if got := asStatus(denied, "/a b").Error(); got != want+" --config '/a b'" {
		t.Errorf("with another file:\n%s", got)
	}
}

func TestSocketOfAKilledAgentMeansThatItIsNotRunning(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "agent.hcl")
	if err := os.WriteFile(file, []byte("state_dir = "+strconv.Quote(dir)), 0o600); err != nil {
		t.Fatal(err)
	}

	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, "api.sock")})
	if err != nil {
		t.Fatal(err)
	}
	socket.SetUnlinkOnClose(false)
	_ = socket.Close()

	for name, want := range map[string]string{"status": "\nNEXT: on this host, run: ", "history": "the agent is not running on this host"} {
		_, err := command(t, name, "--config", file)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasSuffix(err.Error(), "systemctl status lvs-agent") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
