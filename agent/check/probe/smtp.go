package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"net/textproto"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxSMTPResponse is the maximum total size of a server's replies in bytes.
const maxSMTPResponse = 64 << 10

// smtpProbe succeeds if a mail server sends a greeting, replies to EHLO, and starts TLS if configured.
type smtpProbe struct {
	dial  dialFunc
	check spec.SMTPCheck
}

// Probe implements kind.
func (p smtpProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	server = probeAddress(server, p.check.Address, p.check.Port)
	conn, err := p.dial(ctx, "tcp", server.String())
	if err != nil {
		return networkReason(ctx, err)
	}
	defer func() { _ = conn.Close() }() // a close error does not affect the result
	defer endWithContext(ctx, conn)()

	conn = &limitedConn{Conn: conn, left: maxSMTPResponse}
	if p.check.TLS != nil {
		config, err := tlsConfig(ctx, *p.check.TLS, "", server.Addr())
		if err != nil {
			return err
		}
		conn = tls.Client(conn, allowLegacyServers(config))
	}

	if err := p.converse(ctx, conn, server.Addr()); err != nil {
		return smtpReason(ctx, err)
	}
	return nil
}

// converse runs the SMTP dialogue.
func (p smtpProbe) converse(ctx context.Context, conn net.Conn, server netip.Addr) error {
	if secure, ok := conn.(*tls.Conn); ok {
		if err := secure.Handshake(); err != nil {
			return err
		}
	}

	client, err := smtp.NewClient(conn, server.String())
	if err != nil {
		return smtpError{"the greeting", err}
	}
	if err := client.Hello(p.check.Hello); err != nil {
		return smtpError{"the response to EHLO", err}
	}

	if p.check.STARTTLS != nil {
		if offered, _ := client.Extension("STARTTLS"); !offered {
			return errors.New("the server does not offer STARTTLS")
		}
		config, err := tlsConfig(ctx, *p.check.STARTTLS, "", server)
		if err != nil {
			return err
		}
		if err := client.StartTLS(allowLegacyServers(config)); err != nil {
			return smtpError{"the response to STARTTLS", err}
		}
	}

	// The check has already passed, so QUIT is only a courtesy.
	_ = client.Quit()
	return nil
}

// smtpError records at which step an error occurred.
type smtpError struct {
	at  string
	err error
}

func (s smtpError) Error() string { return s.at + ": " + s.err.Error() }

func (s smtpError) Unwrap() error { return s.err }

// smtpReason turns an error of the dialogue into a reason for the user.
func smtpReason(ctx context.Context, err error) error {
	if reason := tlsReason(err); reason != nil {
		return reason
	}
	if errors.Is(err, errTooMuch) {
		return fmt.Errorf("the server sent more than %d KiB", maxSMTPResponse>>10)
	}

	at := "the conversation"
	if s, ok := errors.AsType[smtpError](err); ok {
		at = s.at
	}
	if rejected, ok := errors.AsType[*textproto.Error](err); ok {
		return fmt.Errorf("%s is %d %s", at, rejected.Code, oneLine(rejected.Msg))
	}
	if garbage, ok := errors.AsType[textproto.ProtocolError](err); ok {
		return fmt.Errorf("%s is not SMTP: %s", at, oneLine(strings.TrimPrefix(garbage.Error(), "malformed ")))
	}
	return networkReason(ctx, err)
}

// limitedConn fails if the server sends too much.
type limitedConn struct {
	net.Conn
	left int // bytes
}

var errTooMuch = errors.New("too much was sent")

// Read implements net.Conn.
func (b *limitedConn) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, errTooMuch
	}

	n, err := b.Conn.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}
