package web

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// problem is a row of the page's problem list.
type problem struct {
	Sign string `json:"sign"`
	// Where names the directors that have it, or the object.
	Where string `json:"where"`
	Text  string `json:"text"`
	// Commands has the shell commands of the fix, one on each line.
	Commands string `json:"commands,omitempty"`
}

// problems returns the cluster's problems with their known fixes, most severe first. A problem that several directors report
// appears once.
func problems(c spec.Cluster) []problem {
	l := &list{all: []problem{}, of: map[problem]int{}}
	if c.Serving != nil {
		l.serving = c.Serving.Problems
		l.addServing(c.Serving)
	}
	for _, d := range c.Directors {
		l.addDirector(d)
	}
	for _, d := range c.Reachable() {
		l.addObjects(d)
	}

	// signBad sorts before signWarn.
	slices.SortStableFunc(l.all, func(a, b problem) int { return cmp.Compare(a.Sign, b.Sign) })
	return l.all[:min(len(l.all), maxProblems)]
}

// addServing adds the problems of the cluster as a whole.
func (l *list) addServing(report *spec.Serving) {
	for _, w := range report.Problems {
		switch w.Code {
		case spec.WarningDirectorUnreachable:
			// addDirector reports this.
		case spec.WarningKeepalivedRuns:
			// addObjects reports this.
		case spec.WarningNotServed:
			l.addWarning(signBad, w.Object.Name, w)
		default:
			l.addWarning(signWarn, w.Object.Name, w)
		}
	}
}

// addDirector adds the problems that affect a whole director.
func (l *list) addDirector(d spec.ClusterDirector) {
	if d.Status == nil {
		l.add(signBad, d.Name, "cannot be reached: "+d.Error)
		return
	}
	if d.Status.Degraded != "" {
		l.add(signBad, d.Name, "degraded: "+d.Status.Degraded)
	}
	if d.Status.LacksIPVS() {
		l.add(signBad, d.Name, "no IPVS: "+d.Status.IPVS.Reason)
	}
}

// addObjects adds the problems of a reachable director's objects, its drift and its warnings.
func (l *list) addObjects(d spec.ClusterDirector) {
	for _, name := range slices.Sorted(maps.Keys(d.Status.VRRPInstances)) {
		v := d.Status.VRRPInstances[name]
		if v.IsTrouble() && !failsByScript(v) && !l.quotes(d.Name, v.Reason) {
			l.add(signBad, d.Name, fmt.Sprintf("VRRP instance %s is in the fault state: %s", name, v.Reason))
		}
	}
	for _, kind := range spec.ObjectKinds() {
		l.addConditions(d.Name, kind.Conditions(*d.Status))
	}

	for _, name := range slices.Sorted(maps.Keys(d.Status.VirtualServers)) {
		l.addService(d.Name, name, d.Status.VirtualServers[name])
	}
	for _, name := range slices.Sorted(maps.Keys(d.Status.CheckScripts)) {
		if v := d.Status.CheckScripts[name]; v.IsTrouble() && !l.quotes(d.Name, "check script "+name+" fails: ") {
			l.add(signBad, d.Name, fmt.Sprintf("check script %s fails: %s", name, v.Reason))
		}
	}

	for _, drift := range d.Status.Drift {
		if drift.Repaired.IsZero() {
			l.add(signWarn, d.Name, fmt.Sprintf("%s: %s is %s instead of %s: to see the drift, run:",
				object(drift), drift.Field, drift.Actual, drift.Want), "terraform plan")
		}
	}
	for _, w := range d.Status.AllWarnings() {
		if w.Object.Kind != "" {
			w = w.Qualified()
		}
		l.addWarning(signWarn, d.Name, w)
	}
}

// maxProblems limits the length of the problem list.
const maxProblems = 100

func object(d spec.Drift) string {
	text := d.Kind.String() + " " + d.Name
	if d.Server != "" {
		text += "/" + d.Server
	}
	return text
}

// list collects problems.
type list struct {
	all []problem
	// of has the place of each problem without its directors.
	of map[problem]int
	// serving has the problems of the cluster as a whole.
	serving spec.Warnings
}

// quotes reports whether a problem of the cluster already shows these words about a director.
func (l *list) quotes(director, words string) bool {
	return slices.ContainsFunc(l.serving, func(w spec.Warning) bool {
		_, about, found := strings.Cut(w.Message, "director "+director+": ")
		return found && strings.Contains(about, words)
	})
}

// failsByScript reports whether only failing check scripts, which are listed with their errors, count against an instance.
func failsByScript(v spec.VRRPInstanceStatus) (found bool) {
	if v.LocalService.Reason != spec.ReasonTrackerFails && v.LocalService.Reason != spec.ReasonTrackerUnproven {
		return false
	}

	for _, t := range v.Trackers {
		switch {
		case !t.IsAdverse():
		case t.Kind == spec.TrackerScript && t.Result == spec.TrackerFailing:
			found = true
		default:
			return false
		}
	}
	return found
}

func (l *list) addWarning(sign, director string, w spec.Warning) {
	text, commands := w.Parts()
	l.add(sign, director, text, commands...)
}

func (l *list) add(sign, director, text string, commands ...string) {
	key := problem{Sign: sign, Text: text, Commands: strings.Join(commands, "\n")}
	if i, known := l.of[key]; known {
		l.all[i].Where += ", " + director
		return
	}
	l.of[key] = len(l.all)
	l.all = append(l.all, problem{sign, director, text, key.Commands})
}

// addConditions adds the problems of one kind's objects.
func (l *list) addConditions(director string, conditions map[string]spec.Condition) {
	for _, name := range slices.Sorted(maps.Keys(conditions)) {
		switch c := conditions[name]; {
		case c.Problem == "":
		case c.Serving:
			l.add(signWarn, director, c.Problem)
		default:
			l.add(signBad, director, c.Problem)
		}
	}
}

// addService adds what is wrong with a service. Of many real servers that are unhealthy it names one.
func (l *list) addService(director, name string, v spec.VirtualServerStatus) {
	if v.State == spec.ServiceDegraded {
		l.add(signBad, director, fmt.Sprintf("virtual server %s is degraded: %s", name, v.Reason))
	}

	var unhealthy []string
	for server, r := range v.RealServers {
		if r.IsTrouble() {
			unhealthy = append(unhealthy, server)
		}
	}
	slices.Sort(unhealthy)

	switch {
	case len(unhealthy) == 1:
		l.add(signBad, director, fmt.Sprintf("%s: real server %s is unhealthy: %s", name, unhealthy[0], v.RealServers[unhealthy[0]].Reason))
	case len(unhealthy) > 1:
		l.add(signBad, director, fmt.Sprintf("%s: %d of %d real servers are unhealthy, such as %s: %s", name, len(unhealthy),
			len(v.RealServers), unhealthy[0], v.RealServers[unhealthy[0]].Reason))
	case v.State == spec.ServiceDown:
		l.add(signBad, director, fmt.Sprintf("virtual server %s is down: it has too few real servers", name))
	}
}
