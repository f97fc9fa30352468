package machine

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/uml"
)

// Machine is a Debian VM on a Network, with systemd, a disk and its own IPVS kernel. It runs as an ordinary process
// (user-mode Linux) and boots in a few seconds. Unlike a Host, it shares no files, users, processes or modules with the
// system that it runs on, so it can test packages, units, users and reboots.
//
// systemd-networkd manages its interfaces: eth0, and eth1 and up for additional networks. It accepts commands from early
// boot until shutdown, even while its links are cut.
type Machine struct {
	name      string
	network   *lab.Network
	dir       string // contains the disk and share
	share     string // shared directory, mounted at /run/lab
	memory    string
	bare      bool   // without a disk
	stock     *Stock // nil for user-mode Linux
	cloudInit bool
	// interfaceNames replace the names eth0, eth1 and so on.
	interfaceNames []string

	mu     sync.Mutex
	cables []*cable
	kernel *uml.Kernel // nil while the power is off
	off    context.CancelFunc
	line   *commandChannel
	// terminal is the VM's ttyS1, for Shell.
	terminal net.Conn
}

// machineMemory is enough for a director and debugging tools. The host allocates only what is used.
const machineMemory = "512M"

// Add adds a VM with the given addresses on eth0. Call PowerOn to boot it.
func Add(n *lab.Network, name string, addresses ...netip.Prefix) (*Machine, error) {
	m := &Machine{name: name, network: n, dir: filepath.Join(n.Dir(), "machine-"+name), memory: machineMemory}
	m.share = filepath.Join(m.dir, "share")
	if err := os.MkdirAll(m.share, 0o755); err != nil {
		return nil, fmt.Errorf("add machine %s: %w", name, err)
	}
	m.PlugInto(n, addresses...)
	return m, nil
}

// Start is Add and PowerOn for tests. It returns when the VM has booted.
func Start(t lab.TB, n *lab.Network, name string, addresses ...string) *Machine {
	t.Helper()
	m, err := Add(n, name, lab.Prefixes(t, addresses)...)
	if err == nil {
		err = PowerOn(t.Context(), m)
	}
	if err != nil {
		t.Fatalf("%v", err)
	}
	return m
}

// PowerOn boots VMs concurrently, and waits until all have booted.
func PowerOn(ctx context.Context, machines ...*Machine) error {
	var booting errgroup.Group
	for _, m := range machines {
		booting.Go(func() error {
			if err := m.PowerOn(ctx); err != nil {
				return err
			}
			return m.WaitBooted(ctx)
		})
	}
	return booting.Wait()
}

// Name returns the VM's name, which is also its hostname.
func (m *Machine) Name() string { return m.name }

// PowerOn boots the VM. It returns when the VM accepts commands, which is before its services start.
func (m *Machine) PowerOn(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kernel != nil {
		return fmt.Errorf("power %s on: it is on", m.name)
	}
	if err := m.boot(ctx); err != nil {
		return fmt.Errorf("power %s on: %w", m.name, err)
	}
	if err := m.line.waitForBoot(ctx, 1); err != nil {
		return fmt.Errorf("power %s on: %w; its console:\n%s", m.name, err, m.kernel.Console.String())
	}
	return nil
}

//go:embed serve.sh
var machineServe []byte

// launcher starts a kernel that runs until alive is canceled. The files are its descriptors from 3 on: ttyS0, ttyS1, and a
// tap for each cable.
type launcher func(alive context.Context, files []*os.File) (*uml.Kernel, error)

// firstTap is the descriptor of the first cable's tap.
const firstTap = 5

// umlLauncher prepares a boot of user-mode Linux.
func (m *Machine) umlLauncher(ctx context.Context) (launcher, error) {
	library, err := uml.PtraceLibrary(ctx, m.dir)
	if err != nil {
		return nil, err
	}
	root := m.disk
	if m.bare {
		root = m.hostFiles
	}
	words, err := root(ctx)
	if err != nil {
		return nil, err
	}
	words = append(words, "mem="+m.memory, "uml_dir="+filepath.Join(m.dir, "uml"), "ssl0=fd:3", "ssl1=fd:4")
	for i, c := range m.cables {
		words = append(words, fmt.Sprintf("vec%d:transport=fd,fd=%d,vec=0,mac=%s", i, firstTap+i, c.mac))
	}
	return func(alive context.Context, files []*os.File) (*uml.Kernel, error) {
		return uml.Start(alive, m.network.Do, library, files, words...)
	}, nil
}

func (m *Machine) boot(ctx context.Context) error {
	if err := os.WriteFile(filepath.Join(m.share, "serve"), machineServe, 0o644); err != nil {
		return err
	}
	prepare := m.umlLauncher
	if m.stock != nil {
		prepare = m.qemuLauncher
	}
	launch, err := prepare(ctx)
	if err != nil {
		return err
	}
	line, itsLine, err := socketPair()
	if err != nil {
		return err
	}
	defer func() { _ = itsLine.Close() }()
	terminal, itsTerminal, err := socketPair()
	if err != nil {
		return err
	}
	defer func() { _ = itsTerminal.Close() }()
	files := []*os.File{itsLine, itsTerminal}
	for _, c := range m.cables {
		tap, err := c.plugIn()
		if err != nil {
			return err
		}
		defer func() { _ = tap.Close() }()
		files = append(files, tap)
	}
	alive, off := context.WithCancel(context.WithoutCancel(ctx))
	m.kernel, err = launch(alive, files)
	if err != nil {
		off()
		m.kernel = nil
		return errors.Join(err, line.Close(), terminal.Close())
	}
	for _, tap := range files[2:] {
		if err := setNonblocking(tap); err != nil {
			off()
			return err
		}
	}
	m.off = off
	m.terminal = terminal
	m.line = newCommandChannel(line, m.share)
	return nil
}

// disk returns the kernel arguments for booting from the VM's own disk.
func (m *Machine) disk(ctx context.Context) (words []string, err error) {
	image, err := machineImage(ctx)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(m.share, "setup"), m.setup(), 0o644); err != nil {
		return nil, err
	}
	// Kernel arguments cannot contain spaces, but the cache path may.
	backing := filepath.Join(m.dir, "image")
	if err := os.Symlink(image, backing); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	cloudInit := "cloud-init=disabled"
	if m.cloudInit {
		cloudInit = "cloud-init=enabled"
	}
	return []string{
		"ubd0=" + filepath.Join(m.dir, "disk") + "," + backing, "root=/dev/ubda", "rootfstype=ext4",
		"init=/lib/systemd/systemd", "systemd.hostname=" + m.name, "lab.share=" + m.share, cloudInit,
	}, nil
}

// PowerCut simulates a power failure. Data that the VM has not flushed to disk is lost.
func (m *Machine) PowerCut() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kernel == nil {
		return nil
	}
	m.off()
	<-m.kernel.Exited
	m.kernel = nil
	return errors.Join(m.line.close(), m.terminal.Close())
}

// Pause stops the VM for some time, as a snapshot does. Its packets wait in a queue, and its clock keeps running.
func (m *Machine) Pause(ctx context.Context, length time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kernel == nil {
		return fmt.Errorf("pause %s: its power is off", m.name)
	}

	if err := syscall.Kill(m.kernel.PID, syscall.SIGSTOP); err != nil {
		return fmt.Errorf("pause %s: %w", m.name, err)
	}
	err := lab.Sleep(ctx, length)
	return errors.Join(err, syscall.Kill(m.kernel.PID, syscall.SIGCONT))
}

// Reboot reboots the VM cleanly. It returns when the VM accepts commands again, which is before its services start.
func (m *Machine) Reboot(ctx context.Context) error {
	line := m.commands()
	boots := line.bootCount()
	_, err := m.Output(ctx, "systemctl", "reboot")
	if err != nil && !errors.Is(err, errWentDown) {
		return err
	}
	if err := line.waitForBoot(ctx, boots+1); err != nil {
		return fmt.Errorf("reboot %s: %w; its console:\n%s", m.name, err, m.console())
	}
	return nil
}

// console returns the end of the kernel's output, or "" while the power is off.
func (m *Machine) console() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.kernel == nil {
		return ""
	}
	return m.kernel.Console.String()
}

// WaitBooted waits until systemd has finished starting up.
func (m *Machine) WaitBooted(ctx context.Context) error {
	if m.bare {
		return nil // there are no services
	}
	state, err := m.Output(ctx, "systemctl", "is-system-running", "--wait")
	if err != nil {
		failed, _ := m.Output(ctx, "systemctl", "--failed", "--no-pager")
		warnings, _ := m.Output(ctx, "journalctl", "--boot", "--priority=warning", "--lines=20", "--no-pager")
		return fmt.Errorf("boot %s: %s: %w\n%s%s", m.name, strings.TrimSpace(state), err, failed, warnings)
	}
	return nil
}

func (m *Machine) commands() *commandChannel {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.line
}

// Command is a command to run on a VM. Only Argv is required.
type Command struct {
	Argv []string
	// User runs the command. It defaults to root.
	User           string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// Run runs a command on the VM, and returns its exit status, or 128+n for signal n. An error means that there is no status.
func (m *Machine) Run(ctx context.Context, c Command) (exitStatus int, err error) {
	line := m.commands()
	if line == nil {
		return 0, fmt.Errorf("%s: %s: the power is off", m.name, strings.Join(c.Argv, " "))
	}
	exitStatus, err = line.run(ctx, c)
	if err != nil {
		return 0, fmt.Errorf("%s: %s: %w", m.name, strings.Join(c.Argv, " "), err)
	}
	return exitStatus, nil
}

// Output runs a command as root and returns its standard output. The error includes its standard error.
func (m *Machine) Output(ctx context.Context, argv ...string) (string, error) {
	return m.OutputAs(ctx, "", argv...)
}

// OutputAs is Output as another user.
func (m *Machine) OutputAs(ctx context.Context, user string, argv ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	status, err := m.Run(ctx, Command{Argv: argv, User: user, Stdout: &stdout, Stderr: &stderr})
	if err == nil && status != 0 {
		err = fmt.Errorf("%s: %s: exit status %d: %s", m.name, strings.Join(argv, " "), status,
			bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), err
}

// WriteFile writes a file on the VM, creating parent directories as needed.
func (m *Machine) WriteFile(ctx context.Context, path string, content io.Reader, mode os.FileMode) error {
	var stderr bytes.Buffer
	status, err := m.Run(ctx, Command{
		Argv:  []string{"install", "-D", "-m", fmt.Sprintf("%#o", mode.Perm()), "/dev/stdin", path},
		Stdin: content, Stderr: &stderr,
	})
	if err == nil && status != 0 {
		err = fmt.Errorf("%s: write %s: %s", m.name, path, bytes.TrimSpace(stderr.Bytes()))
	}
	return err
}

// ReadFile reads a file on the VM.
func (m *Machine) ReadFile(ctx context.Context, path string) ([]byte, error) {
	text, err := m.Output(ctx, "cat", path)
	return []byte(text), err
}

// Mount mounts a host directory read-write in the VM until the next boot. It requires user-mode Linux.
func (m *Machine) Mount(ctx context.Context, dir, at string) error {
	_, err := m.Output(ctx, "mount", "--mkdir", "-t", "hostfs", "-o", dir, "lab", at)
	return err
}

// Journal returns what a unit has logged since the VM was created.
func (m *Machine) Journal(ctx context.Context, unit string) (string, error) {
	return m.Output(ctx, "journalctl", "--no-pager", "--output=short-precise", "--unit="+unit)
}

// Has reports whether an address is on any interface of the VM.
func (m *Machine) Has(ctx context.Context, a netip.Addr) (bool, error) {
	found, err := m.Output(ctx, "ip", "-oneline", "address", "show", "to", a.String())
	return found != "", err
}

// setNonblocking restores non-blocking mode on a tap, which os/exec clears when it passes the file to the kernel. A blocking
// read would stall the whole VM.
func setNonblocking(f *os.File) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	return errors.Join(raw.Control(func(fd uintptr) { err = unix.SetNonblock(int(fd), true) }), err)
}

// socketPair returns a pair of connected sockets. The first is pollable.
func socketPair() (ours net.Conn, theirs *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	end := os.NewFile(uintptr(fds[0]), "line")
	defer func() { _ = end.Close() }()
	ours, err = net.FileConn(end)
	return ours, os.NewFile(uintptr(fds[1]), "line"), err
}
