package probe

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var errHeaderTooLong = errors.New("the response header is too long")

// plainTransport makes an HTTP/1 request without TLS on the calling goroutine, and with a connection of its own.
//
// An http.Transport starts four goroutines for each connection, and waking threads for them costs more than such a request.
type plainTransport struct {
	dial dialFunc
	// server gets all requests, including those of redirects.
	server netip.AddrPort
}

// isPlain reports whether a plainTransport can make a request. A body must be written while the response is read, because a
// server may respond without reading it. A Connection header may upgrade the connection to another protocol.
func isPlain(check spec.HTTPCheck, request *http.Request) bool {
	isClearHTTP1 := check.TLS == nil && check.Version != spec.HTTP2
	return isClearHTTP1 && request.ContentLength == 0 && request.Header.Get("Connection") == ""
}

// RoundTrip implements http.RoundTripper. The connection is closed with the body, or when the request's context is done.
func (t plainTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	conn, err := t.dial(request.Context(), "tcp", t.server.String())
	if err != nil {
		return nil, err
	}
	body := &plainBody{conn: conn, stop: context.AfterFunc(request.Context(), func() { _ = conn.Close() })}

	response, err := exchangeOn(newRequestFirstConn(conn), request)
	if err != nil {
		_ = body.Close() // the other error is the reason
		return nil, err
	}

	body.Reader, response.Body = response.Body, body
	return response, nil
}

// exchangeOn writes a request, and reads the header of its final response.
func exchangeOn(conn net.Conn, request *http.Request) (*http.Response, error) {
	closing := *request
	closing.Close = true

	var text bytes.Buffer
	if err := closing.Write(&text); err != nil {
		return nil, err
	}
	if _, err := conn.Write(text.Bytes()); err != nil {
		return nil, err
	}

	limited := &io.LimitedReader{R: conn, N: maxHeader}
	response, err := readFinalResponse(bufio.NewReader(limited), request)
	if err != nil && limited.N == 0 {
		return nil, errHeaderTooLong
	}

	limited.N = math.MaxInt64 // the body has a limit of its own
	return response, err
}

// readFinalResponse skips interim responses, such as 103 Early Hints.
func readFinalResponse(from *bufio.Reader, request *http.Request) (*http.Response, error) {
	// ReadResponse does not distinguish a missing response from an incomplete one.
	if _, err := from.Peek(1); err != nil {
		return nil, err
	}

	for {
		response, err := http.ReadResponse(from, request)
		if err != nil {
			return nil, err
		}

		isInterim := response.StatusCode/100 == 1 && response.StatusCode != http.StatusSwitchingProtocols
		if !isInterim {
			return response, nil
		}
	}
}

// plainBody is the body of a response from a plainTransport.
type plainBody struct {
	io.Reader
	conn net.Conn
	// stop cancels the closing by the context.
	stop func() bool
}

// Close does not read the rest of the body, which may be endless.
func (b *plainBody) Close() error {
	b.stop()
	return b.conn.Close()
}
