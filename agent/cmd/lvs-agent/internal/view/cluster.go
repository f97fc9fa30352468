package view

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PrintCluster prints the directors side by side: a row for each object, and a column for each director.
func PrintCluster(to Screen, c spec.Cluster) {
	verdict := c.Verdict()
	to.paragraph(verdictColor(verdict), verdict)
	printServing(to, c.Serving)
	for _, d := range c.Reachable() {
		for _, w := range d.Status.AllWarnings() {
			to.warning(yellow, "WARNING: "+d.Name+": ", w.Qualified())
		}
	}
	fmt.Fprintln(to)

	directors := table{states: 1, until: 2, paint: verdictColor}
	var names []string
	for _, d := range c.Directors {
		state := d.Error
		if d.Status != nil {
			state = cmp.Or(d.Status.Troubles(), d.Error, spec.AllIsWell)
		}
		names = append(names, d.Name)
		directors.add(d.Name, state)
	}
	to.table(directors)

	row := func(t *table, cells []string, cell func(*spec.Status) string) {
		for _, d := range c.Directors {
			text := "?"
			if d.Status != nil {
				text = cell(d.Status)
			}
			cells = append(cells, text)
		}
		t.rows = append(t.rows, cells)
	}
	instances := table{head: append([]string{"VRRP INSTANCE"}, names...), states: 1, until: 1 + len(names)}
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances }) {
		row(&instances, []string{name}, func(s *spec.Status) string { return dash(s.VRRPInstances[name].Label()) })
	}
	tables := []table{instances}
	for _, kind := range spec.ObjectKinds() {
		t := table{head: append([]string{strings.ToUpper(kind.Noun)}, names...), states: 1, until: 1 + len(names)}
		conditions := map[*spec.Status]map[string]spec.Condition{}
		for _, d := range c.Reachable() {
			conditions[d.Status] = kind.Conditions(*d.Status)
		}
		for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.Condition { return conditions[s] }) {
			row(&t, []string{name}, func(s *spec.Status) string { return dash(conditions[s][name].State) })
		}
		tables = append(tables, t)
	}
	services := table{head: append([]string{"VIRTUAL SERVER", "REAL SERVER"}, names...), states: 2, until: 2 + len(names), nested: true}
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VirtualServerStatus { return s.VirtualServers }) {
		row(&services, []string{name, ""}, func(s *spec.Status) string { return dash(s.VirtualServers[name].State) })
		servers := spec.NamesIn(c, func(s *spec.Status) map[string]spec.RealServerStatus { return s.VirtualServers[name].RealServers })
		for _, server := range servers {
			row(&services, []string{"", server}, func(s *spec.Status) string {
				r, exists := s.VirtualServers[name].RealServers[server]
				if !exists {
					return "-"
				}
				if r.Drain != nil {
					return serverState(r, time.Now())
				}
				return fmt.Sprintf("%s, %d connections", health(r.RealServerState), r.ActiveConnections)
			})
		}
	}
	to.sections(append(tables, services))
}
