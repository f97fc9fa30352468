package nlbatch

import (
	"encoding/binary"
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// Request is a sequence of netlink messages for one send.
type Request struct {
	bytes []byte
	first uint32 // sequence number of the first message
	count int
	last  int // offset of the last message
}

// Add appends a message. body appends what follows the netlink header.
func (r *Request) Add(kind, flags uint16, body func([]byte) []byte) {
	r.last = len(r.bytes)
	b := binary.NativeEndian.AppendUint32(r.bytes, 0) // the length, set below
	b = binary.NativeEndian.AppendUint16(b, kind)
	b = binary.NativeEndian.AppendUint16(b, unix.NLM_F_REQUEST|flags)
	b = binary.NativeEndian.AppendUint32(b, r.first+uint32(r.count))
	b = body(binary.NativeEndian.AppendUint32(b, 0)) // the kernel knows the sender's port

	binary.NativeEndian.PutUint32(b[r.last:], uint32(len(b)-r.last))
	r.bytes = append(b, make([]byte, aligned(len(b))-len(b))...)
	r.count++
}

// Size returns the number of bytes added so far.
func (r *Request) Size() int { return len(r.bytes) }

func (r *Request) acknowledgeLast() {
	flags := r.bytes[r.last+6:]
	binary.NativeEndian.PutUint16(flags, binary.NativeEndian.Uint16(flags)|unix.NLM_F_ACK)
}

func aligned(n int) int { return (n + unix.NLMSG_ALIGNTO - 1) &^ (unix.NLMSG_ALIGNTO - 1) }

// Reply is a message from the kernel.
type Reply struct {
	Type, Flags uint16
	// Body is valid until the connection's next receive.
	Body []byte
	// Part is the index of the datagram that carried the reply. The kernel's state may change between parts of a dump.
	Part int
	// Index is the position in the request of the message that the reply belongs to.
	Index int
}

// Err returns the syscall.Errno that the reply reports, or nil.
func (r Reply) Err() error {
	carriesErrno := r.Type == unix.NLMSG_ERROR || r.Type == unix.NLMSG_DONE
	if !carriesErrno || len(r.Body) < 4 {
		return nil
	}
	if number := -int32(binary.NativeEndian.Uint32(r.Body)); number != 0 {
		return syscall.Errno(number)
	}
	return nil
}

// Handler processes a reply and reports whether it was the last one.
type Handler func(Reply) (last bool, err error)

var errTruncated = errors.New("truncated netlink message")

// split passes the replies to r in one datagram to handle, and returns the first error.
func (r *Request) split(b []byte, part int, handle Handler) (last bool, err error) {
	for len(b) >= unix.NLMSG_HDRLEN && !last {
		length := int(binary.NativeEndian.Uint32(b))
		if length < unix.NLMSG_HDRLEN || length > len(b) {
			return true, errTruncated
		}

		index := binary.NativeEndian.Uint32(b[8:]) - r.first
		reply := Reply{
			Type:  binary.NativeEndian.Uint16(b[4:]),
			Flags: binary.NativeEndian.Uint16(b[6:]),
			Body:  b[unix.NLMSG_HDRLEN:length],
			Part:  part,
			Index: int(index),
		}
		b = b[min(aligned(length), len(b)):]
		if index >= uint32(r.count) {
			continue // a late reply to an earlier request
		}

		var failure error
		last, failure = handle(reply)
		if err == nil {
			err = failure
		}
	}
	return last, err
}
