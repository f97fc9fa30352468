package kernelsite

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
)

func (d *node) Table() (rows []string, err error) {
	err = d.Host.Do(func() error {
		text, err := os.ReadFile("/proc/thread-self/net/ip_vs")
		if err == nil {
			rows = parseTable(string(text))
		}
		return err
	})
	return rows, err
}

// parseTable converts /proc/net/ip_vs to the form of model.Director.Table.
func parseTable(text string) (rows []string) {
	const headerLines = 3
	var key string
	for _, line := range slices.Collect(strings.Lines(text))[headerLines:] {
		fields := strings.Fields(line)
		var address []byte
		var port uint16
		if _, err := fmt.Sscanf(fields[1], "%X:%X", &address, &port); err == nil {
			fields[1] = netip.AddrPortFrom(netip.AddrFrom4([4]byte(address)), port).String()
		}
		if fields[0] == "->" {
			rows = append(rows, key+" "+strings.Join(fields[:4], " "))
		} else {
			key = fields[0] + " " + fields[1]
			rows = append(rows, key+" "+fields[2])
		}
	}
	return rows
}
