// Package witness finds out whether clients reach the VIPs that this director holds, by having another director connect as
// a client would. It informs the status, verified writes and confirmed moves, and never moves a VIP itself.
// docs/decisions/witness.md has the design.
package witness

import (
	"context"
	"iter"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// period is the time between two rounds. A round probes up to spec.MaxWitnessEndpoints endpoints, once each.
	period = housekeeping.Interval / 2
	// retryPause is the time between the starts of two rounds for endpoints that have just failed.
	retryPause = spec.HandshakeTimeout
)

// Director is what a Witness needs to know about this director.
type Director interface {
	Running() spec.Desired
	// States returns the states of the VRRP instances.
	States() map[string]spec.InstanceState
	Partners() spec.Partners
	// Ask sends a request to another director.
	Ask(ctx context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error)
	// Excuses reports whether health checks or trackers already explain why connections to an object fail.
	Excuses(spec.Subject) bool
	// Guesses reports whether a service fails open by default. Only the witness can then tell a wrong check from dead servers.
	Guesses(spec.Subject) bool
	// Scheduled and Connections are those of balance.Balancer.
	Scheduled(context.Context, map[string]spec.VirtualServer) (map[string]uint64, error)
	Connections(ctx context.Context, service string) (map[netip.AddrPort]uint64, error)
	Table() iter.Seq[conntable.Entry]
	// LeavesQuiesced reports whether persistent clients leave a server with weight 0.
	LeavesQuiesced() bool
	// Suspect makes the components look for the cause of a failure.
	Suspect(spec.Subject)
	// PathChanged reports a new result of Path.
	PathChanged(object spec.Subject, from, to spec.Answer)
	// AdvertsSent returns that counter of a VRRP instance.
	AdvertsSent(instance string) uint64
	// LossChanged reports a new result of LossWarnings.
	LossChanged()
}

// Witness has the evidence about the endpoints that this director holds.
//
// Each round adds to the records of the endpoints, and publish derives the paths of the objects from those records. Only
// Run does either. The other methods run concurrently with it. They add to a history, but never change a path.
type Witness struct {
	// The caller sets these four before Run.

	// Admit exempts probes from these addresses from the client filters, and reports whether there is a filter.
	Admit func(sources []netip.Addr) bool
	// Firewall is flows.Watch.Fate, and Trace is that of vipprobe.Prober.
	Firewall func(protocol spec.Protocol, client, to netip.AddrPort) (fate, elsewhere firewall.Fate)
	Trace    func() (stop func() map[vipprobe.Ports]vipprobe.Progress)
	// ExpireFirewall makes Firewall read the rules again.
	ExpireFirewall func()

	director Director
	// enabled returns false if the operator has turned probes off.
	enabled func() bool
	// balances is false if IPVS has no effect on this host.
	balances bool
	wake     chan struct{}
	probes   atomic.Uint64

	// cursor is the last endpoint of the previous round. It belongs to Run.
	cursor netip.AddrPort

	// admitting guards sources, and is held during Admit.
	admitting sync.Mutex
	sources   sources

	// mu guards the remaining fields, and the contents of the records. It is never held during a request.
	mu      sync.Mutex
	records map[socket]*record
	paths   map[spec.Subject]spec.Answer
	// absent has the partners whose last request failed, with the reason.
	absent map[string]string
	losses map[lossKey]loss
}

// New returns a Witness that knows nothing yet.
func New(d Director, enabled func() bool, balances bool) *Witness {
	return &Witness{
		director: d,
		enabled:  enabled,
		balances: balances,
		wake:     make(chan struct{}, 1),
		records:  map[socket]*record{},
		absent:   map[string]string{},
		losses:   map[lossKey]loss{},
	}
}

// Path returns the verdict on a virtual server or a VRRP instance, or the zero value if this director does not hold it.
func (w *Witness) Path(object spec.Subject) spec.Answer {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.paths[object]
}

// Probes returns how many handshakes other directors have made on request of this one.
func (w *Witness) Probes() uint64 { return w.probes.Load() }

// Trigger signals that a role or the configuration has changed. It does not block.
func (w *Witness) Trigger() {
	goroutine.Wake(w.wake)
}

// Run works until the context is done. It sleeps while this director holds nothing.
func (w *Witness) Run(ctx context.Context) error {
	for {
		began := time.Now()
		targets := w.targets(w.director.Running())
		w.forget(targets)
		w.forgetLosses()
		w.round(ctx, w.nextBatch(targets), 1)
		w.retrySuspects(ctx, began)

		if !w.awaitRound(ctx, slices.ContainsFunc(targets, target.needsRounds)) {
			return nil
		}
	}
}

// retrySuspects publishes the results of a round, and probes the failed endpoints again until each has recovered or raised
// an alarm. It gives up two periods after that round began.
func (w *Witness) retrySuspects(ctx context.Context, began time.Time) {
	lastRound := began
	for {
		hasSuspects := w.publish()
		if !hasSuspects || time.Since(began) >= 2*period {
			return
		}
		if !goroutine.Sleep(ctx, time.Until(lastRound.Add(retryPause))) {
			return
		}

		lastRound = time.Now()
		w.round(ctx, w.suspects(), spec.MaxHandshakes)
	}
}

// awaitRound returns when the next round is due, or false if the context is done. Meanwhile it keeps Path current.
func (w *Witness) awaitRound(ctx context.Context, busy bool) bool {
	var due <-chan time.Time
	if busy {
		due = housekeeping.Next(period)
	}

	for {
		select {
		case <-ctx.Done():
			return false
		case <-due:
			return true
		case <-w.wake:
			// The pause merges wake-ups, because a bulk apply commits all the time.
			if !goroutine.Sleep(ctx, retryPause/5) || !busy {
				return ctx.Err() == nil
			}
			w.publish()
		}
	}
}

// nextBatch returns the targets of a round, which take turns if there are too many.
func (w *Witness) nextBatch(targets []target) []target {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return !t.needsRounds() })
	if len(targets) <= spec.MaxWitnessEndpoints {
		return targets
	}

	next := max(0, slices.IndexFunc(targets, func(t target) bool { return t.endpoint.Compare(w.cursor) > 0 }))
	batch := slices.Concat(targets[next:], targets[:next])[:spec.MaxWitnessEndpoints]
	w.cursor = batch[len(batch)-1].endpoint
	return batch
}

// round probes some targets, and records the results.
func (w *Witness) round(ctx context.Context, targets []target, handshakes int) {
	counters := w.audit(ctx, targets)

	w.mu.Lock()
	targets = slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return t.unfit != "" || time.Now().Before(w.recordOf(t).pace.due) })

	// During an alarm, a single handshake could miss the failing server.
	for _, t := range targets {
		if w.recordOf(t).path.Verdict == spec.VerdictNo {
			handshakes = spec.MaxHandshakes
		}
	}
	w.mu.Unlock()

	results := w.observe(ctx, targets, inquiry{handshakes: handshakes})
	w.findInterceptions(targets, results, counters)

	for _, t := range targets {
		seen := results[t.socket()]
		excused := seen.failed() && w.director.Excuses(t.object) && !w.director.Guesses(t.object)

		w.mu.Lock()
		suspect := w.recordOf(t).add(t, seen, excused, time.Now())
		w.mu.Unlock()

		if suspect && ctx.Err() == nil {
			w.director.Suspect(t.object)
		}
	}
}

// recordOf returns a target's record, which it creates if necessary. The caller must hold w.mu.
func (w *Witness) recordOf(t target) *record {
	if w.records[t.socket()] == nil {
		w.records[t.socket()] = &record{history: history{proven: map[string]bool{}}}
	}
	return w.records[t.socket()]
}

// forget drops the results for endpoints that this director no longer holds. Their history is kept until
// the VIP is no longer configured.
func (w *Witness) forget(targets []target) {
	probed := map[socket]bool{}
	for _, t := range targets {
		probed[t.socket()] = probed[t.socket()] || t.unfit == ""
	}
	configured := sync.OnceValue(func() map[socket]bool { return socketsOf(w.director.Running()) })

	w.mu.Lock()
	defer w.mu.Unlock()
	for endpoint, r := range w.records {
		if probed[endpoint] {
			continue
		}

		*r = record{history: r.history}
		if !configured()[endpoint] {
			delete(w.records, endpoint)
		}
	}
}

// suspects returns the targets that have failed, but not yet for long enough to raise an alarm.
func (w *Witness) suspects() []target {
	targets := w.targets(w.director.Running())

	w.mu.Lock()
	defer w.mu.Unlock()
	targets = slices.DeleteFunc(targets, func(t target) bool { return t.unfit != "" || !w.recordOf(t).isSuspect() })
	return targets[:min(len(targets), spec.MaxWitnessEndpoints)]
}

// publish derives the path of each object from its endpoints, and reports whether any of them is suspect.
func (w *Witness) publish() (suspects bool) {
	d := w.director.Running()
	targets := w.targets(d)
	w.forget(targets)

	w.mu.Lock()
	byObject := map[spec.Subject]byProtocol{}
	var local []localPort
	for _, t := range targets {
		r := record{path: unverified(t.unfit)}
		if t.unfit == "" {
			r = *w.recordOf(t)
		}
		byObject[t.object] = byObject[t.object].with(t, r)
		suspects = suspects || r.isSuspect()
		if !t.isService() {
			local = append(local, localPort{t, r})
		}
	}

	before, after := w.paths, make(map[spec.Subject]spec.Answer, len(byObject))
	for object, records := range byObject {
		after[object] = records.path()
	}
	noteRefusingVIPs(after, local, d)
	w.paths = after
	w.mu.Unlock()

	for object, path := range after {
		if before[object] != path {
			w.director.PathChanged(object, before[object], path)
		}
	}
	for object, path := range before {
		if _, remains := after[object]; !remains {
			w.director.PathChanged(object, path, spec.Answer{})
		}
	}

	return suspects
}
