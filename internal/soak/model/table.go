package model

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kernelMethods has the kernel's names of the forwarding methods.
var kernelMethods = map[string]string{"dr": "Route", "nat": "Masq", "tunnel": "Tunnel"}

// compareTable compares the kernel's IPVS table with a configuration, without asking the agent.
func (d *node) compareTable(c edit.Config) error {
	var want, optional []string
	for _, s := range c.Services() {
		active, err := d.holds(s.Endpoint.Addr())
		if err != nil {
			return err
		}
		if slices.Contains(s.Directors, d.name) && (active || !s.Follows) {
			rows, idle := tableRows(s)
			want, optional = append(want, rows...), append(optional, idle...)
		}
	}
	return d.Host.Do(func() error {
		text, err := os.ReadFile("/proc/thread-self/net/ip_vs")
		if err != nil {
			return err
		}
		got := slices.DeleteFunc(parseTable(string(text)), func(row string) bool { return slices.Contains(optional, row) })
		return differ("IPVS table on "+d.name, got, want)
	})
}

// tableRows returns the rows of a service. An idle backup server has weight 0 or is absent, depending on on_failure.
func tableRows(s edit.Service) (rows, idle []string) {
	key := strings.ToUpper(s.Protocol) + " " + s.Endpoint.String()
	if mark, err := strconv.Atoi(s.FirewallMark); err == nil {
		key = fmt.Sprintf("FWM %08X", mark)
	}
	if s.SeveralPorts {
		key = fmt.Sprintf("FWM %08X", spec.ManagedMark(spec.ServiceMarks, s.Protocol+":"+s.Endpoint.String()))
	}
	rows = []string{key + " " + s.Scheduler}
	for _, server := range s.Servers {
		row := fmt.Sprintf("%s -> %s %s ", key, server.Address, kernelMethods[server.Method])
		if server.Backup {
			idle = append(idle, row+"0")
		} else {
			rows = append(rows, row+server.Weight)
		}
	}
	return rows, idle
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
