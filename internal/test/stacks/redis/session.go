package redis

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// session keeps its connection until a command fails. conn is nil while it has none.
type session struct {
	site    *stacks.Site
	address string
	conn    *tls.Conn
	lines   *bufio.Reader
	server  string
}

func (s *session) Request(ctx context.Context, id int) (string, error) {
	_, err := s.run(ctx, fmt.Sprint("SADD writes ", id))
	return s.server, err
}

func stored(ctx context.Context, site *stacks.Site, address string) (map[int]bool, error) {
	reader := session{site: site, address: address}
	defer reader.Close()

	members, err := reader.run(ctx, "SMEMBERS writes")
	ids := map[int]bool{}
	for _, member := range members {
		id, _ := strconv.Atoi(member) // Request adds only numbers
		ids[id] = true
	}
	return ids, err
}

func (s *session) run(ctx context.Context, command string) (values []string, err error) {
	if s.conn == nil {
		err = s.connect(ctx)
	}
	if err == nil {
		values, err = s.call(ctx, command)
	}
	if err != nil {
		s.Close()
	}
	return values, err
}

func (s *session) connect(ctx context.Context) error {
	certificate, err := tls.LoadX509KeyPair(filepath.Join(s.site.Dir, "database.pem"), filepath.Join(s.site.Dir, "database.key"))
	if err != nil {
		return err
	}
	config := &tls.Config{ServerName: "db.example.com", RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{certificate}}
	config.RootCAs.AddCert(certificate.Leaf)

	conn, err := s.site.Dial(ctx, "tcp", net.JoinHostPort(s.address, "6379"))
	if err != nil {
		return err
	}
	s.conn = tls.Client(conn, config)
	s.lines = bufio.NewReader(s.conn)

	if _, err := s.call(ctx, "AUTH lab-only"); err != nil {
		return err
	}

	setting, err := s.call(ctx, "CONFIG GET syslog-ident")
	if err == nil {
		s.server = setting[1]
	}
	return err
}

// call returns the values of the response. They must be words or numbers.
func (s *session) call(ctx context.Context, command string) (values []string, _ error) {
	deadline, _ := ctx.Deadline()
	if err := s.conn.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if _, err := fmt.Fprintf(s.conn, "%s\r\n", command); err != nil {
		return nil, err
	}

	for count := 1; len(values) < count; {
		line, err := s.lines.ReadString('\n')
		if err != nil {
			return nil, err
		}

		switch text := strings.TrimSpace(line); line[0] {
		case '-':
			return nil, errors.New(text)
		case '*':
			count, _ = strconv.Atoi(text[1:])
		case '$': // the value is on the next line
		default:
			values = append(values, text)
		}
	}
	return values, nil
}

func (s *session) Close() {
	if s.conn != nil {
		_ = s.conn.NetConn().Close() // the server may be gone
		s.conn = nil
	}
}
