package check

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
)

func queryRedis(_ context.Context, s databaseSession) (databaseState, error) {
	if s.tls != nil {
		s.conn = tls.Client(s.conn, s.tls)
	}
	c := redisClient{s.conn, bufio.NewReader(s.conn)}
	var err error
	switch {
	case s.User != "":
		err = c.call("+OK", "AUTH", s.User, string(s.Password))
	case s.Password != "":
		err = c.call("+OK", "AUTH", string(s.Password))
	}
	if err == nil {
		err = c.call("+PONG", "PING") // unlike ROLE, it fails while the data is loading
	}
	if err != nil || s.Role == "" {
		return databaseState{}, withoutSecret(err, string(s.Password))
	}
	role, err := c.role()
	return databaseState{replica: role != "master", readOnly: role != "master"}, err
}

// withoutSecret hides a password, which a server repeats if it does not know the AUTH command.
func withoutSecret(err error, secret string) error {
	if rejected, ok := err.(rejectedError); ok && secret != "" { //nolint:errorlint // never wrapped
		return rejectedError(strings.ReplaceAll(string(rejected), secret, "(secret)"))
	}
	return err
}

// redisClient implements the subset of RESP2 that the check needs.
type redisClient struct {
	conn      net.Conn
	responses *bufio.Reader
}

// call sends a command, and requires the first line of the response to have a prefix.
func (c redisClient) call(want string, command ...string) error {
	request := fmt.Appendf(nil, "*%d\r\n", len(command))
	for _, word := range command {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(word), word)
	}
	if _, err := c.conn.Write(request); err != nil {
		return err
	}
	_, err := c.line(want)
	return err
}

func (c redisClient) line(want string) (string, error) {
	line, err := c.responses.ReadString('\n')
	switch line = strings.TrimRight(line, "\r\n"); {
	case err != nil:
		return "", err
	case strings.HasPrefix(line, "-"):
		return "", rejectedError(line[1:])
	case !strings.HasPrefix(line, want):
		return "", rejectedError("the response is not from Redis: " + line)
	}
	return line, nil
}

// role returns the first element of the response to ROLE.
func (c redisClient) role() (string, error) {
	if err := c.call("*", "ROLE"); err != nil {
		return "", err
	}
	if _, err := c.line("$"); err != nil {
		return "", err
	}
	return c.line("")
}
