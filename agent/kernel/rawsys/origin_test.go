package rawsys

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestReceiveFrom_ReturnsTheSendersPort(t *testing.T) {
	for _, address := range []string{"127.0.0.1", "::1"} {
		d, buffer := loopback(t, address), make([]byte, 100)
		own, err := unix.Getsockname(d.FD)
		if err != nil {
			t.Fatal(err)
		}

		var want Origin
		switch a := own.(type) {
		case *unix.SockaddrInet4:
			want.Port = a.Port
		case *unix.SockaddrInet6:
			want.Port = a.Port
		}

		if err := d.Send(); err != nil {
			t.Fatal(err)
		}
		if n, from, err := ReceiveFrom(d.FD, buffer); err != nil || string(buffer[:n]) != string(d.Data) || from != want {
			t.Errorf("%s: got %q from %+v, %v, want %q from %+v", address, buffer[:n], from, err, d.Data, want)
		}
	}
}
