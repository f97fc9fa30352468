// Package textfile reads text files regardless of the editor that saved them: with a byte-order mark, in UTF-16, or
// with Windows line endings. It does not interpret their content.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf16"
)

// ErrBinary is returned for data that is not text.
var ErrBinary = errors.New("it is not a text")

// Byte-order marks.
var (
	markUTF8    = []byte("\xef\xbb\xbf")
	markUTF16LE = []byte("\xff\xfe")
	markUTF16BE = []byte("\xfe\xff")
)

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

// Decode returns a text without its byte-order mark and with Unix line endings. UTF-16 becomes UTF-8, and other bytes stay
// as they are. It returns ErrBinary for data that is not text.
func Decode(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, markUTF8):
		data = data[len(markUTF8):]
	case bytes.HasPrefix(data, markUTF16LE):
		data = fromUTF16(data[len(markUTF16LE):], binary.LittleEndian)
	case bytes.HasPrefix(data, markUTF16BE):
		data = fromUTF16(data[len(markUTF16BE):], binary.BigEndian)

	// UTF-16 without a mark is recognized by its NUL bytes, which no other text has.
	case len(data) > 1 && data[0] != 0 && data[1] == 0:
		data = fromUTF16(data, binary.LittleEndian)
	case len(data) > 1 && data[0] == 0 && data[1] != 0:
		data = fromUTF16(data, binary.BigEndian)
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

// fromUTF16 returns a text in UTF-8. An odd byte at the end, which a truncated file has, becomes U+FFFD.
func fromUTF16(data []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, 0, len(data)/2+1)
	for len(data) > 1 {
		units = append(units, order.Uint16(data))
		data = data[2:]
	}

	text := []byte(string(utf16.Decode(units)))
	if len(data) > 0 {
		text = append(text, "\uFFFD"...)
	}
	return text
}
