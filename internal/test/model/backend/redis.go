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
		case strings.HasPrefix(command, "INFO"):
			info := d.redisInfo()
			response = fmt.Sprintf("$%d\r\n%s", len(info), info)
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

// redisInfo returns the fields of INFO that describe replication.
func (d Database) redisInfo() string {
	r := d.Replication
	link, replicas := "down", 0
	if r.Connected {
		link, replicas = "up", 1
	}

	role := fmt.Sprintf("master\r\nconnected_slaves:%d", replicas)
	if d.Replica {
		role = "slave\r\nconnected_slaves:0\r\nmaster_link_status:" + link
	}

	afterFork := -1
	if r.Parent != "" {
		afterFork = r.Fork + 1
	}

	return fmt.Sprintf("run_id:%s\r\nrole:%s\r\nmaster_replid:%s\r\nmaster_replid2:%040s\r\nmaster_repl_offset:%d\r\nsecond_repl_offset:%d\r\n",
		r.Process, role, r.Stream, r.Parent, r.Position, afterFork)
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
