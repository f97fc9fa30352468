package witness

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The weights of a loss score. It rises if more than one SYN in seven is lost, which takes a link that loses about 7 % in each
// direction. With 1 %, a false alarm is months away. Silence lowers it, because that is the sign of an outage or a rate limit.
const (
	lostSYN, cleanHandshake, silentHandshake = 6, -1, -3

	raiseScore, maxScore, clearScore = 42, 60, 20
	// lastingLoss is how long the losses have to continue.
	lastingLoss = 20 * time.Second
	// samplePause is the time between additional probes. The periodic ones alone would need minutes.
	samplePause = 750 * time.Millisecond
)

// loss is the evidence that the probes of an endpoint lose packets. It informs only the status, never a path.
type loss struct {
	score int
	// since is when the score was last 0, and witness has made the last probe.
	since   time.Time
	witness string
	// sampling means that additional probes are due.
	sampling bool
	alarm    bool
}

// add takes in a probe, and reports whether that raises or clears the alarm.
func (l *loss) add(witness string, seen spec.Handshakes, now time.Time) (changed bool) {
	if l.score == 0 {
		l.since = now
	}

	isAnswered := seen.Outcome == spec.HandshakeAnswered
	switch {
	case seen.Lost > 0:
		l.score += seen.Lost * lostSYN
	case isAnswered:
		l.score += cleanHandshake
	default:
		l.score += silentHandshake
	}
	l.score = min(max(l.score, 0), maxScore)

	// More probes would keep a rate limit exhausted, so they wait for a periodic one to succeed.
	l.witness, l.sampling = witness, isAnswered && l.score > 0

	was := l.alarm
	begins := seen.Lost > 0 && l.score >= raiseScore && now.Sub(l.since) >= lastingLoss
	l.alarm = begins || was && l.score > clearScore
	return l.alarm != was
}

// noteLoss records a probe of an endpoint that this director still holds.
func (w *Witness) noteLoss(s socket, witness string, seen spec.Handshakes) {
	// A rule in this host's firewall may drop a SYN on purpose.
	if seen.Lost > 0 {
		if fate, _ := w.Firewall(s.protocol(), seen.Client, s.endpoint); fate != firewall.Passes {
			seen.Lost = 0
		}
	}

	var changed, sampling bool
	w.mu.Lock()
	if r := w.records[s]; r != nil && r.probed {
		changed, sampling = r.loss.add(witness, seen, time.Now()), r.loss.sampling
	}
	w.mu.Unlock()

	if sampling {
		goroutine.Wake(w.lossSuspected)
	}
	if changed {
		w.director.LossChanged()
	}
}

// sampleLosses probes the endpoints that have lost SYNs more often, until the context is done.
func (w *Witness) sampleLosses(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.lossSuspected:
		}
		if !goroutine.Sleep(ctx, samplePause) {
			return
		}

		for witness, endpoints := range w.samplesDue() {
			resultOf := w.query(ctx, witness, spec.WitnessRequest{Endpoints: endpoints, Handshakes: 1}, true)
			for _, endpoint := range endpoints {
				w.noteLoss(socket{endpoint: endpoint}, witness, resultOf(endpoint))
			}
		}
	}
}

// samplesDue returns the endpoints that get an additional probe, by witness.
func (w *Witness) samplesDue() map[string][]netip.AddrPort {
	w.mu.Lock()
	defer w.mu.Unlock()

	due := map[string][]netip.AddrPort{}
	for s, r := range w.records {
		if by := r.loss.witness; r.loss.sampling && !r.pace.isSlowed() && len(due[by]) < spec.MaxWitnessEndpoints {
			due[by] = append(due[by], s.endpoint)
		}
	}
	return due
}

// LossWarnings returns one warning if the probes of any endpoint keep losing packets, because they usually share a link.
func (w *Witness) LossWarnings() spec.Warnings {
	w.mu.Lock()
	defer w.mu.Unlock()

	var lossy []netip.AddrPort
	for s, r := range w.records {
		if r.loss.alarm {
			lossy = append(lossy, s.endpoint)
		}
	}
	if len(lossy) == 0 {
		return nil
	}

	first := slices.MinFunc(lossy, netip.AddrPort.Compare)
	witness := w.records[socket{endpoint: first}].loss.witness
	return spec.Warnings{{
		Code: spec.WarningPacketLoss,
		Message: fmt.Sprintf("test connections from %s to %s keep losing packets. Unless only the link of %[1]s is at fault, "+
			"clients lose packets too", witness, first),
		Fix: "look for errors and drops on the interfaces and switch ports of both directors, and of any real servers",
	}}
}
