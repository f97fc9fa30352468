package main

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// logWriteTimeout is how long a goroutine waits for its line to be written. Later lines do not wait until it is.
	logWriteTimeout = 10 * time.Millisecond
	// logBacklog bounds the bytes that wait for a blocked reader.
	logBacklog = 1 << 20
	// logFlushTimeout is how long an exiting process waits for the backlog.
	logFlushTimeout = 2 * time.Second
)

// logOutput keeps a blocked log pipe from stopping the agent. While the reader keeps up, lines are written before Write
// returns, so that a crash loses none.
type logOutput struct {
	to io.Writer
	// reportDropped is called once the reader has caught up. It may write.
	reportDropped func(lines int)

	mu      sync.Mutex
	backlog [][]byte
	size    int
	dropped int
	// idle is closed when the backlog is written. It is nil if there is none.
	idle chan struct{}
}

// Write takes one line, and never fails.
func (o *logOutput) Write(line []byte) (int, error) {
	o.mu.Lock()
	behind := o.idle != nil
	if behind && o.size+len(line) > logBacklog {
		o.dropped++
	} else {
		o.backlog = append(o.backlog, bytes.Clone(line))
		o.size += len(line)
	}
	if !behind {
		o.idle = make(chan struct{})
		go o.drain()
	}
	o.mu.Unlock()

	if !behind {
		o.flush(logWriteTimeout)
	}
	return len(line), nil
}

func (o *logOutput) drain() {
	for {
		o.mu.Lock()
		lines := o.backlog
		o.backlog = nil

		// Drops are reported only when the backlog is empty, so that the report is not dropped too.
		dropped := 0
		if len(lines) == 0 {
			dropped, o.dropped = o.dropped, 0
		}

		if len(lines)+dropped == 0 {
			close(o.idle)
			o.idle = nil
			o.mu.Unlock()
			return
		}
		o.mu.Unlock()

		for _, line := range lines {
			_, _ = o.to.Write(line) // there is nowhere to report it
			o.mu.Lock()
			o.size -= len(line)
			o.mu.Unlock()
		}
		if dropped > 0 {
			o.reportDropped(dropped)
		}
	}
}

// flush waits until all lines are written, or the time is up.
func (o *logOutput) flush(timeout time.Duration) {
	o.mu.Lock()
	idle := o.idle
	o.mu.Unlock()

	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-time.After(timeout):
	}
}
