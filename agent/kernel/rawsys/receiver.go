package rawsys

// Receiver reads several datagrams per system call into buffers that it reuses.
type Receiver struct {
	buffers, received [][]byte
	call              receiveCall
}

// NewReceiver returns a Receiver that reads up to count datagrams at a time, and truncates them to size bytes.
func NewReceiver(count, size int) *Receiver {
	r := &Receiver{buffers: make([][]byte, count), received: make([][]byte, count)}
	for i := range r.buffers {
		r.buffers[i] = make([]byte, size)
	}
	r.call = newReceiveCall(r.buffers)
	return r
}

// Receive waits for a datagram, and may also return others that are already queued. They are valid until the next
// call. It blocks only the calling goroutine.
func (r *Receiver) Receive(fd int) ([][]byte, error) {
	n, err := r.call.do(fd, r.buffers, r.received)
	return r.received[:n], err
}
