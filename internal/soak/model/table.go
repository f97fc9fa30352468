package model

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// kernelMethods has the kernel's names of the forwarding methods.
var kernelMethods = map[string]string{"dr": "Route", "nat": "Masq", "tunnel": "Tunnel"}

// compareTable compares the kernel's IPVS table with a configuration, without asking the agent.
func (d *node) compareTable(c edit.Config) error {
	var want []string
	for _, s := range c.Services() {
		active, err := d.holds(s.Endpoint.Addr())
		if err != nil {
			return err
		}
		if slices.Contains(s.Directors, d.name) && (active || !s.Follows) {
			want = append(want, tableRows(s)...)
		}
	}
	return d.Host.Do(func() error {
		text, err := os.ReadFile("/proc/thread-self/net/ip_vs")
		if err != nil {
			return err
		}
		return differ("IPVS table on "+d.name, parseTable(string(text)), want)
	})
}

func tableRows(s edit.Service) []string {
	key := strings.ToUpper(s.Protocol) + " " + s.Endpoint.String()
	if mark, err := strconv.Atoi(s.FirewallMark); err == nil {
		key = fmt.Sprintf("FWM %08X", mark)
	}
	rows := []string{key + " " + s.Scheduler}
	for _, server := range s.Servers {
		if server.Backup {
			server.Weight = "0"
		}
		rows = append(rows, fmt.Sprintf("%s -> %s %s %s", key, server.Address, kernelMethods[server.Method], server.Weight))
	}
	return rows
}

// parseTable converts /proc/net/ip_vs to the form of tableRows.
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
