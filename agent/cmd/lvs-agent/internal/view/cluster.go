package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// directorStatus is the status of a director, or why there is none.
type directorStatus struct {
	name   string
	status *spec.Status
	err    error
	// snapshot is set only by Query.
	snapshot *spec.Snapshot
}

// Query reads the status of all directors concurrently.
func Query(ctx context.Context, directors []*client.Client, endpoints []string) Cluster {
	responses := make(Cluster, len(directors))
	var wg sync.WaitGroup
	for i, d := range directors {
		wg.Go(func() {
			status, err := d.Status(ctx)
			_, address, _ := strings.Cut(endpoints[i], "://")
			responses[i] = directorStatus{name: cmp.Or(address, endpoints[i]), status: status, err: err}
			if err == nil {
				responses[i].name = status.Name
				responses[i].snapshot, responses[i].err = d.Snapshot(ctx)
			}
		})
	}
	wg.Wait()
	return responses
}

// Cluster holds the responses of several directors.
type Cluster []directorStatus

// ClusterOf returns the directors as one of them reports them.
func ClusterOf(seen spec.Cluster) (all Cluster) {
	for _, d := range seen.Directors {
		a := directorStatus{name: d.Name, status: d.Status}
		if d.Status == nil {
			a.err = errors.New(d.Error)
		}
		all = append(all, a)
	}
	return all
}

// Serving judges the services of the directors that Query has read.
func (c Cluster) Serving() *spec.Serving {
	var directors []spec.ClusterDirector
	for _, a := range c {
		directors = append(directors, spec.ClusterDirector{Name: a.name, Snapshot: a.snapshot, Error: a.state()})
	}
	return serving.Report(directors)
}

// verdict is the first line about the cluster.
func (c Cluster) verdict(services *spec.Serving) string {
	seen := spec.Cluster{Serving: services}
	for _, a := range c {
		seen.Directors = append(seen.Directors, spec.ClusterDirector{Name: a.name, Status: a.status})
	}
	return seen.Verdict()
}

// Err returns the errors of all directors if none responded, and nil otherwise.
func (c Cluster) Err() error {
	var errs []error
	for _, a := range c {
		if a.status != nil {
			return nil
		}
		errs = append(errs, a.err)
	}
	return errors.Join(errs...)
}

// instances returns the names of all VRRP instances.
func (c Cluster) instances() []string {
	return c.names(func(s *spec.Status) []string { return slices.Collect(maps.Keys(s.VRRPInstances)) })
}

// names returns the names that list finds on any director, sorted.
func (c Cluster) names(list func(*spec.Status) []string) []string {
	found := map[string]bool{}
	for _, a := range c {
		if a.status != nil {
			for _, name := range list(a.status) {
				found[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// print prints the directors side by side: a row for each object, and a column for each director.
func (c Cluster) print(to Screen, served *spec.Serving) {
	verdict := c.verdict(served)
	to.paragraph(verdictColor(verdict), verdict)
	printServing(to, served)
	for _, a := range c {
		if a.status == nil {
			continue
		}
		for _, w := range a.status.AllWarnings() {
			to.warning(yellow, "WARNING: "+a.name+": ", w.Qualified())
		}
	}
	fmt.Fprintln(to)

	directors := table{states: 1, until: 2, paint: verdictColor}
	names := make([]string, len(c))
	for i, a := range c {
		names[i] = a.name
		directors.add(a.name, a.state())
	}
	to.table(directors)

	row := func(t *table, cells []string, cell func(*spec.Status) string) {
		for _, a := range c {
			text := "?"
			if a.status != nil {
				text = cell(a.status)
			}
			cells = append(cells, text)
		}
		t.rows = append(t.rows, cells)
	}
	instances := table{head: append([]string{"VRRP INSTANCE"}, names...), states: 1, until: 1 + len(c)}
	for _, name := range c.instances() {
		row(&instances, []string{name}, func(s *spec.Status) string { return dash(s.VRRPInstances[name].Label()) })
	}
	tables := []table{instances}
	for _, kind := range spec.ObjectKinds() {
		t := table{head: append([]string{strings.ToUpper(kind.Noun)}, names...), states: 1, until: 1 + len(c)}
		conditions := map[*spec.Status]map[string]spec.Condition{}
		for _, a := range c {
			if a.status != nil {
				conditions[a.status] = kind.Conditions(*a.status)
			}
		}
		for _, name := range c.names(func(s *spec.Status) []string { return slices.Collect(maps.Keys(conditions[s])) }) {
			row(&t, []string{name}, func(s *spec.Status) string { return dash(conditions[s][name].State) })
		}
		tables = append(tables, t)
	}
	services := table{head: append([]string{"VIRTUAL SERVER", "REAL SERVER"}, names...), states: 2, until: 2 + len(c), nested: true}
	for _, name := range c.names(func(s *spec.Status) []string { return slices.Collect(maps.Keys(s.VirtualServers)) }) {
		row(&services, []string{name, ""}, func(s *spec.Status) string { return dash(s.VirtualServers[name].State) })
		servers := c.names(func(s *spec.Status) []string { return slices.Collect(maps.Keys(s.VirtualServers[name].RealServers)) })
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
	for _, t := range append(tables, services) {
		if len(t.rows) > 0 {
			fmt.Fprintln(to)
			to.table(t)
		}
	}
}

// state describes a director's health, or why it did not respond.
func (a directorStatus) state() string {
	if unreachable, is := errors.AsType[*client.UnreachableError](a.err); is {
		return unreachable.Reason()
	}
	if a.err != nil {
		return a.err.Error()
	}
	return cmp.Or(a.status.Troubles(), spec.AllIsWell)
}

// Report prints the directors, and reports whether something is wrong.
func (c Cluster) Report(on Screen, served *spec.Serving, asJSON bool) (wrong bool, err error) {
	if !asJSON {
		c.print(on, served)
		return c.verdict(served) != spec.AllIsWell, nil
	}
	for _, a := range c {
		if a.status != nil {
			err = errors.Join(err, PrintJSONLine(on, a.status))
		}
	}
	return c.verdict(served) != spec.AllIsWell, err
}

// PrintJSONLine prints a status as one line of JSON.
func PrintJSONLine(w io.Writer, status *spec.Status) error {
	return PrintJSONLines(w, []*spec.Status{status})
}
