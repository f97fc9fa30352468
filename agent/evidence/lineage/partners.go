package lineage

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// requestTimeout is short, because a request that began during a partition delays the first one after it.
	requestTimeout = 2 * time.Second
	// retryInterval is the time from the start of a request to its repetition. minInterval applies to new ones, because any
	// reader of the API can cause them.
	retryInterval = time.Second
	minInterval   = 100 * time.Millisecond
)

// Review signals that a partner may have seen a promotion. It does not block.
func (t *Tracker) Review() { goroutine.Wake(t.review) }

// Announce prompts the partners, because a database here is being promoted. It does not block.
func (t *Tracker) Announce() { goroutine.Wake(t.announce) }

// Run exchanges promotions with the partners until the context is done.
func (t *Tracker) Run(ctx context.Context) error {
	reads := &requests{send: t.read, wake: map[string]chan struct{}{}}
	prompts := &requests{send: t.prompt, wake: map[string]chan struct{}{}}
	defer reads.senders.Wait()
	defer prompts.senders.Wait()

	// A slow disk must not delay the requests.
	var storing sync.WaitGroup
	defer storing.Wait()
	storing.Go(func() { t.storeChanges(ctx) })

	// The previous process may have stopped before its requests succeeded.
	t.Review()
	if slices.ContainsFunc(t.Snapshot(), func(d Database) bool { return d.wasPromoted() }) {
		goroutine.Wake(t.announce)
	}

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.announce:
			prompts.start(ctx, t.config.Partners())
		case <-t.review:
			if primary, _ := t.openQuestions(); primary {
				reads.start(ctx, t.config.Partners())
			}
		}
	}
}

func (t *Tracker) storeChanges(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.store:
			t.save()
		}
	}
}

// openQuestions reports whether any tracked database was last seen as a primary, and whether any is or may be superseded.
func (t *Tracker) openQuestions() (primary, superseded bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for script, d := range t.databases {
		if !d.Last.Replica && len(Instances(t.config.Desired(), script)) > 0 {
			primary = true
			superseded = superseded || d.Term.SupersededBy != "" || !d.RestartedAt.IsZero()
		}
	}

	// Without a primary, prompts are ignored, so the reports would become outdated.
	if !primary {
		clear(t.reports)
	}
	return primary, superseded
}

// read updates a partner's report. It repeats while a database is superseded, because no prompt announces a reinstatement.
func (t *Tracker) read(ctx context.Context, partner string) (again bool) {
	requested := time.Now()
	status, err := t.config.Status(ctx, partner)
	if err != nil {
		primary, _ := t.openQuestions()
		return primary && t.mayRetry(partner, err)
	}

	t.update(func() { t.reports[partner] = report{requested: requested, scripts: t.competitors(status)} })

	_, superseded := t.openQuestions()
	return superseded
}

// competitors returns a partner's check scripts whose databases compete for a VIP of this director.
func (t *Tracker) competitors(status *spec.Status) map[string]spec.CheckScriptStatus {
	hasInstance := func(name string) bool {
		_, has := status.VRRPInstances[name]
		return has
	}

	scripts := map[string]spec.CheckScriptStatus{}
	for name, script := range status.CheckScripts {
		if slices.ContainsFunc(Instances(t.config.Desired(), name), hasInstance) {
			scripts[name] = script
		}
	}
	return scripts
}

func (t *Tracker) prompt(ctx context.Context, partner string) (again bool) {
	err := t.config.Prompt(ctx, partner)
	return err != nil && t.mayRetry(partner, err)
}

func (t *Tracker) mayRetry(partner string, err error) bool {
	_, isPartner := t.config.Partners()[partner]
	return isPartner && !errors.Is(err, errors.ErrUnsupported)
}

// requests sends one kind of request. Each partner has its own goroutine, so that an unreachable one delays no other.
// wake has an entry for each goroutine, and belongs to the caller of start.
type requests struct {
	send    func(ctx context.Context, partner string) (again bool)
	wake    map[string]chan struct{}
	senders sync.WaitGroup
}

// start causes a request to each partner that begins after the call.
func (r *requests) start(ctx context.Context, partners spec.Partners) {
	for partner := range partners {
		wake, running := r.wake[partner]
		if !running {
			wake = make(chan struct{}, 1)
			r.wake[partner] = wake
			r.senders.Go(func() { r.run(ctx, partner, wake) })
		}
		goroutine.Wake(wake)
	}
}

func (r *requests) run(ctx context.Context, partner string, wake <-chan struct{}) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-retry:
		}

		due := time.Now().Add(retryInterval)
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		again := r.send(limited, partner)
		cancel()

		if !goroutine.Sleep(ctx, minInterval) {
			return
		}

		retry = nil
		if again {
			// Go's race detector can crash if several goroutines of a synctest bubble use timers that are already due.
			retry = time.After(max(time.Until(due), time.Nanosecond))
		}
	}
}
