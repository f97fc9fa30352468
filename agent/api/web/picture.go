package web

import (
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// pageState is what the page shows, in pieces that are sent when they change.
type pageState struct {
	// parts are small: the verdict, directors, addresses, problems and events. Each is JSON.
	parts map[string]string
	// rows has the services and real servers by their number, without their counters.
	rows map[int]row
	// counts has the counters of each row.
	counts map[int]counts
	// lines has the rates of services over the last minutes.
	lines map[int][]uint64
}

// counts are the frequently changing counters of a service or real server.
type counts struct {
	// connections are open now, and rate is new ones a second.
	connections, rate uint64
	// total, bytesIn and bytesOut are the sums of the directors' kernel counters.
	total, bytesIn, bytesOut uint64
}

func (c *counts) addTraffic(t spec.TrafficCounts) {
	c.total += t.Connections
	c.bytesIn += t.IncomingBytes
	c.bytesOut += t.OutgoingBytes
}

// row is a service or a real server of the table.
type row struct {
	// Service is the number of a real server's service; 0 for a service.
	Service int    `json:"of,omitzero"`
	Name    string `json:"name"`
	// At is where a service listens, or the description of a real server.
	At string `json:"at,omitempty"`
	// Sign is ok, bad, warn, leave or idle. State is the same as text. For a real server, they are only its health.
	Sign    string  `json:"sign"`
	State   string  `json:"state"`
	Traffic traffic `json:"traffic,omitzero"`
	Weight  int     `json:"weight"`
	Note    string  `json:"note,omitempty"`
	// Since is when a real server entered its state, and Check the result of its last health check.
	Since time.Time `json:"since,omitzero"`
	Check string    `json:"check,omitempty"`
	// Left is the progress of a drain.
	Left *progress `json:"left,omitempty"`
}

func (r row) equal(other row) bool {
	if r.Left != nil && other.Left != nil && *r.Left == *other.Left {
		r.Left = other.Left
	}
	r.Since, other.Since = r.Since.UTC(), other.Since.UTC()
	return r == other
}

// traffic is whether a real server gets new clients, or how many servers of a service do.
type traffic struct {
	// Sign is empty for a service.
	Sign string `json:"sign,omitempty"`
	Text string `json:"text"`
	// Since is when a drain began, in UTC, and Undo is the command that ends it.
	Since time.Time `json:"since,omitzero"`
	Undo  string    `json:"undo,omitempty"`
}

// progress is the progress of a drain.
type progress struct {
	Now   uint64    `json:"now"`
	First uint64    `json:"first"`
	Until time.Time `json:"until,omitzero"`
}

// draw builds the page state from the cluster's status.
func draw(c spec.Cluster, memo *history, now time.Time) *pageState {
	size := len(memo.numbers)
	p := &pageState{parts: map[string]string{}, rows: make(map[int]row, size), counts: make(map[int]counts, size), lines: map[int][]uint64{}}

	found := overview.ProblemsOf(c)
	p.part("verdict", headlineOf(c, found))
	p.part("directors", directors(c, found))
	p.part("addresses", addresses(c, overview.HasNextStep(c, found)))
	p.part("problems", problems(found))
	p.part("events", events(c))

	memo.begin(now)
	servers := overview.RealServers(c)
	for _, name := range slices.Sorted(maps.Keys(servers)) {
		p.addService(c, name, servers[name], memo)
	}
	memo.end()
	return p
}

func (p *pageState) part(name string, value any) { p.parts[name] = encode(value) }

func encode(value any) string {
	data, err := spec.Encode(value)
	if err != nil {
		panic(fmt.Sprintf("cannot encode the status page data: %v", err)) // it holds only texts and numbers
	}
	return string(data)
}

// message is an incremental update for a page.
type message struct {
	Parts  map[string]jsontext.Value `json:"parts,omitempty"`
	Rows   map[int]row               `json:"rows,omitempty"`
	Gone   []int                     `json:"gone,omitempty"`
	Counts map[int][5]uint64         `json:"counts,omitempty"`
	// Lines are only in the first message: the page extends them itself.
	Lines map[int][]uint64 `json:"lines,omitempty"`
}

// since returns the update from before, which may be nil, to p. It returns "" if nothing has changed.
func (p *pageState) since(before *pageState) string {
	m := message{Parts: map[string]jsontext.Value{}, Rows: map[int]row{}, Counts: map[int][5]uint64{}}
	if before == nil {
		before = &pageState{}
		m.Lines = p.lines
	}

	for name, part := range p.parts {
		if part != before.parts[name] {
			m.Parts[name] = jsontext.Value(part)
		}
	}
	for number, r := range p.rows {
		if !r.equal(before.rows[number]) {
			m.Rows[number] = r
		}
	}
	for number, c := range p.counts {
		if c != before.counts[number] {
			m.Counts[number] = [5]uint64{c.connections, c.rate, c.total, c.bytesIn, c.bytesOut}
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
