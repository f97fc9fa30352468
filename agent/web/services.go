package web

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addService adds a service and its real servers.
func (p *pageState) addService(c spec.Cluster, name string, memo *history) {
	of := map[string]spec.VirtualServerStatus{}
	for _, d := range c.Reachable() {
		if service, has := d.Status.VirtualServers[name]; has {
			of[d.Name] = service
		}
	}
	holders := carriers(c, name)
	id := memo.number(name)
	var total counts
	healthy, unhealthy := 0, false
	servers := spec.NamesIn(c, func(s *spec.Status) map[string]spec.RealServerStatus { return s.VirtualServers[name].RealServers })
	directors, described := slices.Sorted(maps.Keys(of)), descriptions(c, name)
	var seen []serverReport
	for _, server := range servers {
		seen = seen[:0]
		for _, director := range directors {
			if s, has := of[director].RealServers[server]; has {
				seen = append(seen, serverReport{director, s})
			}
		}
		key := name + "/" + server
		r, count := realServer(seen, len(of), holders, memo, key)
		r.Service, r.Name, r.At = id, server, described[server]
		if r.Sign == signOK {
			healthy++
		}
		unhealthy = unhealthy || r.Sign == signBad
		number := memo.number(key)
		p.rows[number], p.counts[number] = r, count
		total.connections += count.connections
		total.rate += count.rate
	}
	for _, service := range of {
		total.addTraffic(service.Traffic.Total)
	}
	r := virtualServer(of, holders)
	r.Name = name
	if c.Serving != nil {
		r.showVerdict(c.Serving.Services[name])
	}
	r.State += fmt.Sprintf(", %d of %d healthy", healthy, len(servers))
	if unhealthy && r.Sign == signOK {
		r.Sign = signWarn
	}
	p.rows[id], p.counts[id], p.lines[id] = r, total, memo.line(name, total.rate)
}

// showVerdict puts a service's worst problem in place of a state that would hide it.
func (r *row) showVerdict(v spec.ServiceVerdict) {
	for _, kind := range spec.ServingProblems() {
		switch {
		case !slices.Contains(v.Problems, kind.Code):
			continue
		case kind.Code == spec.WarningNotServed:
			r.Sign, r.State, r.Note = signBad, kind.Label, v.Served.Detail
		case r.Sign == signOK:
			r.Sign, r.State = signWarn, kind.Label
		}
		return
	}
}

// descriptions returns the descriptions of a service's real servers. The first director that has one provides it.
func descriptions(c spec.Cluster, service string) map[string]string {
	all := map[string]string{}
	for _, d := range slices.Backward(c.Directors) {
		v, _ := d.Snapshot.Service(service)
		for address := range v.RealServers {
			if text := v.RealServers[address].Spec.Description; text != "" {
				all[address] = text
			}
		}
	}
	return all
}

// Signs of states. The page has a shape for each, in addition to the text.
const (
	signOK    = "ok"
	signBad   = "bad"
	signWarn  = "warn"
	signLeave = "leave"
	signIdle  = "idle"
)

// virtualServer summarizes a service's status on all directors.
func virtualServer(of map[string]spec.VirtualServerStatus, holders []string) row {
	var r row
	states := map[string][]string{}
	for _, director := range slices.Sorted(maps.Keys(of)) {
		v := of[director]
		states[v.State] = append(states[v.State], director)
		if r.At == "" {
			r.At = strings.TrimSuffix(formatEndpoint(v.Identity)+"; "+v.Extras(), "; ")
		}
		r.Note = cmp.Or(r.Note, v.Reason, v.NotForwarded, v.Fallback())
		if slices.Contains(holders, director) || r.Weight == 0 {
			r.Weight = v.LiveWeight
		}
	}
	r.Sign, r.State = signOK, spec.ServiceUp
	for _, state := range []string{spec.ServiceDegraded, spec.ServiceDown} {
		if on := states[state]; on != nil {
			r.Sign, r.State = signBad, state
			if len(on) < len(of) {
				r.State += " on " + strings.Join(on, " and ")
			}
		}
	}
	return r
}

// formatEndpoint formats a service's endpoint for display.
func formatEndpoint(i spec.Identity) string {
	if !i.Address.IsValid() {
		return "mark " + strconv.FormatInt(i.FirewallMark, 10)
	}
	return net.JoinHostPort(i.Address.String(), strconv.Itoa(i.Port)) + " " + string(i.Protocol)
}

// serverReport is the status of a real server on one director.
type serverReport struct {
	director string
	spec.RealServerStatus
}

// realServer summarizes a real server's status. directors is the number of directors that have its service.
func realServer(seen []serverReport, directors int, holders []string, memo *history, key string) (row, counts) {
	r, count := row{Sign: signOK, State: spec.ServerHealthy}, counts{}
	var unhealthy, unchecked, drained, standby []string
	var check *spec.CheckFacts
	var drain *spec.DrainState
	var left uint64
	backup := false
	for _, s := range seen {
		director := s.director
		backup = backup || s.Backup
		count.rate += s.Traffic.PerSecond.Connections
		count.addTraffic(s.Traffic.Total)
		if s.Check != nil && !s.Check.At.IsZero() && (check == nil || check.Passed && !s.Check.Passed) {
			check = s.Check
		}
		if slices.Contains(holders, director) || len(holders) == 0 {
			count.connections = max(count.connections, s.ActiveConnections)
			r.Weight = max(r.Weight, s.Weight)
			left = max(left, s.ConnectionsLeft)
		}
		switch {
		case s.Drain != nil:
			drain, drained = s.Drain, append(drained, director)
		case s.Phase() == spec.CheckPending:
			unchecked = append(unchecked, director)
		case s.Standby:
			standby = append(standby, director)
		case !s.Healthy:
			unhealthy = append(unhealthy, director)
			r.Note = cmp.Or(r.Note, s.Reason)
		}
	}
	if check != nil {
		r.Since, r.Check = check.Changed, memo.check(key, check)
	}
	if drain != nil {
		r.Since = drain.Since
	}
	switch {
	case drain != nil && drain.Kind == spec.DrainMaintenance && len(drained) < len(seen):
		r.Sign, r.State = signWarn, "drained only on "+strings.Join(drained, " and ")
		r.Note = "the other directors still send it new connections"
	case drain != nil && drain.Kind == spec.DrainMaintenance:
		r.Sign, r.State, r.Note = signLeave, fmt.Sprintf("maintenance, %d left", left), "gets no new connections"
		r.Left = memo.drain(key, drain.Since, left, time.Time{})
	case drain != nil:
		r.Sign, r.State = signLeave, fmt.Sprintf("leaving, %d left", left)
		r.Left = memo.drain(key, drain.Since, left, drain.Deadline)
	case len(unhealthy) > 0:
		r.Sign, r.State = signBad, spec.ServerUnhealthy
		if len(unhealthy) < len(seen) {
			r.State += " on " + strings.Join(unhealthy, " and ")
		}
	case len(standby) > 0:
		r.Sign, r.State = signIdle, spec.ReasonStandby
	case len(unchecked) > 0:
		r.Sign, r.State = signIdle, spec.NotCheckedYet
	case len(seen) < directors:
		var names []string
		for _, s := range seen {
			names = append(names, s.director)
		}
		r.Sign, r.State = signWarn, "only on "+strings.Join(names, " and ")
	}
	if backup {
		r.State += ", backup"
	}
	return r, count
}

// carriers returns the directors that have the traffic of a service, whose open connections are those that count.
func carriers(c spec.Cluster, service string) (all []string) {
	for _, d := range c.Directors {
		if serving.Carries(d.Snapshot, service) {
			all = append(all, d.Name)
		}
	}
	return all
}
