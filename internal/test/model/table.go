package model

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// kernelMethods has the kernel's names of the forwarding methods.
var kernelMethods = map[string]string{"dr": "Route", "nat": "Masq", "tunnel": "Tunnel"}

// compareTable compares the kernel's IPVS table with a configuration, without querying the agent.
func (d *node) compareTable(c edit.Config) error {
	var want, optional []string
	for _, s := range c.Services() {
		active, err := d.Holds(s.Endpoint.Addr())
		if err != nil {
			return err
		}
		if slices.Contains(s.Directors, d.name) && (active || !s.Follows) {
			rows, idle := tableRows(s)
			want, optional = append(want, rows...), append(optional, idle...)
		}
	}
	got, err := d.Table()
	if err != nil {
		return err
	}
	return differ("IPVS table on "+d.name, slices.DeleteFunc(got, func(row string) bool { return slices.Contains(optional, row) }), want)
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
