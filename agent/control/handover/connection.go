package handover

import (
	"bufio"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxMessage is the maximum message size. The largest message carries the event log, which is a few megabytes.
const maxMessage = 256 << 20

// message is sent as one line of JSON.
type message struct {
	Step Step `json:"step"`
	// Protocol, Version, StatePath and Listeners are set in an offer. Version is the program's version, and is also set in
	// the response.
	Protocol  int      `json:"protocol,omitzero"`
	Version   string   `json:"version,omitzero"`
	StatePath string   `json:"place,omitzero"`
	Listeners []string `json:"listeners,omitempty"`
	// Reason is why a process cannot take over.
	Reason string         `json:"reason,omitzero"`
	Body   jsontext.Value `json:"body,omitzero"`
}

// connection is one end of a socket pair.
type connection struct {
	conn net.Conn
	in   *bufio.Reader
}

func newConnection(fd int) (*connection, error) {
	f := os.NewFile(uintptr(fd), "handover")
	conn, err := net.FileConn(f)
	err = errors.Join(err, f.Close())
	if err != nil {
		return nil, err
	}
	return &connection{conn: conn, in: bufio.NewReader(conn)}, nil
}

// newConnectionPair returns one end for this process, and the descriptor of the other end.
func newConnectionPair() (_ *connection, other int, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, -1, fmt.Errorf("create a socket pair: %w", err)
	}
	l, err := newConnection(fds[0])
	if err != nil {
		return nil, -1, errors.Join(err, unix.Close(fds[1]))
	}
	return l, fds[1], nil
}

// sendTimeout bounds the wait for a process that does not read.
const sendTimeout = 10 * time.Second

func (c *connection) send(m message, body any) error {
	if body != nil {
		data, err := spec.Encode(body)
		if err != nil {
			return fmt.Errorf("send %s: %w", m.Step, err)
		}
		m.Body = data
	}

	data, err := spec.Encode(m)
	if err == nil {
		err = c.conn.SetWriteDeadline(time.Now().Add(sendTimeout))
	}
	if err == nil {
		_, err = c.conn.Write(append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("send %s: %w", m.Step, err)
	}
	return nil
}

// receive returns the next message. It fails after the deadline, unless that is zero, and when ctx is canceled.
func (c *connection) receive(ctx context.Context, deadline time.Time) (message, error) {
	if err := c.conn.SetReadDeadline(deadline); err != nil {
		return message{}, err
	}
	stop := context.AfterFunc(ctx, func() { _ = c.conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()

	var text []byte
	for {
		piece, err := c.in.ReadSlice('\n')
		text = append(text, piece...)
		switch {
		case errors.Is(err, bufio.ErrBufferFull) && len(text) < maxMessage:
			continue
		case err == io.EOF && len(text) > 0:
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return message{}, err
		}
		break
	}
	return parse(text)
}

// parse ignores unknown fields, which a newer process may send.
func parse(text []byte) (message, error) {
	var m message
	if err := decode(text, &m); err != nil {
		return message{}, fmt.Errorf("read from the other process: %w", err)
	}
	if m.Step == "" {
		return message{}, errors.New("read from the other process: the message names no step")
	}
	return m, nil
}
