package vrrp

import "sync"

// liveLoop reaches the event loop without the engine's mu, which may wait for the disk, and also during the shutdown. It is
// cleared before the loop is closed, so that no caller writes to a closed descriptor.
type liveLoop struct {
	mu   sync.Mutex
	loop *eventLoop
}

func (v *liveLoop) set(l *eventLoop) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.loop = l
}

// post queues f if there is an event loop. The loop may exit without calling it.
func (v *liveLoop) post(f func(*eventLoop)) (exited <-chan struct{}, posted bool) {
	v.mu.Lock()
	defer v.mu.Unlock()

	l := v.loop
	if l == nil {
		return nil, false
	}

	l.Post(func() { f(l) })
	return l.Done(), true
}
