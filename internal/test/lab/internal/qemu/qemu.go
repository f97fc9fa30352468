// Package qemu boots an unpacked distribution kernel on the host's files, by software emulation. It needs neither KVM
// nor privileges.
package qemu

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// Program is the emulator.
const Program = "qemu-system-x86_64"

//go:embed initrd.sh
var makeInitrd string

// Machine describes a guest.
type Machine struct {
	// Kernel is the directory of an unpacked linux-image package, after depmod.
	Kernel string
	// Work is a directory that guest and host share without caching. Its file init is the first process.
	Work   string
	Memory string
	// Serial is a connected socket for the first serial port.
	Serial *os.File
	// CountInstructions advances the guest's clock by 1 ns per instruction.
	CountInstructions bool
}

// Command returns the emulator's command, which prints the guest's console. The guest has no network device.
func (m Machine) Command(ctx context.Context) (*exec.Cmd, error) {
	images, _ := filepath.Glob(filepath.Join(m.Kernel, "boot", "vmlinuz-*")) // a bad pattern finds none
	if len(images) != 1 {
		return nil, fmt.Errorf("%s has %d kernels instead of one", m.Kernel, len(images))
	}
	version, initrd := strings.TrimPrefix(filepath.Base(images[0]), "vmlinuz-"), filepath.Join(m.Work, "initrd")
	build := exec.CommandContext(ctx, "bash", "-s", m.Kernel, version, m.Work)
	build.Stdin = strings.NewReader(makeInitrd)
	if output, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("make the guest's initrd: %w: %s", err, bytes.TrimSpace(output))
	}
	share := func(tag, dir string) string {
		return fmt.Sprintf("local,mount_tag=%s,security_model=none,multidevs=remap,path=%s", tag, strings.ReplaceAll(dir, ",", ",,"))
	}
	cmd := exec.CommandContext(ctx, Program, "-accel", "tcg", "-cpu", "Westmere", "-m", m.Memory,
		"-nodefaults", "-nic", "none", "-display", "none", "-no-reboot", "-device", "virtio-rng-pci",
		"-chardev", "socket,id=channel,fd=3", "-serial", "chardev:channel", "-serial", "stdio",
		"-virtfs", share("root", "/"), "-virtfs", share("work", m.Work), "-kernel", images[0], "-initrd", initrd,
		"-append", "console=ttyS1 quiet panic=-1 mitigations=off no_timer_check init_on_alloc=0 norandmaps") // QEMU translates code again at each new address
	if m.CountInstructions {
		cmd.Args = append(cmd.Args, "-icount", "shift=0")
	}
	cmd.ExtraFiles = []*os.File{m.Serial}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	return cmd, nil
}
