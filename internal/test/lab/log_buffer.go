package lab

import (
	"bytes"
	"sync"
)

// LogBuffer is a bytes.Buffer that is safe for concurrent use.
type LogBuffer struct {
	mu  sync.Mutex
	all bytes.Buffer
}

// Write never fails.
func (b *LogBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.Write(p)
}

// String returns all that was written.
func (b *LogBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.String()
}
