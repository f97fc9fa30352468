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

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/internal/uml"
)

// Machine is a whole Debian with systemd, a disk, and a kernel of its own that has IPVS, on the switch of a Network. It
// is an ordinary process (user-mode Linux) and boots in some seconds. Unlike a Host it shares no file, user, process or
// module with the machine that it runs on, so it is what packages, units, users and reboots are tested on.
//
// systemd-networkd manages its interfaces, eth0 and, where it was plugged into more networks, eth1 and so on. It takes
// commands from its first second to its last, also while its cables are out.
type Machine struct {
	name      string
	network   *lab.Network
	dir       string // its disk, and share
	share     string // what passes between it and the lab; its /run/lab
	memory    string
	bare      bool   // without a disk
	stock     *Stock // nil for user-mode Linux
	cloudInit bool

	mu     sync.Mutex
	cables []*cable
	kernel *uml.Kernel // nil while the power is off
	off    context.CancelFunc
	line   *commandChannel
	// terminal is the machine's ttyS1, for Shell.
	terminal net.Conn
}

// machineMemory is enough for a director and what people look around with. The host gives only what is used.
const machineMemory = "512M"

// Add puts a new machine on the switch. Its eth0 has the addresses. PowerOn boots it.
func Add(n *lab.Network, name string, addresses ...netip.Prefix) (*Machine, error) {
	m := &Machine{name: name, network: n, dir: filepath.Join(n.Dir(), "machine-"+name), memory: machineMemory}
	m.share = filepath.Join(m.dir, "share")
	if err := os.MkdirAll(m.share, 0o755); err != nil {
		return nil, fmt.Errorf("add machine %s: %w", name, err)
	}
	m.PlugInto(n, addresses...)
	return m, nil
}

// Start is Add and PowerOn for tests. It returns when the machine has booted.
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

// PowerOn boots machines, all at once, and returns when they have booted.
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

// Name returns the machine's name in its network, which is its hostname, too.
func (m *Machine) Name() string { return m.name }

// PowerOn boots the machine. It returns when the machine takes commands, which is before its services run.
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

// disk returns the words by which the kernel finds a Debian of its own.
func (m *Machine) disk(ctx context.Context) (words []string, err error) {
	image, err := machineImage(ctx)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(m.share, "setup"), m.setup(), 0o644); err != nil {
		return nil, err
	}
	// The kernel's words are divided by blanks, and the cache may be in a folder that has some.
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

// PowerCut ends the machine as pulling its plug would: what it has not written to its disk is lost.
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

// Reboot has the machine shut down in order and boot again. It returns when the machine takes commands again, which is
// before its services run.
func (m *Machine) Reboot(ctx context.Context) error {
	line := m.commands()
	boots := line.bootCount()
	_, err := m.Output(ctx, "systemctl", "reboot")
	if err != nil && !errors.Is(err, errWentDown) {
		return err
	}
	if err := line.waitForBoot(ctx, boots+1); err != nil {
		return fmt.Errorf("reboot %s: %w", m.name, err)
	}
	return nil
}

// WaitBooted returns when systemd has started what it wanted to start at boot.
func (m *Machine) WaitBooted(ctx context.Context) error {
	if m.bare {
		return nil // there are no services
	}
	state, err := m.Output(ctx, "systemctl", "is-system-running", "--wait")
	if err != nil {
		failed, _ := m.Output(ctx, "systemctl", "--failed", "--no-pager")
		return fmt.Errorf("boot %s: %s: %w\n%s", m.name, strings.TrimSpace(state), err, failed)
	}
	return nil
}

func (m *Machine) commands() *commandChannel {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.line
}

// Command is a command for a machine. Only Argv has to be there.
type Command struct {
	Argv []string
	// User runs it. Empty is root.
	User           string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// Run runs a command on the machine. The exit status is the command's, 128 + n if signal n ended it; an error means
// that it has none.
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

// Output runs a command as root and returns its standard output. The error has what it wrote to standard error.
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

// WriteFile puts a file on the machine, and makes the folders that it wants.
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

// ReadFile returns a file of the machine.
func (m *Machine) ReadFile(ctx context.Context, path string) ([]byte, error) {
	text, err := m.Output(ctx, "cat", path)
	return []byte(text), err
}

// Mount shows a folder of this machine on the other one, until that boots again. What is written there is written here.
// It needs user-mode Linux.
func (m *Machine) Mount(ctx context.Context, folder, at string) error {
	_, err := m.Output(ctx, "mount", "--mkdir", "-t", "hostfs", "-o", folder, "lab", at)
	return err
}

// Journal returns what a unit has logged since the machine was made.
func (m *Machine) Journal(ctx context.Context, unit string) (string, error) {
	return m.Output(ctx, "journalctl", "--no-pager", "--output=short-precise", "--unit="+unit)
}

// Has tells whether an address is on any interface of the machine.
func (m *Machine) Has(ctx context.Context, a netip.Addr) (bool, error) {
	found, err := m.Output(ctx, "ip", "-oneline", "address", "show", "to", a.String())
	return found != "", err
}

// setNonblocking is for a file that a kernel has as its interface, and would wait on with all that it does. It was
// blocking since it was handed to the kernel's process: os/exec sees to that.
func setNonblocking(f *os.File) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	return errors.Join(raw.Control(func(fd uintptr) { err = unix.SetNonblock(int(fd), true) }), err)
}

// socketPair returns two ends of a connection. The first can be waited on.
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
