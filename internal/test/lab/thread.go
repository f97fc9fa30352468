package lab

import (
	"errors"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

var errGoexit = errors.New("the function ended its goroutine instead of returning")

// onOwnThread calls fn on a dedicated thread that exits afterward, so that fn can switch namespaces. It waits for fn to return.
func onOwnThread(fn func() error) error {
	result := make(chan error, 1)
	go func() {
		err := errGoexit
		defer func() { result <- err }()
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		if unix.Gettid() == os.Getpid() {
			// The main thread cannot be discarded. Keep it locked here, so that fn gets a different one.
			defer runtime.UnlockOSThread()
			err = onOwnThread(fn)
			return
		}
		err = fn()
	}()
	return <-result
}
