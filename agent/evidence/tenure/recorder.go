// Package tenure records when this director held the VIPs of each VRRP instance, whether it served then, and why it gave
// them up. Only the status reads the record, so it never moves a VIP.
package tenure

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// pause merges the wake-ups of a bulk apply, or of a move of many instances.
	pause = 250 * time.Millisecond
	// saveDelay keeps the write away from the takeover, which needs the ledgers too.
	saveDelay = 2 * time.Second
)

// Record is a stored term.
type Record struct {
	Instance string    `json:"instance"`
	Router   string    `json:"router"`
	Term     spec.Term `json:"term"`
}

// Ledger keeps records across restarts.
type Ledger interface {
	Entries() ([]Record, error)
	Set(...Record) error
}

// Observation is the present state of an instance.
type Observation struct {
	// Router identifies the instance across a rename.
	Router string
	Active bool
	// Since is the time of the last change of state.
	Since    time.Time
	Trackers []spec.TrackerStatus
	// Serves means that nothing is known to keep clients from being served. Witnessed means that a witness confirms it.
	Serves, Witnessed bool
}

// Config has the dependencies of a Recorder. All are required.
type Config struct {
	// Observe returns every configured instance, by name.
	Observe func() map[string]Observation
	Ledger  Ledger
	Log     *slog.Logger
}

// Recorder keeps the terms. Events begin and end them, so that none is too short to be seen, and observations decide
// whether the director serves. It neither wakes nor writes while every holder serves.
type Recorder struct {
	config Config
	wake   chan struct{}
	// saving is held during a write, and is locked before mu.
	saving longlock.Mutex

	// mu guards the remaining fields. It is never held during a call to another component.
	mu        sync.Mutex
	histories map[string]*history
	saved     []Record
	// current is false while events may have been missed: at the start, and after some were lost.
	current  bool
	stopping bool
}

// New returns a Recorder with the stored terms.
func New(c Config) *Recorder {
	records, err := c.Ledger.Entries()
	if err != nil {
		c.Log.Warn("cannot read when this director last served", "error", err)
	}

	r := &Recorder{config: c, wake: make(chan struct{}, 1), histories: map[string]*history{}, saved: records}
	for _, record := range records {
		h := r.histories[record.Instance]
		if h == nil {
			h = &history{router: record.Router, servingSince: time.Now()}
			r.histories[record.Instance] = h
		}

		record.Term.Interrupted = record.Term.Ended.IsZero()
		h.terms = append(h.terms, record.Term)
	}
	return r
}

// Terms returns those of an instance.
func (r *Recorder) Terms(instance string) []spec.Term {
	r.mu.Lock()
	defer r.mu.Unlock()

	if h := r.histories[instance]; h != nil {
		return slices.Clone(h.terms)
	}
	return nil
}

// Trigger signals that an observation may have changed. It does not block.
func (r *Recorder) Trigger() { goroutine.Wake(r.wake) }

// Note takes an event of any kind. It does not block.
func (r *Recorder) Note(e spec.Event) {
	switch e.Kind {
	case spec.KindVRRPInstance:
		r.noteInstance(e)
		r.Trigger()
	case spec.KindCheckScript, spec.KindVirtualServer:
		r.Trigger()
	}
}

func (r *Recorder) noteInstance(e spec.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()

	// The end of a split brain repeats the active state.
	changed := e.Type == spec.EventStateChanged && e.State.From != e.State.To

	switch h := r.histories[e.Name]; {
	case e.Type == spec.EventLost:
		r.current = false
	case changed && e.State.To == string(spec.InstanceActive):
		r.begin(e.Name, e.Time)
	case h == nil:
	case changed:
		h.leave(e, r.stopping)
	case e.Type == spec.EventFailoverBegun:
		h.failedOver = true
	}
}

// begin starts a term. The caller holds r.mu.
func (r *Recorder) begin(instance string, at time.Time) {
	if h := r.histories[instance]; h != nil {
		h.begin(at)
		return
	}
	r.histories[instance] = &history{terms: []spec.Term{{Began: at}}}
}

// Run observes and stores until the context is done.
func (r *Recorder) Run(ctx context.Context) error {
	var save <-chan time.Time
	for {
		unsettled, unsaved := r.update(r.config.Observe())
		if unsaved && save == nil {
			save = time.After(saveDelay)
		}

		// No event reports that a hook has succeeded, or that a firewall has been opened.
		var again <-chan time.Time
		if unsettled {
			again = housekeeping.Next(housekeeping.Interval)
		}

		goroutine.Sleep(ctx, pause)
		select {
		case <-ctx.Done():
			return nil
		case <-save:
			save = nil
			r.Save()
		case <-again:
		case <-r.wake:
		}
	}
}

func (r *Recorder) update(observed map[string]Observation) (unsettled, unsaved bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.followNames(observed)
	now := time.Now().Round(0)

	for name, o := range observed {
		if !r.current {
			r.catchUp(name, o)
		}
		if h := r.histories[name]; h != nil {
			h.router = o.Router
			h.observe(o, now)
			unsettled = unsettled || h.isUnsettled()
		}
	}
	r.current = true

	return unsettled, !slices.Equal(r.records(), r.saved)
}

// catchUp substitutes for the events that were missed. The caller holds r.mu.
func (r *Recorder) catchUp(instance string, o Observation) {
	switch h := r.histories[instance]; {
	case o.Active:
		r.begin(instance, o.Since)
	case h != nil && o.Since.After(h.last().Began):
		h.end(o.Since, "")
	}
}

// followNames moves the histories of renamed instances, and drops those of deleted ones. The caller holds r.mu.
func (r *Recorder) followNames(observed map[string]Observation) {
	orphans := map[string]*history{}
	for name, h := range r.histories {
		// An instance that has become active since the observation is not deleted.
		isNew := h.router == "" && h.last().Lasts()
		if _, exists := observed[name]; !exists && !isNew {
			orphans[h.router] = h
			delete(r.histories, name)
		}
	}

	for name, o := range observed {
		if h := orphans[o.Router]; h != nil && r.histories[name] == nil {
			r.histories[name] = h
			delete(orphans, o.Router)
		}
	}
}

// records returns all terms in a stable order. The caller holds r.mu.
func (r *Recorder) records() (all []Record) {
	for _, name := range slices.Sorted(maps.Keys(r.histories)) {
		h := r.histories[name]
		for _, t := range h.terms {
			all = append(all, Record{Instance: name, Router: h.router, Term: t})
		}
	}
	return all
}

// Save stores the terms if they have changed. A failed write is repeated only after the next change.
func (r *Recorder) Save() {
	r.saving.Lock()
	defer r.saving.Unlock()

	r.mu.Lock()
	before, records := r.saved, r.records()
	r.saved = records
	r.mu.Unlock()

	if slices.Equal(before, records) {
		return
	}
	if err := r.config.Ledger.Set(records...); err != nil {
		r.config.Log.Warn("cannot store when this director last served", "error", err)
	}
}

// Stopping makes the shutdown the reason of the terms that end from now on.
func (r *Recorder) Stopping() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopping = true
}
