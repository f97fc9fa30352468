package ipvs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
)

// The generic netlink family of IPVS, IPVS_GENL_NAME and IPVS_GENL_VERSION of ip_vs.h.
const (
	familyName    = "IPVS"
	familyVersion = 1
)

// Commands, IPVS_CMD_*.
const (
	commandAddService        = 1
	commandEditService       = 2
	commandDeleteService     = 3
	commandGetService        = 4
	commandAddDestination    = 5
	commandEditDestination   = 6
	commandDeleteDestination = 7
	commandGetDestination    = 8
	commandInfo              = 15
)

// dumpAttempts limits the retries of an interrupted dump.
const dumpAttempts = 5

// socket is a connection to the kernel's IPVS. It is unusable after a socket error, as opposed to an error reply from the
// kernel.
type socket struct {
	*nlbatch.Conn
	// family is 0 until it is resolved.
	family uint16
	// read has the destinations that were read last, by service. rows collects those of the next dump.
	read map[ServiceKey]destinations
	rows []destinationRow
}

// openSocket opens a socket whose family is not resolved yet.
func openSocket(namespace netns.NsHandle, timeout time.Duration) (*socket, error) {
	conn, err := nlbatch.Open(namespace, unix.NETLINK_GENERIC, timeout)
	if errors.Is(err, unix.EPROTONOSUPPORT) { // a sandbox without generic netlink
		return nil, fmt.Errorf("%w: %w", err, ErrUnavailable)
	}
	if err != nil {
		return nil, err
	}

	return &socket{Conn: conn, read: map[ServiceKey]destinations{}}, nil
}

// findFamily resolves the family's ID, which changes when the module is reloaded. That loads the module if possible. It
// returns ErrUnavailable if the family does not exist.
func (c *socket) findFamily(ctx context.Context) (uint16, error) {
	r := c.NewRequest()
	r.Add(nl.GENL_ID_CTRL, 0, generic(nl.GENL_CTRL_CMD_GETFAMILY, nl.GENL_CTRL_VERSION, func(e *encoder) {
		e.text(nl.GENL_CTRL_ATTR_FAMILY_NAME, familyName)
	}))

	var id uint16
	err := c.Exchange(ctx, r, func(a nlbatch.Reply) (bool, error) {
		if len(a.Body) < headerLength {
			return true, errors.Join(a.Err(), errShort)
		}
		r := newReader(a.Body[headerLength:])
		id = r.uint16(nl.GENL_CTRL_ATTR_FAMILY_ID)
		return true, a.Err()
	})

	switch {
	case errors.Is(err, unix.ENOENT):
		return 0, ErrUnavailable
	case err == nil && id == 0:
		// A message to family 0 would be acknowledged and do nothing.
		err = errShort
	}
	if err != nil {
		return 0, fmt.Errorf("look for the netlink family %s: %w", familyName, err)
	}
	return id, nil
}

// get sends a command that has a single reply.
func (c *socket) get(ctx context.Context, command uint8, attributes func(*encoder)) (message []byte, err error) {
	r := c.NewRequest()
	r.Add(c.family, 0, generic(command, familyVersion, attributes))
	err = c.Exchange(ctx, r, func(a nlbatch.Reply) (bool, error) {
		message = a.Body
		return true, a.Err()
	})
	return message, err
}

// dump sends a dump request and calls handle with each reply. handle must not retain the message. If the kernel reports an
// interrupted dump, dump calls restart and retries.
//
// A single-part dump is a consistent snapshot. A multipart dump may omit existing entries: the kernel resumes each part by
// position, so it skips an entry whenever one that it already sent is deleted, and IPVS sets no flag for that.
func (c *socket) dump(
	ctx context.Context, command uint8, attributes func(*encoder), restart func(), handle func(message []byte) error,
) (multipart bool, err error) {
	for range dumpAttempts {
		restart()
		multipart = false
		r := c.NewRequest()
		r.Add(c.family, unix.NLM_F_DUMP, generic(command, familyVersion, attributes))

		interrupted := false
		err = c.Exchange(ctx, r, func(a nlbatch.Reply) (bool, error) {
			interrupted = interrupted || a.Flags&unix.NLM_F_DUMP_INTR != 0
			if a.Type == unix.NLMSG_DONE || a.Type == unix.NLMSG_ERROR {
				return true, a.Err()
			}
			multipart = a.Part > 0
			return false, handle(a.Body)
		})
		if err != nil || !interrupted {
			return multipart, err
		}
	}

	return multipart, netlink.ErrDumpInterrupted
}
