package site

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// turn is one request of a client's schedule. It counts even if the client is still waiting, and cannot send it.
type turn struct{ client, number int }

// response is the zero value for a lost request.
type response struct {
	server    string
	isDelayed bool
}

// record is what the clients got. It is safe for concurrent use.
type record struct {
	start time.Time

	mu        sync.Mutex
	responses [matrix.Clients][]response
	// broken has the time at which each broken connection was opened.
	broken []time.Time
}

// due spreads the clients evenly over the interval.
func (r *record) due(t turn) time.Time {
	return r.start.Add(time.Duration(t.number)*requestInterval + time.Duration(t.client)*requestInterval/matrix.Clients)
}

// next skips the turns that a client has spent waiting.
func (r *record) next(t turn) turn {
	t.number++
	for time.Since(r.due(t)) > requestInterval {
		t.number++
	}
	return t
}

// add ignores a late response.
func (r *record) add(t turn, got response) {
	if time.Since(r.due(t)) > requestTimeout {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.responses[t.client]) <= t.number {
		r.responses[t.client] = append(r.responses[t.client], response{})
	}
	r.responses[t.client][t.number] = got
}

func (r *record) addBroken(opened time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.broken = append(r.broken, opened)
}

// servers returns who responded to each request of a client that was due in a period, or "", and how many were delayed.
func (r *record) servers(client int, from, to time.Time) (names []string, delayed int) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for t := (turn{client: client}); r.due(t).Before(to); t.number++ {
		if r.due(t).Before(from) {
			continue
		}

		var got response
		if t.number < len(r.responses[client]) {
			got = r.responses[client][t.number]
		}
		names = append(names, got.server)
		if got.isDelayed && got.server != "" {
			delayed++
		}
	}
	return names, delayed
}

// settledPeriod is how long a state must last to count as the one before the event, or at the end.
const settledPeriod = 4 * time.Second

// busiest returns the server with the most responses before a time, and its share.
func (r *record) busiest(before time.Time) (name string, share float64) {
	counts, total := map[string]int{}, 0
	for client := range matrix.Clients {
		names, _ := r.servers(client, before.Add(-settledPeriod), before)
		for _, server := range slices.DeleteFunc(names, isLost) {
			counts[server]++
			total++
			if counts[server] > counts[name] {
				name = server
			}
		}
	}
	return name, float64(counts[name]) / float64(max(total, 1))
}

func isLost(server string) bool { return server == "" }

func countLost(servers []string) int {
	return len(servers) - len(slices.DeleteFunc(slices.Clone(servers), isLost))
}

// outcome sums the record up. The clients must have stopped.
func (r *record) outcome(c course) (o matrix.Outcome) {
	_, o.Exposure = r.busiest(c.start)

	for client := range matrix.Clients {
		before, _ := r.servers(client, c.start.Add(-settledPeriod), c.start)
		if countLost(before) == len(before) {
			o.UnservedBefore++
		}

		since, delayed := r.servers(client, c.start, c.end)
		o.Lost += countLost(since)
		o.Delayed += delayed

		// A client whose requests alternate between the servers loses only every other one.
		last, _ := r.servers(client, c.end.Add(-settledPeriod), c.end)
		if 2*countLost(last) >= len(last) {
			o.Stranded++
		}
		if c.drained != "" && slices.Contains(last, c.drained) {
			o.OnDrained++
		}

		if !c.moved.IsZero() {
			around, _ := r.servers(client, c.moved.Add(-2*requestInterval), c.end)
			if len(slices.Compact(slices.DeleteFunc(around, isLost))) > 1 {
				o.Moved++
			}
		}
	}

	for _, opened := range r.broken {
		if !c.renewed.IsZero() && opened.After(c.renewed) {
			o.BrokenNew++
		} else {
			o.Broken++
		}
	}
	return o
}

// String has a line for each client, with the server of each second.
func (r *record) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()

	var text strings.Builder
	fmt.Fprintln(&text, "from", r.start.UTC().Format(time.RFC3339Nano))
	for _, responses := range r.responses {
		for _, got := range responses {
			fmt.Fprint(&text, cmp.Or(strings.TrimPrefix(got.server, "rs"), "-"))
		}
		fmt.Fprintln(&text)
	}
	return text.String()
}
