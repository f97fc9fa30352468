package peers

import (
	"context"
	"errors"
	"iter"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fakeDirector has events and a status that a test changes.
type fakeDirector struct {
	name string

	mu     sync.Mutex
	dead   bool
	asked  int
	events []spec.Event
	more   chan struct{}
}

func newFake(name string) *fakeDirector { return &fakeDirector{name: name, more: make(chan struct{})} }

func (d *fakeDirector) Status(context.Context) (*spec.Status, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.asked++
	if d.dead {
		return nil, errors.New("the machine is off")
	}
	return &spec.Status{Name: d.name, Revision: uint64(len(d.events)), Events: spec.EventsStatus{Revision: uint64(len(d.events))}}, nil
}

func (d *fakeDirector) PollSnapshot(context.Context, string, bool) (*spec.Snapshot, string, error) {
	return &spec.Snapshot{Name: d.name}, "", nil
}

func (d *fakeDirector) UnfinishedRevocations(context.Context) (spec.Warnings, error) { return nil, nil }

func (d *fakeDirector) Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error] {
	return func(yield func(spec.Event, error) bool) {
		for ctx.Err() == nil {
			d.mu.Lock()
			events, more, dead := d.events[since:], d.more, d.dead
			d.mu.Unlock()
			if dead {
				return
			}
			for _, e := range events {
				if since = e.Revision; !yield(e, nil) {
					return
				}
			}
			select {
			case <-ctx.Done():
			case <-more:
			}
		}
	}
}

func (d *fakeDirector) happen(what string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if what == "death" {
		d.dead = true
	}
	d.events = append(d.events, spec.Event{Revision: uint64(len(d.events) + 1), Name: what})
	close(d.more)
	d.more = make(chan struct{})
}

// texts returns what a picture shows: the name of each director with its number of events, or why there is none.
func texts(c spec.Cluster) (all []string) {
	for _, d := range c.Directors {
		if d.Status == nil {
			all = append(all, d.Name+": "+d.Error)
			continue
		}
		var events []string
		for _, e := range d.Events {
			events = append(events, e.Name)
		}
		all = append(all, d.Name+" "+strings.Join(events, ","))
	}
	return all
}

func TestFollowersSeeEventsAndMembership(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d1, d2 := newFake("d1"), newFake("d2")
		var mu sync.Mutex
		partners := spec.Partners{"two": "https://d2", "three": "https://d3"}
		c := NewReader(Config{
			Name: "d1", Self: d1,
			Partners: func() spec.Partners { mu.Lock(); defer mu.Unlock(); return partners },
			Open: func(_, endpoint string) (Director, error) {
				if endpoint != "https://d2" {
					return nil, errors.New("there is no certificate")
				}
				return d2, nil
			},
		})
		defer c.Close()
		want := func(after time.Duration, want ...string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			picture, _ := c.Picture()
			if diff := cmp.Diff(want, texts(picture)); diff != "" {
				t.Errorf("the picture (-want +got):\n%s", diff)
			}
		}
		if diff := cmp.Diff([]string{"d1 ", "three: there is no certificate", "d2 "}, texts(c.Ask(t.Context()))); diff != "" {
			t.Errorf("asked once (-want +got):\n%s", diff)
		}
		want(time.Minute)
		if d2.asked != 1 {
			t.Errorf("d2 was asked %d times, and nobody looks", d2.asked)
		}

		leave := c.Follow()
		want(time.Millisecond, "d1 ", "three: there is no certificate", "d2 ")
		d2.happen("failover")
		want(time.Millisecond, "d1 ", "three: there is no certificate", "d2 failover")
		mu.Lock()
		partners = spec.Partners{"two": "https://d2"}
		mu.Unlock()
		want(pollInterval, "d1 ", "d2 failover")
		d2.happen("death")
		want(time.Millisecond, "d1 ", "d2: the machine is off")
		d2.mu.Lock()
		d2.dead = false
		d2.mu.Unlock()
		want(retryInterval+time.Millisecond, "d1 ", "d2 failover,death")

		isFollowed := func() bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.stop != nil
		}
		leave()
		want(lingering-time.Second, "d1 ", "d2 failover,death")
		if c.Follow()(); !isFollowed() {
			t.Error("following restarted for a reader that returned immediately")
		}
		want(2 * lingering)
		if isFollowed() {
			t.Error("it is still followed, and nobody looks")
		}
	})
}
