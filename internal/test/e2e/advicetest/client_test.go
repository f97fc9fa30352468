package advicetest

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// protocol is a request to the VIP, and the beginning of a good response. Both fit in one packet.
type protocol struct{ network, port, request, response string }

var (
	webRequest    = protocol{"tcp", "80", "GET / HTTP/1.1\r\nHost: front\r\n\r\n", "HTTP/1.1 200"}
	databaseWrite = protocol{"tcp", "6379", "SET key value\r\n", "+OK"}
	datagram      = protocol{"udp", "7", "hello", "hello"}
)

// experience is what the client gets. More is better.
type experience int

const (
	unserved experience = iota + 1
	partlyServed
	served
)

func (e experience) String() string {
	return map[experience]string{unserved: "not served", partlyServed: "partly served", served: "served"}[e]
}

// requestTimeout allows for one retransmission.
const requestTimeout = 2 * time.Second

// experience sends enough requests to reach every real server.
func (s *site) experience() experience {
	const requests = 4
	var succeeded atomic.Int32
	var running sync.WaitGroup
	for range requests {
		running.Go(func() {
			if conn := s.openSession(); conn != nil {
				succeeded.Add(1)
				_ = conn.Close()
			}
		})
	}
	running.Wait()

	switch succeeded.Load() {
	case 0:
		return unserved
	case requests:
		return served
	}
	return partlyServed
}

// openSession returns a connection on which a request has succeeded, or nil.
func (s *site) openSession() net.Conn {
	ctx, cancel := context.WithTimeout(s.t.Context(), requestTimeout)
	defer cancel()
	conn, err := s.Client.DialContext(ctx, s.protocol.network, net.JoinHostPort(vip, s.protocol.port))
	if err != nil {
		return nil
	}

	if !s.protocol.succeeds(conn, requestTimeout) {
		_ = conn.Close()
		return nil
	}
	return conn
}

func (p protocol) succeeds(conn net.Conn, timeout time.Duration) bool {
	_ = conn.SetDeadline(time.Now().Add(timeout)) // fails only if the write does too
	if _, err := io.WriteString(conn, p.request); err != nil {
		return false
	}

	response := make([]byte, 1500)
	n, err := conn.Read(response)
	return err == nil && strings.HasPrefix(string(response[:n]), p.response)
}
