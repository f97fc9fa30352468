package httpserver

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestWithPeer_UnknownUserIsNotRoot(t *testing.T) {
	t.Parallel()
	ctx := withPeer(t.Context(), socketWithoutCredentials(t))

	got, _ := PeerOf(ctx)
	if got.User != "uid unknown" || got.Process != "pid unknown" {
		t.Errorf("peer = %+v, want an unknown user", got)
	}
}

// socketWithoutCredentials returns a connection on which SO_PEERCRED fails, because its descriptor is no longer a socket.
func socketWithoutCredentials(t *testing.T) *net.UnixConn {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(t.TempDir(), "s")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })

	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = null.Close() })

	raw, err := conn.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var dupErr error
	err = raw.Control(func(fd uintptr) { dupErr = unix.Dup3(int(null.Fd()), int(fd), unix.O_CLOEXEC) })
	if err != nil || dupErr != nil {
		t.Fatal(err, dupErr)
	}
	return conn
}
