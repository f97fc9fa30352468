package web

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addService adds a service and its real servers.
func (p *pageState) addService(c spec.Cluster, name string, servers []overview.RealServer, memo *history) {
	of := map[string]spec.VirtualServerStatus{}
	var total counts
	for _, d := range c.Reachable() {
		if service, has := d.Status.VirtualServers[name]; has {
			of[d.Name] = service
			total.addTraffic(service.Traffic.Total)
		}
	}

	id := memo.number(name)
	directors := slices.Sorted(maps.Keys(of))
	described := descriptions(c, name)

	for _, server := range servers {
		var seen serverActivity
		for _, director := range directors {
			seen.add(of[director].RealServers[server.Address])
		}
		seen.counts.connections = server.Open

		key := name + "/" + server.Address
		r := realServer(server, seen.check, memo, key)
		r.Service, r.At = id, described[server.Address]
		number := memo.number(key)
		p.rows[number], p.counts[number] = r, seen.counts

		total.connections += seen.counts.connections
		total.rate += seen.counts.rate
	}

	r := virtualServer(of, carriers(c, name))
	r.Name = name
	if c.Serving != nil {
		r.showVerdict(c.Serving.Services[name])
	}
	r.summarize(servers)

	p.rows[id] = r
	p.counts[id] = total
	p.lines[id] = memo.line(name, total.rate)
}

// summarize adds to a service's row how many of its servers are healthy, and how many get new clients.
func (r *row) summarize(servers []overview.RealServer) {
	var healthy, unconfirmed int
	gets := map[spec.Verdict]int{}
	for _, s := range servers {
		gets[s.Traffic.Gets]++
		switch s.Health.State {
		case overview.Healthy:
			healthy++
		case overview.Unconfirmed:
			unconfirmed++
		}

		// A server may fail its check during a drain.
		failed := s.Health.State == overview.Unhealthy && s.Traffic.Drain == nil
		if r.Sign == signOK && (failed || s.Traffic.Sign() == overview.SignWarn) {
			r.Sign = signWarn
		}
	}

	r.State += fmt.Sprintf(", %d of %d healthy", healthy, len(servers))
	if unconfirmed > 0 {
		r.State += fmt.Sprintf(", %d %s", unconfirmed, overview.Unconfirmed)
	}
	if gets[spec.VerdictUnknown] == 0 {
		r.Traffic.Text = fmt.Sprintf("new clients go to %d of %d", gets[spec.VerdictYes], len(servers))
	}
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
		// During a change the directors differ, and the one with the traffic has the endpoint that clients reach.
		if r.At == "" || slices.Contains(holders, director) {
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

// carriers returns the directors that have the traffic of a service.
func carriers(c spec.Cluster, service string) (all []string) {
	for _, d := range c.Directors {
		if serving.Carries(d.Snapshot, service) {
			all = append(all, d.Name)
		}
	}
	return all
}
