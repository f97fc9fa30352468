package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// FRR is the routing daemon FRR on a host.
type FRR struct {
	host *Host
	dir  string
	root unpacked
	log  LogBuffer
}

// FindFRR returns an error with installation instructions if FRR is not found.
func FindFRR() error {
	_, err := findFRR()
	return err
}

func findFRR() (unpacked, error) { return findUnpacked("frr", "usr/lib/frr/bgpd") }

// FRRVersion returns FRR's version output.
func FRRVersion() (string, error) {
	root, err := findFRR()
	if err != nil {
		return "", err
	}
	cmd := exec.Command(root.file("usr/lib/frr/zebra"), "--version")
	cmd.Env = root.environment("frr")
	output, err := cmd.Output()
	return string(output), err
}

// StartFRR starts zebra and the given daemons with a configuration. They run until ctx is canceled.
func (h *Host) StartFRR(ctx context.Context, config string, daemons ...string) (*FRR, error) {
	root, err := findFRR()
	if err != nil {
		return nil, err
	}
	f := &FRR{host: h, root: root}
	if f.dir, err = os.MkdirTemp(h.network.Dir(), h.name+"-frr-"); err != nil {
		return nil, fmt.Errorf("start FRR on %s: %w", h.name, err)
	}
	groups, err := os.ReadFile("/etc/group")
	if err != nil {
		return nil, fmt.Errorf("start FRR on %s: %w", h.name, err)
	}
	for name, text := range map[string]string{"frr.conf": config, "group": withVTYGroup(string(groups)),
		"vtysh.conf": "username root nopassword\n"} {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600); err != nil {
			return nil, fmt.Errorf("start FRR on %s: %w", h.name, err)
		}
	}
	for _, daemon := range append([]string{"zebra"}, daemons...) {
		if err := f.start(ctx, daemon); err != nil {
			return nil, fmt.Errorf("start %s on %s: %w", daemon, h.name, err)
		}
	}
	return f, nil
}

// withVTYGroup returns the contents of /etc/group with root as a member of frrvty, which FRR's daemons require. It
// replaces the entry that an installed FRR package has added, because lookups stop at the first match.
func withVTYGroup(groups string) string {
	var result strings.Builder
	result.WriteString("frrvty:x:65000:root\n")
	for line := range strings.Lines(groups) {
		if !strings.HasPrefix(line, "frrvty:") {
			result.WriteString(line)
		}
	}
	return result.String()
}

// frrStartTimeout bounds the wait for a daemon's command socket.
const frrStartTimeout = time.Minute

// start starts a daemon, and waits until it accepts commands.
func (f *FRR) start(ctx context.Context, daemon string) error {
	argv := []string{f.root.file("usr/lib/frr/" + daemon), "--log", "stdout", "--log-level", "informational",
		"-f", filepath.Join(f.dir, "frr.conf"), "-i", filepath.Join(f.dir, daemon+".pid"), "-z", filepath.Join(f.dir, "zserv"),
		"--vty_socket", f.dir, "-u", "root", "-g", "root", "-P", "0"}
	if daemon == "bgpd" {
		argv = append(argv, "-p", "179")
	}
	if daemon == "bfdd" {
		argv = append(argv, "--bfdctl", filepath.Join(f.dir, "bfdctl"))
	}
	cmd := f.command(ctx, argv...)
	cmd.Stdout, cmd.Stderr = &f.log, &f.log
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	ctx, cancel := context.WithTimeout(ctx, frrStartTimeout)
	defer cancel()
	for {
		if _, err := os.Stat(filepath.Join(f.dir, daemon+".vty")); err == nil {
			return nil
		}
		select {
		case err := <-ended:
			return fmt.Errorf("it ended: %w\n%s", err, f.log.String())
		case <-ctx.Done():
			return fmt.Errorf("it takes no commands: %w\n%s", context.Cause(ctx), f.log.String())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// command runs an FRR program with its libraries and group, and without a password prompt.
func (f *FRR) command(ctx context.Context, argv ...string) *exec.Cmd {
	script := "mount --bind " + filepath.Join(f.dir, "group") + " /etc/group && mount -t tmpfs tmpfs /etc/pam.d && " +
		"printf 'auth sufficient pam_rootok.so\naccount sufficient pam_rootok.so\n' >/etc/pam.d/frr && exec \"$@\""
	cmd := f.host.Command(ctx, append([]string{"unshare", "--mount", "sh", "-c", script, "frr"}, argv...)...)
	cmd.Env = f.root.environment("frr")
	return cmd
}

// Run sends commands to a daemon in order, as vtysh does, and returns the output.
func (f *FRR) Run(ctx context.Context, daemon string, commands ...string) (string, error) {
	argv := []string{f.root.file("usr/bin/vtysh"), "--vty_socket", f.dir, "--config_dir", f.dir, "-d", daemon}
	for _, c := range commands {
		argv = append(argv, "-c", c)
	}
	output, err := f.command(ctx, argv...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s\n%s", strings.Join(commands, "; "), err, output, f.log.String())
	}
	return string(output), nil
}

// Log returns what the daemons have logged.
func (f *FRR) Log() string { return f.log.String() }
