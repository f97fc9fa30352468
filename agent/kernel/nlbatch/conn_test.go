package nlbatch

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

func open(t *testing.T, timeout time.Duration) *Conn {
	t.Helper()
	c, err := Open(netns.None(), unix.NETLINK_GENERIC, timeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// addNoop adds a message that the kernel ignores. Its length needs padding.
func addNoop(r *Request) *Request {
	r.Add(unix.NLMSG_NOOP, 0, func(b []byte) []byte { return append(b, 0) })
	return r
}

// addUnknown adds a command that the kernel rejects with EOPNOTSUPP.
func addUnknown(r *Request) *Request {
	r.Add(unix.GENL_ID_CTRL, 0, func(b []byte) []byte { return append(b, 200, 1, 0, 0) })
	return r
}

func TestExchange_TimesOut(t *testing.T) {
	t.Parallel()
	const short = 50 * time.Millisecond
	for timeout, deadline := range map[time.Duration]time.Duration{short: time.Hour, time.Hour: short} {
		c, start := open(t, timeout), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), deadline)
		err := c.Exchange(ctx, addNoop(c.NewRequest()), func(Reply) (bool, error) { return true, nil })
		cancel()
		timedOut := errors.Is(err, ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
		if took := time.Since(start); !timedOut || took < short {
			t.Errorf("timeout %s, deadline %s: %v after %s", timeout, deadline, err, took)
		}
	}
}

func TestExchange_IgnoresRepliesToEarlierRequests(t *testing.T) {
	t.Parallel()
	c := open(t, time.Minute)
	if _, err := unix.Write(c.FD(), addUnknown(c.NewRequest()).bytes); err != nil {
		t.Fatal(err)
	}
	if results, err := c.Batch(t.Context(), addNoop(c.NewRequest())); err != nil || results[0] != nil {
		t.Errorf("results %v, error %v, want success", results, err)
	}
}

func TestBatch_ReturnsAResultForEachMessage(t *testing.T) {
	t.Parallel()
	c := open(t, time.Minute)
	for _, want := range [][]error{{nil, unix.EOPNOTSUPP, nil, unix.EOPNOTSUPP, nil}, {nil, unix.EOPNOTSUPP}, {}} {
		r := c.NewRequest()
		for _, err := range want {
			if err == nil {
				addNoop(r)
			} else {
				addUnknown(r)
			}
		}
		if got, err := c.Batch(t.Context(), r); err != nil || !slices.Equal(got, want) {
			t.Errorf("results %v, error %v, want %v", got, err, want)
		}
	}
}

func FuzzSplit(f *testing.F) {
	r := addUnknown(addNoop(&Request{}))
	f.Add(r.bytes)
	f.Add(r.bytes[:len(r.bytes)-1])
	f.Fuzz(func(t *testing.T, data []byte) {
		seen := 0
		_, _ = (&Request{count: 1 << 20}).split(data, 0, func(a Reply) (bool, error) {
			seen += unix.NLMSG_HDRLEN + len(a.Body)
			return false, a.Err()
		})
		if seen > len(data) {
			t.Errorf("%d bytes of messages in %d", seen, len(data))
		}
		if len(data) >= 4 && binary.NativeEndian.Uint32(data) < unix.NLMSG_HDRLEN && seen > 0 {
			t.Error("a message shorter than its header was handed on")
		}
	})
}
