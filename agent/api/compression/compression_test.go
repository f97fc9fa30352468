package compression

import (
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

const message = "data: all is well\n\n"

func requestAccepting(encodings string) *http.Request {
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Accept-Encoding", encodings)
	return r
}

// decoded returns the body as a client with the standard library's decoder reads it.
func decoded(t *testing.T, response *httptest.ResponseRecorder) io.Reader {
	t.Helper()
	if response.Header().Get("Content-Encoding") != "gzip" {
		return response.Body
	}

	body, err := gzip.NewReader(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

func TestBodyIsCompressedOnlyIfTheClientAcceptsGzip(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ accepted, wantEncoding string }{
		"nothing":                {accepted: ""},
		"Prometheus":             {accepted: "gzip", wantEncoding: "gzip"},
		"browser":                {accepted: "gzip, deflate, br, zstd", wantEncoding: "gzip"},
		"weight and spaces":      {accepted: "br, gzip ; q=0.5", wantEncoding: "gzip"},
		"invalid weight":         {accepted: "gzip;q=high", wantEncoding: "gzip"},
		"another one excluded":   {accepted: "br;q=0, gzip", wantEncoding: "gzip"},
		"excluded":               {accepted: "deflate, gzip;q=0"},
		"excluded with decimals": {accepted: "gzip; q=0.000"},
		"other encodings":        {accepted: "br, identity"},
		"part of another name":   {accepted: "pack200-gzip"},
		"wildcard":               {accepted: "*"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			response := httptest.NewRecorder()
			w := NewWriter(response, requestAccepting(tt.accepted))
			_, err := w.Write([]byte(message))
			if err := errors.Join(err, w.Close()); err != nil {
				t.Fatal(err)
			}

			if got := response.Result().Header.Get("Content-Encoding"); got != tt.wantEncoding {
				t.Errorf("Content-Encoding is %q, want %q", got, tt.wantEncoding)
			}
			if got, err := io.ReadAll(decoded(t, response)); err != nil || string(got) != message {
				t.Errorf("the body is %q, %v, want %q", got, err, message)
			}
		})
	}
}

func TestFlushedMessageIsReadableWhileTheStreamIsOpen(t *testing.T) {
	t.Parallel()
	for _, encoding := range []string{"gzip", "identity"} {
		t.Run(encoding, func(t *testing.T) {
			t.Parallel()
			response := httptest.NewRecorder()
			w := NewWriter(response, requestAccepting(encoding))
			_, err := w.WriteString(message)
			if err := errors.Join(err, w.Flush()); err != nil {
				t.Fatal(err)
			}

			if !response.Flushed {
				t.Error("the response was not flushed")
			}
			got := make([]byte, len(message))
			if _, err := io.ReadFull(decoded(t, response), got); err != nil || string(got) != message {
				t.Errorf("the client read %q, %v, want %q", got, err, message)
			}
		})
	}
}

type disconnected struct{ *httptest.ResponseRecorder }

func (disconnected) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestFlushReportsADisconnectedClient(t *testing.T) {
	t.Parallel()
	w := NewWriter(disconnected{httptest.NewRecorder()}, requestAccepting("gzip"))
	if err := w.Flush(); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("Flush returned %v, want %v", err, io.ErrClosedPipe)
	}
}
