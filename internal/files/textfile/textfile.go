// Package textfile reads text files regardless of the editor that saved them: with a byte-order mark, which may announce
// UTF-16, or with Windows line endings. It never guesses an encoding, and does not interpret the content.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrBinary is returned for data that is not text.
var ErrBinary = errors.New("it is not a text")

// Read returns the text of a file as Decode does. It rejects a file of more than limit bytes. Errors name the file.
func Read(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()

	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s has more than %d KiB: is it the right file?", path, limit>>10)
	}

	text, err := Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Decode returns a text without its byte-order mark and with Unix line endings. After a UTF-16 mark, the text becomes UTF-8.
// All other bytes stay as they are. It returns ErrBinary for data that is not text, which includes UTF-16 without a mark.
func Decode(data []byte) ([]byte, error) {
	data, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return nil, err
	}

	if i := bytes.IndexByte(data, 0); i >= 0 {
		return nil, fmt.Errorf("%w: line %d has a NUL byte", ErrBinary, 1+bytes.Count(data[:i], []byte("\n")))
	}

	if !bytes.ContainsRune(data, '\r') {
		return data, nil
	}
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	if !bytes.ContainsRune(data, '\n') { // classic Mac OS line endings
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return data, nil
}

// NewReader returns a reader without the byte-order mark of r. After a UTF-16 mark, the text becomes UTF-8. All other bytes stay
// as they are.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
