package realtime

import (
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestCommandQueue_RunPostedDoesNotWaitForCallers(t *testing.T) {
	t.Parallel()
	c, err := NewThread(Kernel{})
	if err != nil {
		t.Fatal(err)
	}
	done := 0
	c.Post(func() { done++ })
	c.mu.Lock() // as if the scheduler had suspended a caller of post
	c.RunPosted()
	c.mu.Unlock()
	if done > 0 {
		t.Error("the lock was not looked at")
	}
	c.RunPosted()
	if done != 1 {
		t.Errorf("done %d times", done)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

// Go starts processes from any thread. If the thread ended, the kernel would kill those with PR_SET_PDEATHSIG.
func TestInRealtime_ThreadRemainsAfterTheWork(t *testing.T) {
	// Not parallel: the runtime may hand the thread to another test, which would end it or change its policy.
	child := exec.Command("sleep", "60")
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	thread := make(chan int)
	go func() {
		var tid int
		err := inRealtime(ReceiverPriority, func(error) {}, func() error {
			tid = unix.Gettid()
			return child.Start()
		})
		if err != nil {
			t.Error(err)
		}
		thread <- tid
	}()
	tid := <-thread
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = child.Wait() // it was killed
	}()
	select {
	case <-ended:
		t.Fatal("the child ended with the thread")
	case <-time.After(300 * time.Millisecond):
	}
	attr, err := unix.SchedGetAttr(tid, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL {
		t.Errorf("the thread's policy is %d, %v, want %d", attr.Policy, err, unix.SCHED_NORMAL)
	}
	if err := child.Process.Kill(); err != nil {
		t.Error(err)
	}
	<-ended
}

// A thread that came back with a raised priority would pass it on to all threads that it creates.
func TestInRealtime_GivesTheFormerPriorityBack(t *testing.T) {
	t.Parallel()
	const nice = 7
	found := make(chan int32)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with this goroutine
		defer close(found)
		if err := unix.Setpriority(unix.PRIO_PROCESS, 0, nice); err != nil {
			t.Error(err)
			return
		}
		if err := inRealtime(ReceiverPriority, func(error) {}, func() error { return nil }); err != nil {
			t.Error(err)
		}
		is, err := unix.SchedGetAttr(0, 0)
		if err != nil {
			t.Error(err)
			return
		}
		found <- is.Nice
	}()
	if got, ok := <-found; ok && got != nice {
		t.Errorf("a thread of nice %d came back with %d", nice, got)
	}
}
