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

	"github.com/go-json-experiment/json/jsontext"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// picture is what the page shows, in pieces that are sent when they change.
type picture struct {
	// parts are small: the verdict, directors, addresses, problems and events. Each is JSON.
	parts map[string]string
	// rows has the services and real servers by their number, without what changes all the time. Each is JSON.
	rows map[int]string
	// counts has that.
	counts map[int]counts
	// lines has the rates of services over the last minutes.
	lines map[int][]uint64
}

// counts are of a service or a real server: connections now, and new ones a second.
type counts struct{ connections, rate uint64 }

// row is a service or a real server of the table.
type row struct {
	// Service is the number of a real server's service; 0 for a service.
	Service int    `json:"of,omitzero"`
	Name    string `json:"name"`
	// At is where a service listens.
	At string `json:"at,omitempty"`
	// Sign is ok, bad, warn, leave or idle. State says the same in words.
	Sign   string `json:"sign"`
	State  string `json:"state"`
	Weight int    `json:"weight"`
	Note   string `json:"note,omitempty"`
	// Left is the progress of a drain.
	Left *progress `json:"left,omitempty"`
}

// progress says how far a drain is.
type progress struct {
	Now   uint64    `json:"now"`
	First uint64    `json:"first"`
	Until time.Time `json:"until,omitzero"`
}

// draw makes a picture of what the directors do.
func draw(c spec.Cluster, memo *memory, now time.Time) *picture {
	p := &picture{parts: map[string]string{}, rows: map[int]string{}, counts: map[int]counts{}, lines: map[int][]uint64{}}
	verdict := c.Verdict()
	p.part("verdict", map[string]any{"text": verdict, "well": verdict == spec.AllIsWell, "here": c.Directors[0].Name})
	p.part("directors", directors(c))
	p.part("addresses", addresses(c))
	p.part("problems", problems(c))
	p.part("events", events(c))
	memo.begin(now)
	for _, name := range names(c, func(s *spec.Status) map[string]spec.VirtualServerStatus { return s.VirtualServers }) {
		p.addService(c, name, memo)
	}
	memo.end()
	return p
}

func (p *picture) part(name string, value any) { p.parts[name] = encode(value) }

func encode(value any) string {
	data, err := spec.Encode(value)
	if err != nil {
		panic(fmt.Sprintf("the page's data does not encode: %v", err)) // it holds only texts and numbers
	}
	return string(data)
}

// message is what a page is sent: all that differs from what it has.
type message struct {
	Parts  map[string]jsontext.Value `json:"parts,omitempty"`
	Rows   map[int]jsontext.Value    `json:"rows,omitempty"`
	Gone   []int                     `json:"gone,omitempty"`
	Counts map[int][2]uint64         `json:"counts,omitempty"`
	// Lines are only in the first message: the page draws on from there.
	Lines map[int][]uint64 `json:"lines,omitempty"`
}

// since returns the message for a page that has another picture, or none (nil). It is "" if both are the same.
func (p *picture) since(before *picture) string {
	m := message{Parts: map[string]jsontext.Value{}, Rows: map[int]jsontext.Value{}, Counts: map[int][2]uint64{}}
	if before == nil {
		before = &picture{}
		m.Lines = p.lines
	}
	for name, part := range p.parts {
		if part != before.parts[name] {
			m.Parts[name] = jsontext.Value(part)
		}
	}
	for number, r := range p.rows {
		if r != before.rows[number] {
			m.Rows[number] = jsontext.Value(r)
		}
	}
	for number, c := range p.counts {
		if c != before.counts[number] {
			m.Counts[number] = [2]uint64{c.connections, c.rate}
		}
	}
	for number := range before.rows {
		if _, still := p.rows[number]; !still {
			m.Gone = append(m.Gone, number)
		}
	}
	if len(m.Parts)+len(m.Rows)+len(m.Counts)+len(m.Gone) == 0 {
		return ""
	}
	return "data: " + encode(m) + "\n\n"
}

// addService adds a service and its real servers.
func (p *picture) addService(c spec.Cluster, name string, memo *memory) {
	of := map[string]spec.VirtualServerStatus{}
	for _, d := range c.Directors {
		if d.Status != nil {
			if service, has := d.Status.VirtualServers[name]; has {
				of[d.Name] = service
			}
		}
	}
	holders := carriers(c, name)
	id := memo.number(name)
	var total counts
	healthy, ill, servers := 0, false, map[string]bool{}
	for _, service := range of {
		for server := range service.RealServers {
			servers[server] = true
		}
	}
	for server := range servers {
		seen := map[string]spec.RealServerStatus{}
		for director, service := range of {
			if s, has := service.RealServers[server]; has {
				seen[director] = s
			}
		}
		key := name + "/" + server
		r, count := realServer(seen, len(of), holders, memo, key)
		r.Service, r.Name = id, server
		if r.Sign == signOK {
			healthy++
		}
		ill = ill || r.Sign == signBad
		number := memo.number(key)
		p.rows[number], p.counts[number] = encode(r), count
		total.connections += count.connections
		total.rate += count.rate
	}
	r := virtualServer(of, holders)
	r.Name = name
	r.State += fmt.Sprintf(", %d of %d healthy", healthy, len(servers))
	if ill && r.Sign == signOK {
		r.Sign = signWarn
	}
	p.rows[id], p.counts[id], p.lines[id] = encode(r), total, memo.line(name, total.rate)
}

// Signs of states. The page has a shape for each, beside the words.
const (
	signOK    = "ok"
	signBad   = "bad"
	signWarn  = "warn"
	signLeave = "leave"
	signIdle  = "idle"
)

// virtualServer says how a service is, by director.
func virtualServer(of map[string]spec.VirtualServerStatus, holders []string) row {
	var r row
	states := map[string][]string{}
	for _, director := range slices.Sorted(maps.Keys(of)) {
		v := of[director]
		states[v.State] = append(states[v.State], director)
		if r.At == "" {
			r.At = listens(v.Identity)
		}
		r.Note = cmp.Or(r.Note, v.Reason, v.Fallback())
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

// listens returns where a service listens, as people write it.
func listens(i spec.Identity) string {
	if i.FirewallMark != 0 {
		return "mark " + strconv.FormatInt(i.FirewallMark, 10)
	}
	return net.JoinHostPort(i.Address.String(), strconv.Itoa(i.Port)) + " " + string(i.Protocol)
}

// realServer says how a real server is, as the directors see it. The service is on so many directors.
func realServer(seen map[string]spec.RealServerStatus, directors int, holders []string, memo *memory, key string) (row, counts) {
	r, count := row{Sign: signOK, State: spec.ServerHealthy}, counts{}
	var ill, unchecked []string
	var drain *spec.DrainState
	var left uint64
	backup := false
	for _, director := range slices.Sorted(maps.Keys(seen)) {
		s := seen[director]
		backup = backup || s.Backup
		count.rate += s.Traffic.PerSecond.Connections
		if slices.Contains(holders, director) || len(holders) == 0 {
			count.connections = max(count.connections, s.ActiveConnections)
			r.Weight = max(r.Weight, s.Weight)
			left = max(left, s.ConnectionsLeft)
		}
		switch {
		case s.Drain != nil:
			drain = s.Drain
		case s.Reason == spec.NotCheckedYet:
			unchecked = append(unchecked, director)
		case !s.Healthy:
			ill = append(ill, director)
			r.Note = cmp.Or(r.Note, s.Reason)
		}
	}
	switch {
	case drain != nil && drain.Kind == spec.DrainMaintenance:
		r.Sign, r.State, r.Note = signLeave, fmt.Sprintf("maintenance, %d left", left), "gets no new connections"
		r.Left = memo.drain(key, drain.Since, left, time.Time{})
	case drain != nil:
		r.Sign, r.State = signLeave, fmt.Sprintf("leaving, %d left", left)
		r.Left = memo.drain(key, drain.Since, left, drain.Deadline)
	case len(ill) > 0:
		r.Sign, r.State = signBad, spec.ServerUnhealthy
		if len(ill) < len(seen) {
			r.State += " on " + strings.Join(ill, " and ")
		}
	case len(unchecked) > 0:
		r.Sign, r.State = signIdle, spec.NotCheckedYet
	case len(seen) < directors:
		r.Sign, r.State = signWarn, "only on "+strings.Join(slices.Sorted(maps.Keys(seen)), " and ")
	}
	if backup {
		r.State += ", backup"
	}
	return r, count
}

// carriers returns the directors that have the address of a service, for their counters are those that count. It returns
// none for a service whose address no VRRP instance has.
func carriers(c spec.Cluster, service string) (all []string) {
	for _, d := range c.Directors {
		if d.Status == nil {
			continue
		}
		v, has := d.Status.VirtualServers[service]
		if !has {
			continue
		}
		for _, i := range d.Status.VRRPInstances {
			for _, a := range i.VirtualAddresses {
				if i.State == spec.InstanceActive && a.Addr() == v.Identity.Address && !slices.Contains(all, d.Name) {
					all = append(all, d.Name)
				}
			}
		}
	}
	return all
}

// names returns the names of a kind of object on all directors, sorted.
func names[V any](c spec.Cluster, list func(*spec.Status) map[string]V) []string {
	found := map[string]bool{}
	for _, d := range c.Directors {
		if d.Status != nil {
			for name := range list(d.Status) {
				found[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}
