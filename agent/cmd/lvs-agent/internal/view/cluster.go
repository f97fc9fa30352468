package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PrintCluster prints the directors side by side: a row for each object, and a column for each director. The details of
// some VRRP instances follow: the named ones, or else those that overview.Featured selects.
func PrintCluster(to Screen, c spec.Cluster, instances ...string) {
	problems := overview.ProblemsOf(c)
	if problems.IsWell() {
		printAllIsWell(to, "", c)
	} else {
		printIncident(to, "", problems.Verdict(c.Directors), c, problems)
	}

	var findings strings.Builder
	buffered := to
	buffered.Writer = &findings
	printFindings(buffered, c, problems)
	if !problems.IsWell() && findings.Len() > 0 {
		fmt.Fprintln(to)
	}
	fmt.Fprintln(to, findings.String())

	to.table(directorTable(c, problems))

	tables := []table{clusterInstances(c)}
	for _, kind := range spec.ObjectKinds() {
		tables = append(tables, clusterConditions(c, kind))
	}
	servers := overview.RealServers(c)
	to.sections(append(tables, clusterServices(c, servers, time.Now())))
	printUndrains(to, servers)
	printVIPs(to, c, instances, time.Now())
	printExplanations(to, c, instances, time.Now())
}

// printFindings lists the problems of the cluster, and the warnings of its directors.
func printFindings(to Screen, c spec.Cluster, problems overview.Problems) {
	printServing(to, c.Serving)
	for _, d := range c.Reachable() {
		for _, w := range problems.Of(d.Name).Warnings() {
			if namesSubject := w.Code == spec.WarningPeerStale; !namesSubject {
				w = w.WithSubject()
			}
			to.warning(yellow, "WARNING: "+d.Name+": ", w)
		}
		printUntrackedFailures(to, d)
	}
	for _, line := range overview.RevertedDrift(c) {
		to.paragraph(plain, "REVERTED: "+line)
	}
}

// printUntrackedFailures names the failing check scripts that the verdict counts, but that are in the table of no VIP.
func printUntrackedFailures(to Screen, d spec.ClusterDirector) {
	untracked := maps.Clone(d.Status.CheckScripts)
	for _, instance := range d.Status.VRRPInstances {
		for _, tracker := range instance.Trackers {
			if tracker.Kind == spec.TrackerScript {
				delete(untracked, tracker.Name)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(untracked)) {
		if script := untracked[name]; script.IsTrouble() {
			to.paragraph(yellow, fmt.Sprintf("FAILING: %s: check script %s: %s", d.Name, name, script.Reason))
		}
	}
}

func directorTable(c spec.Cluster, problems overview.Problems) table {
	t := table{states: 1, until: 2, paint: verdictColor}
	for _, d := range c.Directors {
		state := d.Error
		if lacksOnlySnapshot := d.Error != "" && problems.Of(d.Name).IsWell(); d.Status != nil && !lacksOnlySnapshot {
			state = problems.StateOf(d.Name)
		}
		t.add(d.Name, state)
	}
	return t
}

func clusterInstances(c spec.Cluster) table {
	t := sideBySide(c, "VRRP INSTANCE")
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances }) {
		t.addPerDirector(c, []string{name}, func(s *spec.Status) string { return dash(s.VRRPInstances[name].Label()) })
	}
	return t
}

func clusterConditions(c spec.Cluster, kind *spec.KindInfo) table {
	conditions := map[*spec.Status]map[string]spec.Condition{}
	for _, d := range c.Reachable() {
		conditions[d.Status] = kind.Conditions(*d.Status)
	}

	t := sideBySide(c, strings.ToUpper(kind.Noun))
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.Condition { return conditions[s] }) {
		t.addPerDirector(c, []string{name}, func(s *spec.Status) string { return dash(conditions[s][name].State) })
	}
	return t
}

// sideBySide returns an empty table with some leading columns, and then a column of states for each director.
func sideBySide(c spec.Cluster, leading ...string) table {
	t := table{head: leading, states: len(leading), until: len(leading) + len(c.Directors)}
	for _, d := range c.Directors {
		t.head = append(t.head, d.Name)
	}
	return t
}

// addPerDirector adds a row with some leading cells, a cell for each director, and trailing cells. An unreachable one shows "?".
func (t *table) addPerDirector(c spec.Cluster, cells []string, cell func(*spec.Status) string, trailing ...string) {
	for _, d := range c.Directors {
		text := "?"
		if d.Status != nil {
			text = cell(d.Status)
		}
		cells = append(cells, text)
	}
	t.rows = append(t.rows, append(cells, trailing...))
}
