package web

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director is a row of the page's list of directors.
type director struct {
	Name     string `json:"name"`
	Sign     string `json:"sign"`
	State    string `json:"state"`
	Version  string `json:"version,omitempty"`
	Endpoint string `json:"endpoint,omitempty"`
}

func directors(c spec.Cluster) []director {
	var all []director
	for _, d := range c.Directors {
		is := director{Name: d.Name, Endpoint: d.Endpoint, Sign: signBad, State: "cannot be reached"}
		if d.Status != nil {
			is.Version = d.Status.Version
			is.Sign, is.State = signOK, spec.AllIsWell
			if troubles := d.Status.Troubles(); troubles != "" {
				is.Sign, is.State = signWarn, troubles
			}
		}
		all = append(all, is)
	}
	return all
}

// address is a row of the page's list of virtual addresses: those of a VRRP instance, or an anycast address on a director.
type address struct {
	Name      string   `json:"name"`
	Addresses []string `json:"addresses"`
	Sign      string   `json:"sign"`
	// Holder is the active director, or several, or the one that an anycast address is in this state on.
	Holder string    `json:"holder,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	Why    string    `json:"why,omitempty"`
	// Others describes the instance's state on the other directors.
	Others []string `json:"others"`
}

func addresses(c spec.Cluster) []address {
	all := []address{}
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances }) {
		all = append(all, instanceAddress(c, name))
	}
	return append(all, anycastAddresses(c)...)
}

// instanceAddress summarizes a VRRP instance on all reachable directors.
func instanceAddress(c spec.Cluster, name string) address {
	a := address{Name: name, Addresses: []string{}, Others: []string{}}
	var active []string
	for _, d := range c.Reachable() {
		v, has := d.Status.VRRPInstances[name]
		if !has {
			continue
		}

		if len(a.Addresses) == 0 {
			for _, prefix := range v.VirtualAddresses {
				a.Addresses = append(a.Addresses, prefix.Addr().String())
			}
		}
		if v.State != spec.InstanceActive {
			a.Others = append(a.Others, other(d.Name, v))
			continue
		}
		active = append(active, d.Name)
		if v.Since.After(a.Since) {
			a.Since = v.Since
		}
	}

	a.Holder = strings.Join(active, " and ")
	a.Sign = signOK
	switch len(active) {
	case 0:
		a.Sign, a.Why = signBad, "no reachable director is active"
	case 1:
		a.Why = why(c, name, active[0])
	default:
		a.Sign, a.Why = signBad, "split brain: run lvs-agent doctor to find the cause"
	}

	if c.Serving != nil {
		a.showVerdict(c.Serving.VRRPInstances[name])
	}
	return a
}

// showVerdict replaces a good sign if the holder does not serve, or no other director could.
func (a *address) showVerdict(v spec.ServiceVerdict) {
	switch {
	case a.Sign != signOK:
	case v.Served.Verdict == spec.VerdictNo:
		a.Sign, a.Why = signBad, "not served: "+v.Served.Detail
	case v.Served.Verdict == spec.VerdictUnknown:
		a.Sign, a.Why = signWarn, "not known to be served: "+v.Served.Detail
	case slices.Contains(v.Problems, spec.WarningNotRedundant):
		a.Sign = signWarn
	}
}

// other describes an instance's state on a director that does not hold its VIPs.
func other(director string, v spec.VRRPInstanceStatus) string {
	text := fmt.Sprintf("%s: %s, priority %d", director, v.Label(), v.EffectivePriority)
	if v.Reason != "" {
		text += ", " + v.Reason
	}
	return text
}

// why explains why an instance is active on a director, and not on another one.
func why(c spec.Cluster, instance, holder string) string {
	var own, best int
	var rival string
	for _, d := range c.Reachable() {
		v, has := d.Status.VRRPInstances[instance]
		switch {
		case !has:
		case d.Name == holder:
			own = v.EffectivePriority
		case v.Failover:
			return d.Name + " was failed over manually"
		case v.IsStandby():
			return d.Name + " is standby"
		case v.State == spec.InstanceFault:
			return d.Name + " is in the fault state"
		case v.EffectivePriority > best:
			best, rival = v.EffectivePriority, d.Name
		}
	}

	for _, d := range c.Directors {
		if d.Status == nil {
			return d.Name + " cannot be reached"
		}
	}

	switch {
	case rival == "":
		return "it is the only candidate"
	case own > best:
		return fmt.Sprintf("its priority, %d, is the highest", own)
	case own < best:
		return fmt.Sprintf("it was already active, and %s does not preempt it", rival)
	}
	return "it was active first"
}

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
		if v.IsTrouble() {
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
		if v := d.Status.CheckScripts[name]; v.IsTrouble() {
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

// eventRow is one or more events that belong together.
type eventRow struct {
	Time time.Time `json:"time"`
	// Where names the directors that reported it.
	Where string `json:"where"`
	Text  string `json:"text"`
	// More is how many others of its kind there were at that time.
	More int `json:"more,omitzero"`
}

const (
	// maxEventRows is how many the page shows.
	maxEventRows = 30
	// groupingWindow is the time within which events of a kind are shown as one.
	groupingWindow = 3 * time.Second
)

// reportedEvent is an event with the name of the director that reported it.
type reportedEvent struct {
	spec.Event
	by string
}

// groupKey is equal for events that may share a row.
func (e reportedEvent) groupKey() string {
	key := string(e.Type) + "/" + string(e.Kind)
	if e.State != nil {
		key += "/" + e.State.To
	}

	switch {
	case e.By != nil:
		// Requests are merged only if they are the same apart from their object.
		request := e.Event
		request.Name, request.Server = "", ""
		key += "/" + request.Text()
	case e.Kind == spec.KindVRRPInstance:
		// Each director has its own VRRP state.
		key += "/" + e.by
	}
	return key
}

// reportedEvents returns the events of all directors without their bookkeeping, newest first.
func reportedEvents(c spec.Cluster) []reportedEvent {
	var all []reportedEvent
	for _, d := range c.Directors {
		for _, e := range d.Events {
			if !e.IsBookkeeping() {
				all = append(all, reportedEvent{e, d.Name})
			}
		}
	}

	slices.SortStableFunc(all, func(a, b reportedEvent) int { return b.Time.Compare(a.Time) })
	return all
}

// events returns the recent events, newest first. Directors see the same servers, so their events are shown together.
func events(c spec.Cluster) []eventRow {
	shown := []eventRow{}
	// last has the latest row of each kind, with the objects that it is about.
	type group struct {
		at      int
		objects map[string]bool
	}
	last := map[string]group{}

	for _, e := range reportedEvents(c) {
		kind := e.groupKey()
		key := e.Name + "/" + e.Server
		if g, known := last[kind]; known && shown[g.at].Time.Sub(e.Time) < groupingWindow {
			if !g.objects[key] {
				g.objects[key] = true
				shown[g.at].More++
			}
			if by := shown[g.at].Where; !slices.Contains(strings.Split(by, ", "), e.by) {
				shown[g.at].Where += ", " + e.by
			}
			continue
		}

		if len(shown) == maxEventRows {
			break
		}
		last[kind] = group{len(shown), map[string]bool{key: true}}
		shown = append(shown, eventRow{Time: e.Time, Where: e.by, Text: e.Text()})
	}
	return shown
}
