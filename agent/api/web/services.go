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
	healthy := 0
	anyUnhealthy := false
	servers := spec.NamesIn(c, func(s *spec.Status) map[string]spec.RealServerStatus { return s.VirtualServers[name].RealServers })
	directors := slices.Sorted(maps.Keys(of))
	described := descriptions(c, name)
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
		r.Service = id
		r.Name = server
		r.At = described[server]
		number := memo.number(key)
		p.rows[number] = r
		p.counts[number] = count

		switch r.Sign {
		case signOK:
			healthy++
		case signBad:
			anyUnhealthy = true
		}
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
	if anyUnhealthy && r.Sign == signOK {
		r.Sign = signWarn
	}

	p.rows[id] = r
	p.counts[id] = total
	p.lines[id] = memo.line(name, total.rate)
}

// showVerdict puts a service's worst problem in place of a state that would hide it.
func (r *row) showVerdict(v spec.ServiceVerdict) {
	for _, kind := range spec.ServingProblems() {
		switch {
		case !slices.Contains(v.Problems, kind.Code):
			continue
		case kind.Code == spec.WarningNotServed:
			r.Sign, r.State = signBad, kind.Label
			r.Note = v.Served.Detail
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

// serverSummary combines the reports of all directors about one real server.
type serverSummary struct {
	counts          counts
	weight          int
	connectionsLeft uint64
	isBackupServer  bool

	// check is the first failed check, or else the first one that has run. It and drain may be nil.
	check *spec.CheckFacts
	drain *spec.DrainState
	// reason is why the server is unhealthy.
	reason string

	// A director is in at most one of these lists, and in none if it reports the server as healthy and in service.
	drainedOn, uncheckedOn, standbyOn, unhealthyOn []string
}

// add includes a report. holders are the directors that have the service's traffic.
func (sum *serverSummary) add(s *serverReport, holders []string) {
	sum.isBackupServer = sum.isBackupServer || s.Backup
	sum.counts.rate += s.Traffic.PerSecond.Connections
	sum.counts.addTraffic(s.Traffic.Total)

	if s.Check != nil && !s.Check.At.IsZero() {
		isFirstFailure := sum.check != nil && sum.check.Passed && !s.Check.Passed
		if sum.check == nil || isFirstFailure {
			sum.check = s.Check
		}
	}

	// Open connections are not added up, because connection sync copies them to the other directors.
	if slices.Contains(holders, s.director) || len(holders) == 0 {
		sum.counts.connections = max(sum.counts.connections, s.ActiveConnections)
		sum.weight = max(sum.weight, s.Weight)
		sum.connectionsLeft = max(sum.connectionsLeft, s.ConnectionsLeft)
	}

	switch {
	case s.Drain != nil:
		sum.drain = s.Drain
		sum.drainedOn = append(sum.drainedOn, s.director)
	case s.Phase() == spec.CheckPending:
		sum.uncheckedOn = append(sum.uncheckedOn, s.director)
	case s.Standby:
		sum.standbyOn = append(sum.standbyOn, s.director)
	case !s.Healthy:
		sum.unhealthyOn = append(sum.unhealthyOn, s.director)
		sum.reason = cmp.Or(sum.reason, s.Reason)
	}
}

// realServer summarizes a real server's status. directors is the number of directors that have its service.
func realServer(seen []serverReport, directors int, holders []string, memo *history, key string) (row, counts) {
	var sum serverSummary
	for i := range seen {
		sum.add(&seen[i], holders)
	}

	r := row{Sign: signOK, State: spec.ServerHealthy, Weight: sum.weight, Note: sum.reason}
	if sum.check != nil {
		r.Since = sum.check.Changed
		r.Check = memo.check(key, sum.check)
	}
	if sum.drain != nil {
		r.Since = sum.drain.Since
	}

	inMaintenance := sum.drain != nil && sum.drain.Kind == spec.DrainMaintenance
	switch {
	case inMaintenance && len(sum.drainedOn) < len(seen):
		r.Sign, r.State = signWarn, "drained only on "+strings.Join(sum.drainedOn, " and ")
		r.Note = "the other directors still send it new connections"
	case inMaintenance:
		r.Sign, r.State = signLeave, fmt.Sprintf("maintenance, %d left", sum.connectionsLeft)
		r.Note = "gets no new connections"
		r.Left = memo.drain(key, sum.drain.Since, sum.connectionsLeft, time.Time{})
	case sum.drain != nil:
		r.Sign, r.State = signLeave, fmt.Sprintf("leaving, %d left", sum.connectionsLeft)
		r.Left = memo.drain(key, sum.drain.Since, sum.connectionsLeft, sum.drain.Deadline)
	case len(sum.unhealthyOn) > 0:
		r.Sign, r.State = signBad, spec.ServerUnhealthy
		if len(sum.unhealthyOn) < len(seen) {
			r.State += " on " + strings.Join(sum.unhealthyOn, " and ")
		}
	case len(sum.standbyOn) > 0:
		r.Sign, r.State = signIdle, spec.ReasonStandby
	case len(sum.uncheckedOn) > 0:
		r.Sign, r.State = signIdle, spec.NotCheckedYet
	case len(seen) < directors:
		var names []string
		for _, s := range seen {
			names = append(names, s.director)
		}
		r.Sign, r.State = signWarn, "only on "+strings.Join(names, " and ")
	}

	if sum.isBackupServer {
		r.State += ", backup"
	}
	return r, sum.counts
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
