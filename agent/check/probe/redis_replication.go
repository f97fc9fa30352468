package probe

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// replication needs Redis 4. It requests the sections separately, because INFO accepts several only since Redis 7.
func (c redisClient) replication() (spec.Replication, error) {
	server, err := c.info("server")
	if err != nil {
		return spec.Replication{}, err
	}
	replication, err := c.info("replication")
	if err != nil {
		return spec.Replication{}, err
	}

	return parseRedisReplication(server + replication)
}

// info returns the lines of one section of INFO.
func (c redisClient) info(section string) (string, error) {
	if _, err := fmt.Fprintf(c.conn, "*2\r\n$4\r\nINFO\r\n$%d\r\n%s\r\n", len(section), section); err != nil {
		return "", err
	}

	header, err := c.line("$")
	if err != nil {
		return "", err
	}
	length, err := strconv.ParseUint(header[1:], 10, 16)
	if err != nil {
		return "", errNoReplication
	}

	text := make([]byte, int(length)+len("\r\n"))
	_, err = io.ReadFull(c.responses, text)
	return string(text), err
}

func parseRedisReplication(info string) (spec.Replication, error) {
	fields := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}

	r := spec.Replication{Process: oneLine(fields["run_id"]), Stream: oneLine(fields["master_replid"]), Replica: fields["role"] != "master"}
	position, err := strconv.ParseUint(fields["master_repl_offset"], 10, 64)
	if err != nil || r.Process == "" || r.Stream == "" {
		return spec.Replication{}, errNoReplication
	}
	if r.Replica {
		r.Connected = fields["master_link_status"] == "up"
		return r, nil
	}

	r.Position = position
	r.Connected = fields["connected_slaves"] != "0"

	// This offset is that of the first byte after the fork, or -1.
	if next, err := strconv.ParseUint(fields["second_repl_offset"], 10, 64); err == nil && next > 0 {
		r.Parent, r.Fork = oneLine(fields["master_replid2"]), next-1
	}
	return r, nil
}
