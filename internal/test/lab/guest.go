package lab

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/uml"
)

// Guest is a user-mode Linux VM that boots, runs one command as root, and halts. It uses the host's root file system with
// the caller's permissions, so host binaries and relative paths work unchanged. It has its own kernel, processes, network,
// /run, /dev/shm and temporary directory (TMPDIR is /run/tmp).
//
// It needs no privilege. It has one CPU, starts processes slowly, and cannot run a binary built with the race detector. The
// zero value is ready to use, and safe for concurrent use.
type Guest struct {
	// Memory is the guest's memory in kernel syntax, such as 512M. It defaults to 2G. The host allocates only what is used.
	Memory string
	// Dir is the command's working directory. It defaults to the caller's.
	Dir string
	// Env is the command's environment as NAME=value. It defaults to the caller's. TMPDIR, LVS_LAB_GUEST and a PATH with the
	// sbin directories are always set.
	Env []string
	// Stock boots the distribution's kernel under QEMU instead, for what the user-mode kernel lacks: nftables for IP. It
	// takes about ten seconds longer, and the guest may not see later changes to files outside of MakeSharedDir.
	Stock bool
	// CountInstructions makes the clock of a busy Stock guest advance by 1 ns per instruction, whatever the host's load.
	CountInstructions bool
}

// guestVariable is set in the environment of a command that runs in a guest.
const guestVariable = "LVS_LAB_GUEST"

// IsGuest reports whether this process runs in a guest.
func IsGuest() bool { return os.Getenv(guestVariable) != "" }

// Run boots the guest and runs a command with empty standard input, streaming its standard output and standard error to
// output. It returns the command's exit status, or 128+n for signal n. An error means that there is no status: the guest did
// not boot, or ctx was canceled, which kills the guest immediately.
func (g Guest) Run(ctx context.Context, output io.Writer, argv ...string) (exitStatus int, err error) {
	if len(argv) == 0 {
		return 0, errors.New("run in guest: no command")
	}
	work, err := os.MkdirTemp("", "lvs-guest-")
	if err != nil {
		return 0, fmt.Errorf("make the guest's directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(work) }()
	if strings.ContainsAny(work, " \t\"") {
		return 0, fmt.Errorf("boot guest: the path %q stands on its kernel's command line and cannot hold "+
			"blanks: set TMPDIR", work)
	}
	if err := g.prepare(work, argv); err != nil {
		return 0, fmt.Errorf("prepare the guest's directory: %w", err)
	}
	console, err := g.boot(ctx, work, output)
	if ctx.Err() != nil {
		return 0, fmt.Errorf("run %s in guest: %w", argv[0], context.Cause(ctx))
	}
	if err != nil {
		return 0, fmt.Errorf("run %s in guest: %w", argv[0], err)
	}
	status, err := os.ReadFile(filepath.Join(work, "status"))
	if err != nil {
		return 0, fmt.Errorf("run %s in guest: it halted before the command ended; its console:\n%s", argv[0], console)
	}
	return strconv.Atoi(strings.TrimSpace(string(status)))
}

//go:embed guest/init.sh
var guestInit []byte

// prepare writes the guest's init script and the command.
func (g Guest) prepare(work string, argv []string) error {
	command, err := g.script(work, argv)
	if err != nil {
		return err
	}
	for _, file := range []struct {
		name    string
		content []byte
		mode    os.FileMode
	}{
		{"init", slices.Concat(uml.InitPrologue, guestInit), 0o755},
		{"command", command, 0o644},
		{"output", nil, 0o644},
	} {
		if err := os.WriteFile(filepath.Join(work, file.name), file.content, file.mode); err != nil {
			return err
		}
	}
	return os.Mkdir(filepath.Join(work, "outside"), 0o755)
}

// script returns a shell script that execs the command in its working directory, with exactly its environment.
func (g Guest) script(work string, argv []string) ([]byte, error) {
	dir, env := g.Dir, g.Env
	if dir == "" {
		var err error
		if dir, err = os.Getwd(); err != nil {
			return nil, err
		}
	}
	if env == nil {
		env = os.Environ()
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "cd %s || exit 126\nexec env -i", uml.Quote(dir))
	for _, variable := range env {
		if name, value, ok := strings.Cut(variable, "="); ok && name == "PATH" {
			variable = "PATH=" + value + ":/usr/sbin:/sbin"
		}
		fmt.Fprintf(&b, " %s", uml.Quote(variable))
	}
	// later ones win
	fmt.Fprintf(&b, " TMPDIR=/run/tmp %s=1 %s=%s", guestVariable, outsideVariable,
		uml.Quote(filepath.Join(work, "outside")))
	// Set if init.sh had to point modprobe to the module directory.
	b.WriteString(` ${MODPROBE_OPTIONS:+"MODPROBE_OPTIONS=$MODPROBE_OPTIONS"}`)
	for _, arg := range argv {
		fmt.Fprintf(&b, " %s", uml.Quote(arg))
	}
	b.WriteByte('\n')
	return b.Bytes(), nil
}

func (g Guest) memory() string { return cmp.Or(g.Memory, "2G") }

// startUserMode boots the user-mode kernel, and returns a function with the end of its console output.
func (g Guest) startUserMode(ctx context.Context, work string, serial *os.File) (exited chan struct{}, console func() string, err error) {
	library, err := uml.PtraceLibrary(ctx, work)
	if err != nil {
		return nil, nil, err
	}
	kernel, err := uml.Start(ctx, onOwnThread, library, []*os.File{serial}, "ssl0=fd:3,fd:3",
		"mem="+g.memory(), "root=/dev/root", "rootfstype=hostfs", "rootflags=/",
		"init="+filepath.Join(work, "init"), "uml_dir="+filepath.Join(work, "uml"))
	if err != nil {
		return nil, nil, err
	}
	return kernel.Exited, kernel.Console.String, nil
}

// boot runs the guest until it halts and returns the tail of its console output.
func (g Guest) boot(ctx context.Context, work string, output io.Writer) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	line, end, err := newChannel(filepath.Join(work, "outside"))
	if err != nil {
		return "", err
	}
	defer func() { _ = line.Close() }()
	start := g.startUserMode
	if g.Stock {
		start = g.startStock
	}
	exited, console, err := start(ctx, work, end)
	if err != nil {
		return "", err
	}
	_ = end.Close()
	go serveOutside(ctx, line)
	err = uml.CopyGrowing(filepath.Join(work, "output"), output, exited)
	if err != nil {
		cancel() // the output has no reader
	}
	<-exited
	// The status file shows whether the command finished.
	return console(), err
}
