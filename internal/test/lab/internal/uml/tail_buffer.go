package uml

import "sync"

// TailBuffer keeps the end of what is written to it.
type TailBuffer struct {
	mu   sync.Mutex
	kept []byte
}

// tailSize is large enough for a kernel panic report.
const tailSize = 16 << 10

// Write never fails.
func (b *TailBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.kept = append(b.kept, p...)
	if over := len(b.kept) - tailSize; over > 0 {
		b.kept = append(b.kept[:0], b.kept[over:]...)
	}
	return len(p), nil
}

// String returns what is kept.
func (b *TailBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.kept)
}
