package backend

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
)

// ServeRedis handles one connection.
func (d Database) ServeRedis(conn net.Conn) error {
	requests, response := bufio.NewReader(conn), "-NOAUTH Authentication required."
	for authenticated := false; ; {
		command, err := readRedisCommand(requests)
		if err != nil {
			return err
		}
		switch {
		case command == "AUTH "+databaseUser+" "+databasePassword, command == "AUTH "+databasePassword:
			authenticated, response = true, "+OK"
		case strings.HasPrefix(command, "AUTH"):
			response = "-WRONGPASS invalid username-password pair"
		case !authenticated:
		case command == "PING":
			response = "+PONG"
		case d.Replica:
			response = "*1\r\n$5\r\nslave"
		default:
			response = "*1\r\n$6\r\nmaster"
		}
		if _, err := io.WriteString(conn, response+"\r\n"); err != nil {
			return err
		}
	}
}

// readRedisCommand returns the words of a command, which contain no spaces.
func readRedisCommand(r io.Reader) (string, error) {
	var count int
	_, err := fmt.Fscanf(r, "*%d\n", &count)
	words := make([]string, min(max(count, 0), 3))
	for i := range words {
		if err == nil {
			_, err = fmt.Fscanf(r, "$%d\n%s\n", new(int), &words[i])
		}
	}
	return strings.Join(words, " "), err
}
