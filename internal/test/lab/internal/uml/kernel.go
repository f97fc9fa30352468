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

// Start boots a kernel with the given command line, and passes it the files as descriptors 3 and up. Canceling ctx kills it
// immediately. The function on must provide a dedicated thread to start it from.
func Start(ctx context.Context, on func(func() error) error, library string, files []*os.File,
	words ...string,
) (*Kernel, error) {
	kernel := &Kernel{Exited: make(chan struct{})}
	cmd := exec.CommandContext(ctx, "linux.uml", append(words, "rw", "quiet", "con=null", "con0=fd:0,fd:1")...)
	cmd.ExtraFiles = files
	// A pipe, since the kernel polls its console and a file cannot be polled.
	cmd.Stdout, cmd.Stderr = &kernel.Console, &kernel.Console
	// Omit TMPDIR, so that the kernel puts its memory file on /dev/shm.
	cmd.Env = []string{"LD_PRELOAD=" + library, "PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")}
	// A separate process group lets all of the kernel's processes be killed together, and shields them from Ctrl-C.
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
				// The exit status is meaningless. This thread must outlive the process, because Pdeathsig fires when the
				// parent thread exits.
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
