package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PrintStatus prints a status as tables. verdict may be nil. Ages are relative to now. The partners are only for the summary.
func PrintStatus(to Screen, s spec.Status, verdict *spec.Serving, now time.Time, partners ...spec.ClusterDirector) {
	directors := slices.Insert(slices.Clone(partners), 0, spec.ClusterDirector{Name: s.Name, Status: &s})
	c := spec.Cluster{Directors: directors, Serving: verdict}
	problems := overview.ProblemsOf(c)
	printDirectorSummary(to, c, problems)

	to.paragraph(plain, fmt.Sprintf("lvs-agent %s, %s data plane, IPVS %s, revision %d", s.Version, s.Dataplane,
		ipvsVersion(s), s.Revision))

	if s.Degraded != "" {
		to.paragraph(red, "DEGRADED: "+s.Degraded)
	}
	printServing(to, verdict)
	warnings := problems.Of(s.Name).Warnings()
	for _, warning := range warnings.OfKind("") {
		to.warning(yellow, "WARNING: ", warning)
	}

	tables := []table{instanceTable(s.VRRPInstances, now), warningTable(&spec.VRRPInstanceKind.KindInfo, warnings)}
	for _, kind := range spec.ObjectKinds() {
		tables = append(tables, conditionTable(kind, s, now))
	}
	servers := overview.RealServers(spec.Cluster{Directors: directors[:1]})
	to.sections(append(tables, serviceTable(s.VirtualServers, servers, now)))
	printUndrains(to, servers)

	to.sections([]table{
		warningTable(&spec.VirtualServerKind.KindInfo, warnings),
		scriptTable(s.CheckScripts), hookTable(s.Hooks), syncTable(s.IPVSSettings), driftTable(s, now),
	})
	printExplanations(to, c, nil, now)
}

// sections prints the tables that have rows, each after a blank line.
func (s Screen) sections(tables []table) {
	for _, t := range tables {
		if len(t.rows) > 0 {
			fmt.Fprintln(s)
			s.table(t)
		}
	}
}

// printServing explains the problems of the cluster's services, and lists what could not be checked.
func printServing(to Screen, verdict *spec.Serving) {
	if verdict == nil {
		return
	}
	for _, w := range verdict.Problems {
		to.warning(red, "PROBLEM: ", w.Qualified())
	}
	for _, w := range verdict.Advice {
		to.warning(plain, "ADVICE: ", w.Qualified())
	}
	for _, note := range verdict.Notes {
		to.paragraph(plain, "NOT CHECKED: "+note)
	}
}

func verdictColor(verdict string) color {
	switch verdict {
	case spec.AllIsWell:
		return green
	case overview.NoLocalProblem:
		return plain
	}
	return red
}

// add adds a row.
func (t *table) add(cells ...any) {
	row := make([]string, len(cells))
	for i, c := range cells {
		row[i] = fmt.Sprint(c)
	}
	t.rows = append(t.rows, row)
}

func instanceTable(instances map[string]spec.VRRPInstanceStatus, now time.Time) table {
	t := table{head: []string{"VRRP INSTANCE", "STATE", "PRIORITY", "SINCE", "ACTIVE ROUTER", "REASON"}, states: 1, until: 2, noted: true}
	for _, name := range slices.Sorted(maps.Keys(instances)) {
		v := instances[name]
		t.add(name, v.Label(), v.EffectivePriority, age(v.Since, now), dash(v.ActiveRouter), instanceReason(v))
	}
	return t
}

func warningTable(kind *spec.KindInfo, all spec.Warnings) table {
	t := table{head: []string{strings.ToUpper(kind.Noun), "WARNING"}, commands: map[int][]string{}}
	for _, w := range all.OfKind(kind.Kind) {
		text, commands := w.Parts()
		t.commands[len(t.rows)] = commands
		t.add(w.Object.Name, text)
	}
	return t
}

// conditionTable is the table of a kind that needs no columns of its own.
func conditionTable(kind *spec.KindInfo, s spec.Status, now time.Time) table {
	t := table{head: []string{strings.ToUpper(kind.Noun), "STATE", "SINCE", "REASON"}, states: 1, until: 2, noted: true}
	conditions := kind.Conditions(s)
	for _, name := range slices.Sorted(maps.Keys(conditions)) {
		c := conditions[name]
		t.add(name, c.State, age(c.Since, now), c.Reason)
	}
	return t
}

func scriptTable(scripts map[string]spec.CheckScriptStatus) table {
	t := table{head: []string{"CHECK SCRIPT", "STATE", "RUNS", "FAILURES", "LAST RUN"}, states: 1, until: 2, noted: true}
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		v := scripts[name]
		t.add(name, scriptState(v.CheckScriptState), v.Runs, v.Failures, v.Reason)
	}
	return t
}

func hookTable(hooks map[string]spec.HookStatus) table {
	t := table{head: []string{"HOOK", "WAITING", "DELIVERED", "FAILURES", "LOST", "LAST FAILURE"}, noted: true}
	for _, id := range slices.Sorted(maps.Keys(hooks)) {
		v := hooks[id]
		t.add(id, v.Waiting, v.Delivered, v.Failures, v.Lost, v.Reason)
	}
	return t
}

func syncTable(settings spec.IPVSSettingsState) table {
	t := table{head: []string{"SYNC DAEMON", "INTERFACE", "ID", "GROUP", "PORT"}}
	for _, one := range []struct {
		state  string
		daemon *spec.SyncDaemon
	}{{"master", settings.Master}, {"backup", settings.Backup}} {
		if d := one.daemon; d != nil {
			t.add(one.state, d.Interface, d.SyncID, d.Group, d.Port)
		}
	}
	return t
}

func driftTable(s spec.Status, now time.Time) table {
	t := table{head: []string{"DRIFT", "SERVER", "FIELD", "ACTUAL", "WANT", "REPAIRED"}}
	add := func(d spec.Drift, repaired string) {
		t.add(driftObject(d), dash(d.Server), d.Field, d.Actual, d.Want, repaired)
	}

	reverted := s.RevertedDrift.Latest
	for _, d := range s.Drift {
		isListedBelow := !d.Repaired.IsZero() && slices.ContainsFunc(reverted, func(r spec.RevertedDrift) bool { return r.Repeats(d) })
		if !isListedBelow {
			add(d, ago(d.Repaired, now))
		}
	}

	for _, r := range reverted {
		repaired := ago(r.Repaired, now)
		if r.Count > 1 {
			repaired += fmt.Sprintf(", %d times", r.Count)
		}
		add(r.Drift, repaired)
	}
	return t
}

// instanceReason returns why an instance is not in the state that its priority suggests.
func instanceReason(v spec.VRRPInstanceStatus) string {
	if v.Reason == "" && v.Failover {
		return "manual failover"
	}
	return v.Reason
}

func ipvsVersion(s spec.Status) string {
	switch {
	case s.IPVS.Available:
		return s.IPVS.Version
	case s.LacksIPVS():
		return "unavailable: " + s.IPVS.Reason
	}
	return "not needed"
}

func scriptState(s spec.CheckScriptState) string {
	switch {
	case s.Idle:
		return "idle"
	case s.Passing:
		return "passing"
	case s.Standby:
		return spec.ReasonStandby
	}
	return "failing"
}

func age(since, now time.Time) string {
	if since.IsZero() {
		return "-"
	}
	return now.Sub(since).Truncate(time.Second).String()
}

// ago returns "no" if it never happened.
func ago(at, now time.Time) string {
	if at.IsZero() {
		return "no"
	}
	return age(at, now) + " ago"
}

func dash(s string) string {
	return cmp.Or(s, "-")
}

// driftObject returns the object of a drift. The IPVS settings have no name.
func driftObject(d spec.Drift) string {
	return cmp.Or(d.Name, d.Kind.String())
}
