package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
)

// redisKey is the key in the commands that the check queues and never executes.
const redisKey = "lvs-agent:check"

func queryRedis(ctx context.Context, s databaseSession) (databaseState, error) {
	if s.tls != nil {
		secure := tls.Client(s.conn, s.tls)
		if err := secure.HandshakeContext(ctx); err != nil {
			return databaseState{}, redisHandshakeError(err)
		}
		s.conn = secure
	}
	c := redisClient{s.conn, bufio.NewReader(s.conn)}

	err := c.authenticate(s.User, string(s.Password))
	if err == nil {
		err = c.call("+PONG", "PING") // unlike ROLE, it fails while the data is loading
	}
	if isClosedReplica(err) {
		role, _ := c.role() // without it, the link is not reported
		s.reportStandbyLink(ctx, true, role.link)
	}
	if err != nil {
		return databaseState{}, advised{err, s.redisAdvice(err)}
	}
	if s.Role == "" {
		return databaseState{}, nil
	}

	role, err := c.role()
	if err != nil {
		return databaseState{}, err
	}
	ReportReplication(ctx, c.replication)

	isReplica := role[0] != "master"
	s.reportStandbyLink(ctx, isReplica, role.link)

	state := databaseState{replica: isReplica, readOnly: isReplica}
	wantsReplica := !s.SelectsWriter()
	if isReplica != wantsReplica {
		return state, nil
	}

	command := []string{"GET", redisKey}
	if s.SelectsWriter() {
		command = []string{"SET", redisKey, ""}
	}

	rejected := c.rehearse(command)
	switch redisErrorCode(rejected.message) {
	case "CLUSTERDOWN", "MASTERDOWN":
		return databaseState{}, rejected
	case "NOREPLICAS", "OOM", "MISCONF":
		state.writeBlock = rejected.message
	}
	return state, nil
}

// redisHandshakeError recognizes a full server. It cannot send its error before the handshake, so it only closes.
func redisHandshakeError(err error) error {
	if isClosedByServer(err) {
		return rejection{"the connection was closed before the TLS handshake, which Redis does at maxclients", serverFull}
	}
	return err
}

// redisCause classifies an error reply.
func redisCause(message string) rejectionCause {
	switch redisErrorCode(message) {
	case "WRONGPASS", "NOAUTH", "NOPERM":
		return loginRejected
	case "MASTERDOWN": // replica-serve-stale-data is off, and the link is down
		return closedReplica
	case "LOADING":
		return serverStopped
	}

	hasPrefix := func(prefix string) bool { return strings.HasPrefix(message, prefix) }
	switch {
	case hasPrefix("ERR max number of clients"):
		return serverFull
	case hasPrefix("ERR invalid password"), hasPrefix("ERR AUTH"), hasPrefix("ERR Client sent AUTH"):
		return loginRejected // an older server, or one without a password
	}
	return serverFails
}

func redisErrorCode(message string) string {
	code, _, _ := strings.Cut(message, " ")
	return code
}

// redisClient implements the subset of RESP2 that the check needs.
type redisClient struct {
	conn      net.Conn
	responses *bufio.Reader
}

// authenticate logs in, unless the check has no credentials.
func (c redisClient) authenticate(user, password string) error {
	switch {
	case user != "":
		return c.call("+OK", "AUTH", user, password)
	case password != "":
		return c.call("+OK", "AUTH", password)
	}
	return nil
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
	if err != nil {
		return "", err
	}

	line = strings.TrimRight(line, "\r\n")
	switch {
	case strings.HasPrefix(line, "-"):
		return "", rejection{line[1:], redisCause(line[1:])}
	case !strings.HasPrefix(line, want):
		return "", rejection{message: "the response is not from Redis: " + line}
	}
	return line, nil
}

// role returns at least one string, or an error.
func (c redisClient) role() (redisRole, error) {
	if _, err := io.WriteString(c.conn, "*1\r\n$4\r\nROLE\r\n"); err != nil {
		return nil, err
	}

	words, err := c.value("*")
	if err != nil {
		return nil, err
	}
	if len(words) == 0 {
		return nil, errors.New("the server did not report its role")
	}
	return words, nil
}

// value reads a response with a prefix, and returns its strings in order. They must not contain line breaks.
func (c redisClient) value(want string) (words []string, _ error) {
	for missing := 1; missing > 0; missing-- {
		line, err := c.line(want)
		if err != nil {
			return nil, err
		}
		want = ""

		var kind rune
		var length int
		_, _ = fmt.Sscanf(line, "%c%d", &kind, &length) // other lines are complete values
		switch {
		case kind == '*':
			missing += min(max(length, 0), maxDatabaseResponse)
		case kind == '$' && length >= 0:
			line, err = c.line("")
			if err != nil {
				return nil, err
			}
			words = append(words, line)
		}
	}
	return words, nil
}

// rehearse returns the error that a command would get now, or the zero value. Redis rejects a command already when it is
// queued, and closing the connection discards the transaction, so nothing is executed.
func (c redisClient) rehearse(command []string) rejection {
	// Outside a transaction the command would run. The check's user may lack MULTI, and a proxy may not support it.
	if c.call("+OK", "MULTI") != nil {
		return rejection{}
	}
	rejected, _ := errors.AsType[rejection](c.call("+QUEUED", command...))
	return rejected
}
