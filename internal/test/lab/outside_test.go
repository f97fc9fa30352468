package lab

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"github.com/hashicorp/yamux"
)

func TestProgramOutsideOfAGuestHandsOutputAndExitStatusOn(t *testing.T) {
	dir := t.TempDir()
	host, end, err := newChannel(dir)
	if err != nil {
		t.Fatal(err)
	}
	go serveOutside(t.Context(), host)
	outside.once.Do(func() {
		outside.line, outside.err = yamux.Client(&guestChannel{File: end, dir: dir}, channelConfig())
	})
	var output bytes.Buffer
	// More than the line's buffers hold.
	err = (&Host{}).runOutside(t.Context(), dir, append(os.Environ(), "WORD=done"), &output, "sh", "-c",
		`head -c 1000000 /dev/zero; pwd >&2; echo "$WORD"; exit 3`)
	ended, ok := errors.AsType[outsideError](err)
	if !ok || ended.ExitCode() != 3 {
		t.Errorf("it ended with %v, want exit status 3", err)
	}
	if want := append(make([]byte, 1000000), dir+"\ndone\n"...); !bytes.Equal(output.Bytes(), want) {
		t.Errorf("%d bytes of output, want %d", output.Len(), len(want))
	}
	if err := (&Host{}).runOutside(t.Context(), dir, nil, &output, "/nonexistent"); err == nil {
		t.Error("a program that does not exist ran")
	}
}
