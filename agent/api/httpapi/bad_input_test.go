package httpapi

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
)

func TestInvalidBodyIsRejected(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		body   string
		status int
		words  string
	}{
		"nothing":                {"", 400, ""},
		"blanks":                 {" \n ", 400, ""},
		"null":                   {"null", 400, ""},
		"a list":                 {"[]", 400, ""},
		"two objects":            {service + service, 400, ""},
		"half an object":         {service[:len(service)/2], 400, ""},
		"deep nesting":           {strings.Repeat(`{"health_check":`, 50_000), 400, ""},
		"deep nesting that ends": {strings.Repeat("[", 200_000) + strings.Repeat("]", 200_000), 400, ""},
		"deep nesting inside": {strings.Replace(service, `"tcp":{}`, `"http":{"expected_json":{"/a":`+
			strings.Repeat("[", 20_000)+strings.Repeat("]", 20_000)+`}}`, 1), 400, ""},
		"invalid UTF-8":    {strings.Replace(service, "wrr", "w\xffr", 1), 400, "UTF-8"},
		"half a surrogate": {strings.Replace(service, "wrr", `w\ud800r`, 1), 400, ""},
		"a field twice": {strings.Replace(service, `"port":80`, `"port":80,"port":80`, 1), 400,
			"appears twice"},
		"a field twice, once escaped": {strings.Replace(service, `"port":80`, `"port":80,"p\u006frt":80`, 1), 400,
			"appears twice"},
		"a number that is too large": {strings.Replace(service, `:80`, `:65536`, 1), 422, "out of range"},
		"a number beyond all bounds": {strings.Replace(service, `:80`, `:1e999`, 1), 400, ""},
		"a number of many digits": {strings.Replace(service, `:80`, `:`+strings.Repeat("9", 10_000), 1), 400,
			""},
		"a number that is none":          {strings.Replace(service, `:80`, `:NaN`, 1), 400, ""},
		"a fraction":                     {strings.Replace(service, `:80`, `:80.5`, 1), 400, ""},
		"a negative number":              {strings.Replace(service, `:80`, `:-1`, 1), 422, "out of range"},
		"a number in quotes":             {strings.Replace(service, `:80`, `:"80"`, 1), 400, ""},
		"a duration beyond all bounds":   {strings.Replace(service, `"2s"`, `"9999999999h"`, 1), 400, ""},
		"a negative duration":            {strings.Replace(service, `"2s"`, `"-2s"`, 1), 422, ""},
		"a control character in a field": {strings.Replace(service, "wrr", "w\x00r", 1), 400, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			if answer := f.want(t, tt.status, "PUT", servicePath, tt.body); !strings.Contains(answer, tt.words) ||
				len(answer) > 100_000 {
				t.Errorf("answered %.1000s", answer)
			}
			if f.store.Desired().Revision != 0 || f.applied.Load() != 0 {
				t.Error("something was done")
			}
		})
	}
}

func TestInvalidNameIsRejected(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		path   string // the name, as it appears in the URL
		status int
	}{
		"a slash":                        {"a%2Fb", 422},
		"a path to somewhere":            {"..%2F..%2Fetc%2Fpasswd", 422},
		"dots":                           {"%2e%2e", 422},
		"a dot":                          {"%2e", 422},
		"a NUL":                          {"a%00b", 422},
		"300 characters":                 {strings.Repeat("a", 300), 422},
		"64 characters":                  {strings.Repeat("a", 64), 422},
		"63 characters":                  {strings.Repeat("a", 63), 201},
		"a percent-encoding of a letter": {"%77eb", 201},
		"one that is encoded twice":      {"%2577eb", 422},
		"no UTF-8":                       {"%ff", 422},
		"a line break":                   {"a%0Ab", 422},
		"a capital":                      {"Web", 201},
		"a letter of another alphabet":   {"w%D0%B5b", 422},
		"a blank":                        {"%20", 422},
		"nothing":                        {"", 404},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.want(t, http.StatusNotFound, "GET", "/v1/virtual-servers/"+tt.path, "")
			for kind, body := range map[string]string{"virtual-servers": service, "vrrp-instances": instance,
				"check-scripts": script} {
				before := f.store.Desired().Revision
				answer := f.want(t, tt.status, "PUT", "/v1/"+kind+"/"+tt.path, body)
				if stored := f.store.Desired().Revision == before+1; stored != (tt.status == http.StatusCreated) ||
					!strings.HasPrefix(answer, "{") {
					t.Errorf("stored: %t, answered %s", stored, answer)
				}
			}
		})
	}
}

// zeros is an endless body.
type zeros struct{ sent atomic.Int64 }

func (z *zeros) Read(p []byte) (int, error) {
	z.sent.Add(int64(len(p)))
	return copy(p, bytes.Repeat([]byte(" "), len(p))), nil
}

func TestABodyOfAGigabyteIsRejectedBeforeItIsRead(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	address := listening(t, f.handler)
	for name, path := range map[string]string{"an object": servicePath,
		"a group": "/v1/virtual-servers/web/real-servers", "a path that takes none": "/v1/snapshot"} {
		for _, length := range []int64{1 << 30, -1} {
			body := &zeros{}
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+path,
				io.LimitReader(body, 1<<30))
			if err != nil {
				t.Fatal(err)
			}
			r.ContentLength = length
			answer, err := http.DefaultTransport.RoundTrip(r)
			if err == nil {
				if answer.StatusCode < 400 {
					t.Errorf("%s of %d bytes was answered %d", name, length, answer.StatusCode)
				}
				_ = answer.Body.Close()
			} // otherwise the connection was closed while the body was sent
			if sent := body.sent.Load(); sent > 2*maxGroup {
				t.Errorf("of %s %d bytes were taken", name, sent)
			}
		}
	}
	f.want(t, http.StatusRequestEntityTooLarge, "PUT", servicePath, strings.Repeat(" ", MaxBody+1))
	f.want(t, http.StatusOK, "GET", "/v1/status", "")
}

func TestTokenInTheURLIsIgnored(t *testing.T) {
	t.Parallel()
	tokens, err := auth.ParseTokens([]byte(line("a", "write", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	f := newFixture(t)
	config := f.config()
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	f.handler = newTokenHandler(t, config, tokens)
	for _, url := range []string{"/v1/status?token=secret", "/v1/status?access_token=secret",
		"/v1/status?Authorization=Bearer%20secret"} {
		if answer := f.want(t, http.StatusUnauthorized, "GET", url, ""); strings.Contains(answer, "secret") {
			t.Errorf("answered %s", answer)
		}
	}
	f.want(t, http.StatusUnauthorized, "GET", "/v1/status", "", "Authorization", "Basic c2VjcmV0OnNlY3JldA==")
	if strings.Contains(log.String(), "secret") {
		t.Errorf("it is in the log: %s", log.String())
	}
}

// Invalid HTTP closes only its own connection.
func TestInvalidHTTPIsRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	address := listening(t, f.handler)
	for name, text := range map[string]string{
		"nothing like it": "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
		"a header without end": "GET /v1/status HTTP/1.1\r\nHost: localhost\r\nX: " +
			strings.Repeat("x", 128<<10) + "\r\n\r\n",
		"two lengths": "PUT " + servicePath + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " +
			"1\r\nContent-Length: 2\r\n\r\n{}",
		"a length and a coding": "PUT " + servicePath + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " +
			"300\r\nTransfer-Encoding: chunked\r\n\r\nx",
		"a length below nothing": "PUT " + servicePath + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n{}",
		"two hosts":              "GET /v1/status HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n",
		"a NUL in the path":      "GET /v1/\x00 HTTP/1.1\r\nHost: localhost\r\n\r\n",
	} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = fmt.Fprint(conn, text) // the connection may be closed before everything is sent
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.CloseWrite() // there is no more to come
		}
		_ = conn.SetReadDeadline(time.Now().Add(20 * time.Second))
		answer := make([]byte, 1024)
		n, _ := conn.Read(answer)
		if status := string(answer[:n]); n > 0 && strings.HasPrefix(status, "HTTP/1.1 2") {
			t.Errorf("%s was answered %q", name, status)
		}
		_ = conn.Close()
	}
	if f.store.Desired().Revision != 0 {
		t.Error("something was stored")
	}
}
