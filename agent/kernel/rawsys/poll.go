package rawsys

import (
	"errors"
	"time"

	"golang.org/x/sys/unix"
)

// longWait is the timeout from which a thread gives up its processor (GOMAXPROCS) before it waits.
//
// In an ordinary system call the thread keeps the processor for up to 10 ms, during which the runtime's monitor wakes about
// 60 times. That costs far more than handling an advert. A thread with a closer deadline keeps the processor anyway, because
// giving it up takes a lock that normal-priority threads share.
const longWait = 100 * time.Millisecond

// Poll waits for an event on one of the descriptors. The timeout may be Never. A signal ends the wait without an error.
func Poll(fds []unix.PollFd, timeout time.Duration) (err error) {
	ts := unix.NsecToTimespec(int64(timeout))
	limit := &ts
	if timeout == Never {
		limit = nil
	}

	if timeout >= longWait {
		err = pollLong(fds, limit)
	} else {
		_, err = unix.Ppoll(fds, limit, nil)
	}

	if errors.Is(err, unix.EINTR) {
		return nil
	}
	return err
}
