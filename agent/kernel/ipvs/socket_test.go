package ipvs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// controlSocket is a socket for the family that every kernel has: that of generic netlink itself.
func controlSocket(t *testing.T, timeout time.Duration) *socket {
	t.Helper()
	conn, err := nlbatch.Open(netns.None(), unix.NETLINK_GENERIC, timeout)
	if err != nil {
		t.Fatal(err)
	}
	c := &socket{Conn: conn, family: nl.GENL_ID_CTRL}
	t.Cleanup(c.Close)
	return c
}

// unanswered returns a message that gets no reply.
func unanswered(c *socket) *nlbatch.Request {
	r := c.NewRequest()
	r.Add(unix.NLMSG_NOOP, 0, generic(0, 0, nil))
	return r
}

func TestKernel_ClosesASocketWithoutAReply(t *testing.T) {
	t.Parallel()
	k := NewKernel(KernelConfig{})
	k.socket = controlSocket(t, 50*time.Millisecond)
	err := k.withSocket(t.Context(), func(ctx context.Context) error {
		return k.socket.Exchange(ctx, unanswered(k.socket), func(nlbatch.Reply) (bool, error) { return true, nil })
	})
	if !errors.Is(err, nlbatch.ErrTimeout) || k.socket != nil {
		t.Errorf("error is %v, want %v; the socket is kept: %t", err, nlbatch.ErrTimeout, k.socket != nil)
	}
	if _, err := k.Info(t.Context()); err != nil && !errors.Is(err, ErrUnavailable) {
		t.Errorf("afterwards the error is %v, want none or %v", err, ErrUnavailable)
	}
}

func TestKernel_KeepsItsSocketWithOrWithoutIPVS(t *testing.T) {
	t.Parallel()
	k := NewKernel(KernelConfig{})
	t.Cleanup(k.disconnect)
	unresolved := controlSocket(t, defaultTimeout)
	unresolved.family = 0
	k.socket = unresolved

	for range 2 {
		err := k.connect(t.Context())
		if missing := unresolved.family == 0; missing != errors.Is(err, ErrUnavailable) {
			t.Errorf("the family is %d, but the error is %v", unresolved.family, err)
		}
		if k.socket != unresolved {
			t.Fatal("the socket was not kept")
		}
	}
}
