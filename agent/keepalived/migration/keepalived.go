// Package migration finds the keepalived that runs on this host, keeps the agent off its VIPs, and decides whether it may
// stop. It does not depend on a running agent.
package migration

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ErrNotRunning means that no keepalived runs in this network namespace.
var ErrNotRunning = errors.New("keepalived is not running on this host")

// Keepalived is a running keepalived.
type Keepalived struct {
	// Input is its configuration file.
	Input     keepalived.Input
	processes []process.Process
}

// Find returns this host's keepalived, or ErrNotRunning.
func Find() (*Keepalived, error) {
	running, err := process.Find("keepalived")
	if err != nil {
		return nil, fmt.Errorf("list the running programs: %w", err)
	}

	// Any user can give a process that name, and its file decides which programs init allows.
	running = slices.DeleteFunc(running, func(p process.Process) bool {
		status, err := p.NewStatus()
		return err != nil || status.UIDs[0] != 0
	})
	if len(running) == 0 {
		return nil, ErrNotRunning
	}

	arguments := running[0].Arguments
	input := keepalived.Input{
		Director:   cmp.Or(configID(arguments), shortHostName()),
		File:       ConfigFile(arguments),
		ScriptUser: scriptUser(),
	}
	return &Keepalived{Input: input, processes: running}, nil
}

// HostID is what keepalived compares @ conditions with: its --config-id, or else the host's name up to the first dot.
func HostID() string {
	if running, err := Find(); err == nil {
		return running.Input.Director
	}
	return shortHostName()
}

// configIDOption matches --config-id, and -i after any options without a value. Its group is the value, if that is attached.
var configIDOption = regexp.MustCompile(`^(?:--config-id=?|-[PCBlDdnRVIXGxaem]*i)(.*)$`)

// configID returns the --config-id of a keepalived process, or "".
func configID(arguments []string) (id string) {
	for i, argument := range arguments {
		switch match := configIDOption.FindStringSubmatch(argument); {
		case match == nil:
		case match[1] != "":
			id = match[1]
		case i+1 < len(arguments):
			id = arguments[i+1]
		}
	}
	return id
}

// scriptUser returns the user that runs scripts for which keepalived.conf names none.
func scriptUser() string {
	if found, err := user.Lookup("keepalived_script"); err == nil {
		return found.Username
	}
	return "root"
}

func shortHostName() string {
	name, _ := os.Hostname()
	name, _, _ = strings.Cut(name, ".")
	if spec.ValidateName(name) != nil {
		return "d1"
	}
	return name
}

// Expect reads its configuration.
func (k *Keepalived) Expect() (*keepalived.Expected, error) {
	return keepalived.Expect([]keepalived.Input{k.Input})
}

// vrrpPIDFiles are where the builds of keepalived record their VRRP process.
var vrrpPIDFiles = []string{"/run/vrrp.pid", "/run/keepalived/vrrp.pid", "/run/keepalived_vrrp.pid"}

func (k *Keepalived) vrrpProcess() (process.Process, error) {
	for _, file := range vrrpPIDFiles {
		text, _ := os.ReadFile(file) // a missing file matches no process
		i := slices.IndexFunc(k.processes, func(p process.Process) bool { return strconv.Itoa(p.PID) == strings.TrimSpace(string(text)) })
		if i >= 0 {
			return k.processes[i], nil
		}
	}
	return process.Process{}, fmt.Errorf("none of %s names keepalived's VRRP process: lower keepalived's priority until the VIPs "+
		"have left, and try again", strings.Join(vrrpPIDFiles, ", "))
}

// Resign makes keepalived give up its VIPs, and leaves its other processes suspended for the caller to kill. A normal stop would
// empty the IPVS table while clients still arrive, which resets their connections.
func (k *Keepalived) Resign() error {
	vrrp, err := k.vrrpProcess()
	if err != nil {
		return err
	}

	// The main process would restart the VRRP process, or stop the others.
	for _, p := range k.processes {
		if p.PID != vrrp.PID {
			_ = syscall.Kill(p.PID, syscall.SIGSTOP) // it may have exited
		}
	}

	if err := syscall.Kill(vrrp.PID, syscall.SIGTERM); err != nil {
		return k.resume(err)
	}
	for deadline := time.Now().Add(resignTimeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if arguments, _ := vrrp.CmdLine(); len(arguments) == 0 { // it has exited
			return nil
		}
	}
	return k.resume(fmt.Errorf("it still runs after %s", resignTimeout))
}

// resignTimeout is far more than the second that keepalived's VRRP process takes to exit.
const resignTimeout = 30 * time.Second

// resume undoes the suspension after Resign has failed.
func (k *Keepalived) resume(cause error) error {
	for _, p := range k.processes {
		_ = syscall.Kill(p.PID, syscall.SIGCONT) // it may have exited
	}
	return fmt.Errorf("stop keepalived's VRRP process: %w: see journalctl -u keepalived", cause)
}

// ConfigFile returns the configuration file of a keepalived process.
func ConfigFile(arguments []string) string {
	for i, a := range arguments {
		fileFollows := a == "-f" || a == "--use-file"
		switch {
		case fileFollows && i+1 < len(arguments):
			return arguments[i+1]
		case strings.HasPrefix(a, "--use-file="):
			return strings.TrimPrefix(a, "--use-file=")
		}
	}
	return "/etc/keepalived/keepalived.conf"
}
