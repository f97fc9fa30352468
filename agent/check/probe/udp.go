package probe

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// udpProbe succeeds if the server sends the expected response. If none is expected, any response is a success. So is
// silence for most of the timeout, unless an ICMP error reports that the datagram did not arrive, or that earlier
// ones did not.
type udpProbe struct {
	dial  dialFunc
	check spec.UDPCheck
	// retries may be nil, on a network that does not limit ICMP errors.
	retries *Retries
}

// Probe implements kind.
func (p udpProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	to := probeAddress(server, p.check.Address, p.check.Port)

	// A trial has no later round in which an error could count, and a check that expects a response needs none.
	late := notesOf(ctx).LateErrors
	if len(p.check.Expected()) > 0 {
		late = nil
	}
	if late != nil && late.awaitsTurn(p.retries, to.Addr()) {
		return late.standing()
	}

	conn, err := p.dial(ctx, "udp", to.String())
	if err != nil {
		return networkReason(ctx, err)
	}

	silent, err := p.exchange(ctx, conn)
	switch {
	case late == nil:
	case silent:
		return late.judgeSilence(conn)
	default:
		late.noteResult(err)
	}

	_ = conn.Close() // nothing is buffered
	return err
}

// exchange sends the datagram. silent means that there was no response, and none was expected.
func (p udpProbe) exchange(ctx context.Context, conn net.Conn) (silent bool, _ error) {
	if err := receiveICMPErrors(conn); err != nil {
		return false, networkReason(ctx, err)
	}
	if deadline, ok := ctx.Deadline(); ok {
		// Only fails on a closed connection.
		_ = conn.SetReadDeadline(time.Now().Add(p.responseTimeout(time.Until(deadline))))
	}
	defer endWithContext(ctx, conn)()

	if _, err := conn.Write(p.check.Payload()); err != nil {
		return false, networkReason(ctx, err)
	}

	datagram := make([]byte, maxDatagram)
	n, err := conn.Read(datagram)
	want := p.check.Expected()
	silent = IsExpired(err) && ctx.Err() == nil

	switch {
	case silent && len(want) == 0:
		return true, nil
	case err != nil:
		return false, networkReason(ctx, err)
	case !bytes.Contains(datagram[:n], want):
		return false, fmt.Errorf(
			"the response does not contain the expected %s: %s",
			p.expected(),
			oneLine(string(datagram[:n])),
		)
	}
	return false, nil
}

// responseTimeout returns how long to wait for a response. If silence is a success, it has to end before the timeout.
func (p udpProbe) responseTimeout(all time.Duration) time.Duration {
	if len(p.check.Expected()) == 0 {
		return all * 9 / 10
	}
	return all
}

// expected returns the expected response in the notation of the configuration.
func (p udpProbe) expected() string {
	if p.check.ExpectHex != "" {
		return "bytes " + oneLine(p.check.ExpectHex)
	}
	return fmt.Sprintf("%q", oneLine(p.check.Expect))
}

// receiveICMPErrors makes the socket return all ICMP errors (ip(7), IP_RECVERR). By default it only returns an
// unreachable port.
func receiveICMPErrors(conn net.Conn) error {
	level, option := unix.IPPROTO_IP, unix.IP_RECVERR
	if local, ok := conn.LocalAddr().(*net.UDPAddr); ok && local.IP.To4() == nil {
		level, option = unix.IPPROTO_IPV6, unix.IPV6_RECVERR
	}
	return setOption(conn, level, option, 1)
}
