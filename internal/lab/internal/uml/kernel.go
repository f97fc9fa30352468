package uml

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// Kernel is a running user-mode Linux kernel. Its processes are host processes too, and exit with it.
type Kernel struct {
	PID     int
	Console TailBuffer    // the most recent console output
	Exited  chan struct{} // closed when the kernel has halted or was killed
}

// Start boots a kernel with these words on its command line and these files as its descriptors from 3 on.
// The context's end ends it at once. It runs on a thread that `on` provides and that is used for nothing else.
func Start(ctx context.Context, on func(func() error) error, library string, files []*os.File,
	words ...string,
) (*Kernel, error) {
	kernel := &Kernel{Exited: make(chan struct{})}
	cmd := exec.CommandContext(ctx, "linux.uml", append(words, "rw", "quiet", "con=null", "con0=fd:0,fd:1")...)
	cmd.ExtraFiles = files
	// A pipe, since the kernel polls its console and a file cannot be polled.
	cmd.Stdout, cmd.Stderr = &kernel.Console, &kernel.Console
	// TMPDIR is left out: the kernel's memory is a file, which it puts on /dev/shm unless told where.
	cmd.Env = []string{"LD_PRELOAD=" + library, "PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}
	// A group of its own: all of its processes end together. And the terminal's Ctrl-C reaches this program alone.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	started := make(chan error, 1)
	go func() {
		defer close(kernel.Exited)
		err := on(func() error {
			err := cmd.Start()
			if err == nil {
				kernel.PID = cmd.Process.Pid
				go keepTicking(cmd.Process, kernel.Exited)
			}
			started <- err
			if err == nil {
				// How the process ends says nothing. The thread has to last as long: the kernel takes the end of the
				// thread that made a child for the end of the parent.
				_ = cmd.Wait()
			}
			return nil
		})
		if err != nil {
			started <- err
		}
	}()
	return kernel, <-started
}
