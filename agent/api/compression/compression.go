// Package compression compresses a response if its client accepts that. It does not know what the response contains.
//
// It uses the gzip package of klauspost/compress, which needs less CPU time and memory than the standard library's, both
// for a large scrape and for the stream of the status page.
package compression

import (
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/klauspost/compress/gzip"
)

// Writer writes the body of one response, compressed or not. It is not safe for concurrent use.
type Writer struct {
	// body is compressor, or the response itself if compressor is nil.
	body       io.Writer
	compressor *gzip.Writer
	control    *http.ResponseController
}

// NewWriter chooses the encoding of the response to r, and sets Content-Encoding. Call it before anything is written to w.
// If the response is cacheable, the caller lists Accept-Encoding in Vary.
func NewWriter(w http.ResponseWriter, r *http.Request) *Writer {
	control := http.NewResponseController(w)
	if !acceptsGzip(r.Header) {
		return &Writer{body: w, control: control}
	}

	w.Header().Set("Content-Encoding", "gzip")
	compressor, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // This fails only for an invalid level.
	return &Writer{body: compressor, compressor: compressor, control: control}
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) { return w.body.Write(p) }

// WriteString implements io.StringWriter, which saves a copy of the text in an uncompressed response.
func (w *Writer) WriteString(text string) (int, error) { return io.WriteString(w.body, text) }

// Flush sends everything that has been written, so that the client can decode it without waiting for more.
func (w *Writer) Flush() error {
	if w.compressor != nil {
		if err := w.compressor.Flush(); err != nil {
			return err
		}
	}
	return w.control.Flush()
}

// Close completes the body. It frees no resource, so a stream that ends only by being cut off does not need it.
func (w *Writer) Close() error {
	if w.compressor == nil {
		return nil
	}
	return w.compressor.Close()
}

// acceptsGzip reports whether Accept-Encoding names gzip as acceptable (RFC 9110 §12.5.3).
func acceptsGzip(h http.Header) bool {
	for coding := range strings.SplitSeq(h.Get("Accept-Encoding"), ",") {
		name, weight, _ := strings.Cut(coding, ";")
		if strings.TrimSpace(name) != "gzip" {
			continue
		}

		// The weight is optional, and q=0 means "not acceptable" (RFC 9110 §12.4.2).
		quality, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
		return err != nil || quality > 0
	}
	return false
}
