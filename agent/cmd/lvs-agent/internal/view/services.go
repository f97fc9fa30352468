package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serviceTable shows the virtual servers of one director.
func serviceTable(services map[string]spec.VirtualServerStatus, servers map[string][]overview.RealServer, now time.Time) table {
	t := table{
		head:   []string{"VIRTUAL SERVER", "REAL SERVER", "STATE", "WEIGHT", "OPEN", "SHARE", "TRAFFIC"},
		states: 2,
		until:  3,
		noted:  true,
		nested: true,
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		v := services[name]
		t.add(name, "", v.State, v.LiveWeight, "", "", serviceReason(v))
		for _, s := range servers[name] {
			note := trafficCell(s, now)
			switch {
			case s.Health.Reason == "", s.Traffic.Reason == overview.AwaitsCheck:
			case s.Traffic.Reason == overview.FailedCheck:
				note += ": " + s.Health.Reason
			default:
				note += "; last check: " + s.Health.Reason
			}
			t.add("", s.Address, s.Health.State, s.Weight, s.Open, dash(s.Share.String()), note)
		}
	}
	return t
}

// serviceReason returns why a virtual server is degraded or on standby, which fallback it uses, or else its extras.
func serviceReason(v spec.VirtualServerStatus) string {
	return cmp.Or(v.Reason, v.NotForwarded, v.Fallback(), v.Standby, v.Extras())
}

// clusterServices shows the health that each director finds, and then the traffic once.
func clusterServices(c spec.Cluster, servers map[string][]overview.RealServer, now time.Time) table {
	t := sideBySide(c, "VIRTUAL SERVER", "REAL SERVER")
	t.head = append(t.head, "WEIGHT", "OPEN", "SHARE", "TRAFFIC")
	t.nested, t.noted = true, true

	for _, name := range slices.Sorted(maps.Keys(servers)) {
		state := func(s *spec.Status) string { return dash(s.VirtualServers[name].State) }
		t.addPerDirector(c, []string{name, ""}, state, "", "", "", "")

		for _, server := range servers[name] {
			health := func(s *spec.Status) string {
				if r, exists := s.VirtualServers[name].RealServers[server.Address]; exists {
					return string(overview.HealthOn(r.RealServerState))
				}
				return "-"
			}
			t.addPerDirector(c, []string{"", server.Address}, health,
				strconv.Itoa(server.Weight), strconv.FormatUint(server.Open, 10), dash(server.Share.String()), trafficCell(server, now))
		}
	}
	return t
}

func trafficCell(s overview.RealServer, now time.Time) string {
	text := s.Traffic.Text
	switch {
	case s.Traffic.Reason == overview.Leaving:
		text += ", at most " + max(0, s.Traffic.Drain.Deadline.Sub(now)).Round(time.Second).String()
	case s.Backup && s.Traffic.Reason != overview.UnusedBackup:
		text += ", backup server"
	}
	return text
}

// maxUndrains keeps the status short while a host is drained in many services.
const maxUndrains = 3

// printUndrains prints the commands that end the first few maintenances.
func printUndrains(to Screen, servers map[string][]overview.RealServer) {
	var commands []string
	for _, name := range slices.Sorted(maps.Keys(servers)) {
		for _, s := range servers[name] {
			if s.Traffic.Undo != "" {
				commands = append(commands, s.Traffic.Undo)
			}
		}
	}

	text := "To undo a drain, run:"
	switch {
	case len(commands) == 0:
		return
	case len(commands) > maxUndrains:
		text, commands = "To undo a drain, run a command such as:", commands[:1]
	}

	fmt.Fprintln(to)
	to.paragraph(plain, text)
	to.commands(commands)
}
