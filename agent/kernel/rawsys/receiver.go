package rawsys

// maxReceived is enough to get the last part of a netlink dump together with its end marker.
const maxReceived = 2

// Receiver reads several datagrams per system call into buffers that it reuses.
type Receiver struct {
	buffers, received [maxReceived][]byte
	call              receiveCall
}

// NewReceiver returns a Receiver that truncates datagrams to size bytes.
func NewReceiver(size int) *Receiver {
	r := &Receiver{}
	for i := range r.buffers {
		r.buffers[i] = make([]byte, size)
	}
	return r
}

// Receive waits for a datagram, and may also return others that are already queued. They are valid until the next
// call. It blocks only the calling goroutine.
func (r *Receiver) Receive(fd int) ([][]byte, error) {
	n, err := r.call.do(fd, &r.buffers, &r.received)
	return r.received[:n], err
}
