package connsync

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// The master daemon of derived sync sends many small messages. A wakeup and a write to each partner would cost far more than such a
// message does, so the agent lets them accumulate.
const (
	// batchPause is the longest that a message waits. With the kernel's own delay of 20 ms, that stays below 50 ms.
	batchPause = 25 * time.Millisecond
	// A high rate shortens the pause, so that about half of fullBatch accumulates. A socket's default buffer holds that many.
	fullBatch = 400
	// messagesPerRead is the number of messages for one system call.
	messagesPerRead = 32
)

// receiveBatches calls add for each datagram of up to size bytes, and flush after each batch. When the context is done, it reads
// those that are still queued. The socket must be blocking, because the runtime's poller would wake for each datagram.
func receiveBatches(ctx context.Context, fd, size int, add func([]byte), flush func()) error {
	// After a shutdown, an empty queue no longer blocks. An unconnected socket reports an error, but is shut down too.
	isShutDown := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(isShutDown)
		_ = errors.Join(dropEverything(fd), unix.Shutdown(fd, unix.SHUT_RD))
	})
	defer func() {
		if !stop() {
			<-isShutDown // the caller closes the socket
		}
	}()

	receiver := rawsys.NewReceiver(messagesPerRead, size)
	for last := time.Now(); ; {
		isLast := ctx.Err() != nil
		count, err := readBatch(fd, receiver, add)
		flush()
		if err != nil || isLast && count < fullBatch {
			return err
		}

		began := last
		last = time.Now()
		if count < fullBatch {
			sleep(ctx, min(batchPause, last.Sub(began)*fullBatch/time.Duration(2*count+1)))
		}
	}
}

// readBatch waits for a datagram, and reads until the queue is empty or the batch is full.
func readBatch(fd int, receiver *rawsys.Receiver, add func([]byte)) (count int, _ error) {
	for count < fullBatch {
		messages, err := receiver.Receive(fd)
		if err != nil && !isTransient(err) {
			return count, err
		}

		for _, m := range messages {
			add(m)
		}
		count += len(messages)

		// The result is the size of the next datagram. An empty one is only a probe, which may wait.
		if size, err := unix.IoctlGetInt(fd, unix.SIOCINQ); size == 0 {
			return count, err
		}
	}
	return count, nil
}

// merger joins the records of messages in the kernel's format into messages of up to limit bytes.
type merger struct {
	syncID uint8
	limit  int
	// emit must not retain the message.
	emit    func([]byte)
	message []byte
}

func (m *merger) add(message []byte) {
	for r := range kernelRecords(message, m.syncID) {
		if len(m.message)+len(r) > m.limit {
			m.flush()
		}
		m.message = appendRecord(m.message, r, m.syncID)
	}
}

func (m *merger) flush() {
	if len(m.message) > 0 {
		m.emit(m.message)
		m.message = m.message[:0]
	}
}
