package check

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

// maxTCPAnswer is the number of bytes in which the expected text has to occur.
const maxTCPAnswer = 64 << 10

// tcpProbe succeeds if the server accepts a connection and sends the expected text.
type tcpProbe struct {
	dial  dialFunc
	check spec.TCPCheck
}

// Probe implements probe.
func (p tcpProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	conn, err := p.dial(ctx, "tcp", probeAddress(server, p.check.Address, p.check.Port).String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // how the connection ends says nothing about the server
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

// readExpected reads until the expected text has come.
func (p tcpProbe) readExpected(ctx context.Context, conn net.Conn) error {
	var answer []byte
	piece := make([]byte, 4<<10)
	for {
		n, err := conn.Read(piece)
		answer = append(answer, piece[:n]...)
		switch {
		case bytes.Contains(answer[:min(len(answer), maxTCPAnswer)], []byte(p.check.Expect)):
			return nil
		case len(answer) >= maxTCPAnswer:
			return fmt.Errorf(
				"the first %d KiB do not contain the expected %q",
				maxTCPAnswer>>10,
				oneLine(p.check.Expect),
			)
		case errors.Is(err, io.EOF) && len(answer) > 0:
			return fmt.Errorf(
				"the response does not contain the expected %q: %s",
				oneLine(p.check.Expect),
				oneLine(string(answer)),
			)
		case err != nil:
			return networkReason(ctx, err)
		}
	}
}
