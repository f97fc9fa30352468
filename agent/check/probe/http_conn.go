package probe

import (
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"syscall"
)

// requestFirstConn is an HTTP/1 connection to a server that may respond without reading the request, as xinetd scripts
// do. net/http discards a response that precedes the request, or that races with a failed write.
type requestFirstConn struct {
	net.Conn
	readable   <-chan struct{}
	allowReads func()
}

func newRequestFirstConn(conn net.Conn) net.Conn {
	readable := make(chan struct{})
	return requestFirstConn{conn, readable, sync.OnceFunc(func() { close(readable) })}
}

// Read waits for the first write.
func (c requestFirstConn) Read(p []byte) (int, error) {
	<-c.readable
	return c.Conn.Read(p)
}

// Write ignores that the server has closed the connection. Read then returns the response, or reports that there is none.
func (c requestFirstConn) Write(p []byte) (int, error) {
	defer c.allowReads()
	n, err := c.Conn.Write(p)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
		return len(p), nil
	}
	return n, err
}

// Close also releases a waiting Read.
func (c requestFirstConn) Close() error {
	defer c.allowReads()
	return c.Conn.Close()
}

// bodyUntilReset is a body that extends to the end of the connection. If a server closes a connection with an unread
// request, its kernel sends a reset instead of a FIN.
type bodyUntilReset struct{ io.Reader }

// Read implements io.Reader.
func (b bodyUntilReset) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if errors.Is(err, syscall.ECONNRESET) {
		err = io.EOF
	}
	return n, err
}

// responseBody returns a response's body. One that has a declared length or chunks must be complete.
func responseBody(r *http.Response) io.Reader {
	if r.ProtoMajor == 1 && r.ContentLength < 0 && len(r.TransferEncoding) == 0 {
		return bodyUntilReset{r.Body}
	}
	return r.Body
}
