package textfile

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDecodeGivesTheSameTextHoweverItWasSaved(t *testing.T) {
	t.Parallel()
	const want = "name = \"dé\"\n# end\n"
	for name, data := range map[string]string{
		"as it is":        want,
		"byte-order mark": "\xef\xbb\xbf" + want,
		"Windows":         "name = \"dé\"\r\n# end\r\n",
		"old Mac":         "name = \"dé\"\r# end\r",
		"UTF-16":          "\xff\xfe" + inUTF16(want, binary.LittleEndian),
		"UTF-16, big":     "\xfe\xff" + inUTF16(want, binary.BigEndian),
	} {
		if got, err := Decode([]byte(data)); string(got) != want || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for _, mark := range []string{"", "\xef\xbb\xbf"} {
		if got, err := Decode([]byte(mark + "a\xe9\rb\n")); string(got) != "a\xe9\rb\n" || err != nil {
			t.Errorf("other bytes after the mark %q became %q, %v", mark, got, err)
		}
	}
}

func TestDecodeRejectsNULBytes(t *testing.T) {
	t.Parallel()
	for data, want := range map[string]string{
		"a\nb\x00c":                              "line 2",
		inUTF16("unmarked", binary.LittleEndian): "line 1",
		inUTF16("unmarked", binary.BigEndian):    "line 1",
	} {
		if _, err := Decode([]byte(data)); !errors.Is(err, ErrBinary) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want ErrBinary in %s", data, err, want)
		}
	}
}

// inUTF16 encodes a text that needs no surrogate pairs.
func inUTF16(text string, order binary.ByteOrder) string {
	var b strings.Builder
	for _, r := range text {
		pair := [2]byte{}
		order.PutUint16(pair[:], uint16(r))
		b.Write(pair[:])
	}
	return b.String()
}

func TestReadRejectsALargeFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(path, make([]byte, 2049), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(path, 2048); err == nil || !strings.Contains(err.Error(), path+" has more than 2 KiB") {
		t.Errorf("error %v", err)
	}
	if err := os.WriteFile(path, []byte("\xef\xbb\xbfa\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(path, 2048); string(text) != "a\n" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
}
