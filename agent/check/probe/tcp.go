package probe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxTCPResponse is the number of bytes in which the expected text has to occur.
const maxTCPResponse = 64 << 10

// tcpProbe succeeds if the server accepts a connection and sends the expected text.
type tcpProbe struct {
	dial  dialFunc
	check spec.TCPCheck
}

// Probe implements kind.
func (p tcpProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	conn, err := p.dial(ctx, "tcp", probeAddress(server, p.check.Address, p.check.Port).String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // a close error does not affect the result
	defer endWithContext(ctx, conn)()

	if p.check.Send != "" {
		if _, err := io.WriteString(conn, p.check.Send); err != nil {
			return networkReason(ctx, err)
		}
	}

	if p.check.Expect == "" {
		return nil
	}
	return p.readExpected(ctx, conn)
}

// readExpected reads until the expected text arrives.
func (p tcpProbe) readExpected(ctx context.Context, conn net.Conn) error {
	var response []byte
	piece := make([]byte, 4<<10)
	for {
		n, err := conn.Read(piece)
		response = append(response, piece[:n]...)

		switch {
		case bytes.Contains(response[:min(len(response), maxTCPResponse)], []byte(p.check.Expect)):
			return nil
		case len(response) >= maxTCPResponse:
			return fmt.Errorf(
				"the first %d KiB do not contain the expected %q",
				maxTCPResponse>>10,
				oneLine(p.check.Expect),
			)
		case errors.Is(err, io.EOF) && len(response) > 0:
			return fmt.Errorf(
				"the response does not contain the expected %q: %s",
				oneLine(p.check.Expect),
				oneLine(string(response)),
			)
		case err != nil:
			return networkReason(ctx, err)
		}
	}
}
