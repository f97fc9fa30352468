package rawsys

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// loopback returns a datagram that a UDP socket on the address sends to itself.
func loopback(t *testing.T, address string) Datagram {
	t.Helper()
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(address)})
	if err != nil {
		t.Fatal(err)
	}
	file, err := conn.File()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = file.Close(), conn.Close() })
	d := Datagram{FD: int(file.Fd()), Data: []byte("advert")}
	if err := errors.Join(unix.SetNonblock(d.FD, false),
		unix.SetsockoptTimeval(d.FD, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Sec: 30})); err != nil {
		t.Fatal(err)
	}
	d.ToIP(netip.MustParseAddrPort(conn.LocalAddr().String()), 0)
	return d
}

// hourly returns a Repeater whose datagrams are first due at these offsets from now.
func hourly(d Datagram, due ...time.Duration) *Repeater {
	r := &Repeater{}
	for _, offset := range due {
		r.Datagrams = append(r.Datagrams, Periodic{
			Datagram: d, Interval: time.Hour, Next: BootTime() + offset, Early: 10 * time.Minute,
			SentAt: new(atomic.Int64), Sent: new(atomic.Uint64),
		})
	}
	return r
}

// noFD is ignored by poll(2).
const noFD = -1

func TestDatagram_IsReceivedInOrder(t *testing.T) {
	for _, address := range []string{"127.0.0.1", "::1"} {
		d, want := loopback(t, address), []string{"a", "bb", "ccc"}
		for _, text := range want {
			d.Data = []byte(text)
			if err := d.Send(); err != nil {
				t.Fatal(err)
			}
		}
		var got []string
		for r := NewReceiver(2, 16); len(got) < len(want); {
			datagrams, err := r.Receive(d.FD)
			if err != nil && !errors.Is(err, unix.EINTR) {
				t.Fatal(err)
			}
			for _, b := range datagrams {
				got = append(got, string(b))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: received %q, want %q", address, got, want)
		}
		d.FD = noFD
		if err := d.Send(); !errors.Is(err, unix.EBADF) {
			t.Errorf("sending without a socket: %v, want EBADF", err)
		}
	}
}

func TestRepeater_SendsWhatIsDue(t *testing.T) {
	d := loopback(t, "127.0.0.1")
	for name, test := range map[string]struct {
		repeater *Repeater
		until    time.Duration
		sent     int // the first datagrams, once each
	}{
		"nearly due ones join a due one": {hourly(d, -time.Second, 9*time.Minute, 30*time.Minute), 0, 2},
		"none is early by itself":        {hourly(d, 9*time.Minute), 0, 0},
		"returns if one is very late":    {hourly(d, -2*time.Hour), Never, 0},
		"returns if a send fails":        {hourly(Datagram{FD: noFD}, 0), Never, 0},
		"returns if the record is full":  {hourly(d, make([]time.Duration, maxSent+1)...), Never, maxSent},
	} {
		t.Run(name, func(t *testing.T) {
			r, before, start := test.repeater, slices.Clone(test.repeater.Datagrams), BootTime()
			if woken, err := r.Sleep(noFD, test.until); woken || err != nil || len(r.Lateness()) != test.sent {
				t.Fatalf("woken %t, error %v, sent %d, want %d", woken, err, len(r.Lateness()), test.sent)
			}
			for i, p := range r.Datagrams {
				due, sentAt := before[i].Next, time.Duration(p.SentAt.Load())
				if i >= test.sent {
					if p.Sent.Load() != 0 || p.Next != due {
						t.Errorf("datagram %d was sent or rescheduled", i)
					}
				} else if late := r.Lateness()[i]; p.Sent.Load() != 1 || p.Next != due+time.Hour || sentAt < start || late != max(sentAt-due, 0) {
					t.Errorf("datagram %d, due at %s: sent %d times, at %s, %s late, next at %s", i, due, p.Sent.Load(), sentAt, late, p.Next)
				}
			}
		})
	}
}

// A Sleep that kept its processor would block the collection, and one that grew its stack would crash.
func TestRepeater_SleepsThroughGarbageCollectionUntilWoken(t *testing.T) {
	r, wake := hourly(loopback(t, "127.0.0.1"), 5*time.Millisecond), loopback(t, "127.0.0.1")
	sent, fd, done := r.Datagrams[0].Sent, wake.FD, make(chan error)
	go func() {
		for {
			if woken, err := r.Sleep(fd, Never); woken || err != nil {
				done <- err
				return
			}
		}
	}()
	for sent.Load() == 0 {
		runtime.GC()
	}
	if err := errors.Join(wake.Send(), <-done); err != nil {
		t.Error(err)
	}
}

func TestRepeater_DoesNotAllocate(t *testing.T) {
	r := hourly(loopback(t, "127.0.0.1"), 0)
	allocations := testing.AllocsPerRun(100, func() {
		r.Datagrams[0].Next = BootTime()
		if _, err := r.Sleep(noFD, 0); err != nil || len(r.Lateness()) != 1 {
			t.Fatalf("sent %d, error %v", len(r.Lateness()), err)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations per Sleep", allocations)
	}
}

func TestMapWords_StoresReachTheFile(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "words"))
	if err != nil {
		t.Fatal(err)
	}
	words, err := MapWords(f, 2)
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	words[1].Store(7)
	got, err := os.ReadFile(f.Name())
	if want := binary.NativeEndian.AppendUint64(make([]byte, 8), 7); err != nil || !bytes.Equal(got, want) {
		t.Errorf("file has %x, want %x (%v)", got, want, err)
	}
}
