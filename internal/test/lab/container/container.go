// Package container boots Debian with systemd on a lab host. A container uses the running kernel, so programs run at full
// speed with their own units, but IPVS is available only if that kernel has it. It needs root and systemd-nspawn.
package container

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/image"
)

//go:embed build.sh
var recipeFiles embed.FS

// Image returns the root file system that all containers start from. The first call on a host builds it.
func Image(ctx context.Context) (string, error) {
	dir, err := image.Recipe{Files: recipeFiles, Script: []string{"build.sh"}, Products: []string{"disk"}}.Dir(ctx)
	return filepath.Join(dir, "disk"), err
}

// Container is an operating system on Host. Its files last until Close.
// Commands can run concurrently, but not during Boot, ShutDown or Kill. supervisor is nil while the container is off.
type Container struct {
	Host *lab.Host

	runtime    Runtime
	dir        string
	cgroup     cgroup
	supervisor *exec.Cmd
	init       int
}

// Start boots a new container. The caller must call Close.
func Start(ctx context.Context, h *lab.Host, runtime Runtime) (*Container, error) {
	dir, err := os.MkdirTemp(runtime.tempDir(), "lvs-container-")
	if err != nil {
		return nil, err
	}

	c := &Container{Host: h, runtime: runtime, dir: dir}
	if err := c.Boot(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Boot starts systemd, and returns when it accepts commands. Enabled services may still be starting.
func (c *Container) Boot(ctx context.Context) error {
	root, err := Image(ctx)
	if err != nil {
		return err
	}
	boot, err := c.runtime.command(root, c.dir, c.Host.Name())
	if err != nil {
		return err
	}
	if c.cgroup, err = newCgroup(filepath.Base(c.dir)); err != nil {
		return err
	}

	// Host.Command would hide the cgroup file system.
	var console lab.LogBuffer
	argv := append(c.cgroup.wrap("nsenter", "--net=/run/netns/"+c.Host.Namespace(), "unshare", "--mount"), boot...)
	supervisor := exec.Command(argv[0], argv[1:]...)
	supervisor.Stdout, supervisor.Stderr = &console, &console
	supervisor.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := supervisor.Start(); err != nil {
		return err
	}
	c.supervisor = supervisor

	if err := lab.Await(ctx, func() error { return c.findInit(ctx) }); err != nil {
		return fmt.Errorf("boot %s: %w\n%s", c.Host.Name(), err, console.String())
	}
	return nil
}

func (c *Container) findInit(ctx context.Context) error {
	// Others are children that systemd has not yet moved to their units.
	pids := c.cgroup.processes("init.scope")
	if len(pids) != 1 {
		return errors.New("systemd has not started")
	}

	c.init = pids[0]
	return c.Run(ctx, "test -S /run/dbus/system_bus_socket; systemctl start dbus")
}

// shutdownTimeout is longer than systemd waits for a unit by default.
const shutdownTimeout = 2 * time.Minute

// ShutDown runs a script that calls reboot or poweroff, and waits until systemd has exited. The container stays off until Boot.
func (c *Container) ShutDown(ctx context.Context, script string) error {
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()

	errScript := c.Run(ctx, script) // a successful shutdown may kill it
	for syscall.Kill(c.init, 0) == nil {
		if err := lab.Sleep(ctx, 20*time.Millisecond); err != nil {
			return errors.Join(fmt.Errorf("shut down %s: %w", c.Host.Name(), err), errScript)
		}
	}
	return c.Kill()
}

// IsOff reports whether the container needs a Boot.
func (c *Container) IsOff() bool { return c.supervisor == nil }

// Kill ends all processes at once, as a power loss does. The host's addresses stay: see lab.Host.Reboot.
func (c *Container) Kill() error {
	if c.supervisor == nil {
		return nil
	}

	// The kernel ends the other processes of the container with the first, and then the supervisor exits.
	if err := c.Signal("init.scope", syscall.SIGKILL); err != nil {
		_ = c.supervisor.Process.Kill() // the container has not started, or has ended
	}
	_ = c.supervisor.Wait() // it reports the signal
	c.supervisor, c.init = nil, 0

	return lab.Await(context.Background(), c.cgroup.remove)
}

// Processes returns the IDs that the processes of a unit have outside the container. systemd's own unit is init.scope.
func (c *Container) Processes(unit string) []int { return c.cgroup.processes(unit) }

// Signal sends a signal to all processes of a unit, such as nginx.service. It fails if there are none.
func (c *Container) Signal(unit string, signal syscall.Signal) error {
	pids := c.cgroup.processes(unit)
	if len(pids) == 0 {
		return fmt.Errorf("%s has no process on %s", unit, c.Host.Name())
	}

	for _, pid := range pids {
		_ = syscall.Kill(pid, signal) // it may have exited
	}
	return nil
}

// Close kills the container and removes its files.
func (c *Container) Close() error { return errors.Join(c.Kill(), os.RemoveAll(c.dir)) }
