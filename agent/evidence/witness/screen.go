package witness

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trace is what this host has seen of the probes of one request.
type trace struct {
	attempted bool
	// syns is nil if nothing is known.
	syns map[vipprobe.Ports]vipprobe.Progress
}

// traceIf calls probe, with a trace if one is wanted.
func (w *Witness) traceIf(wanted bool, probe func()) trace {
	if !wanted {
		probe()
		return trace{}
	}

	stop := w.Trace()
	probe()
	return trace{attempted: true, syns: stop()}
}

// progress returns how far a probe has come. Without a trace, it may have arrived.
func (tr trace) progress(t target, sourcePort uint16) vipprobe.Progress {
	if tr.syns == nil || t.udp {
		return vipprobe.Arrived
	}
	return tr.syns[vipprobe.Ports{From: sourcePort, To: t.endpoint.Port()}]
}

// screen separates the failures that affect only a witness from those that clients share.
//
// A trace costs time for every packet, so the first failure has none and is taken at face value. It requests one for the
// next round, and no verdict rests on a single round.
func (w *Witness) screen(t target, seen observation, tr trace) observation {
	w.mu.Lock()
	r := w.recordOf(t)
	r.worked = r.worked || seen.Worked || seen.Answered > 0
	worked, proven := r.worked, r.proven[seen.witness]
	rested := r.pace.isSlowed() && !time.Now().Before(r.pace.due)
	w.mu.Unlock()

	// A response from the wrong address has passed the firewall, and silence means nothing where nothing has ever worked.
	meaningless := !worked && seen.Outcome == spec.HandshakeSilent
	if !seen.failed() || seen.WrongSource.IsValid() || meaningless {
		return seen
	}

	var fate, elsewhere firewall.Fate
	if seen.Client.IsValid() {
		fate, elsewhere = w.Firewall(t.socket().protocol(), seen.Client, t.endpoint)
	}
	if fate == firewall.Drops {
		seen.filtered = true
		return seen
	}

	// After a pause, a limit that covers the control too would have passed the probe first.
	limitHasRoom := rested && elsewhere == fate && seen.Control == spec.HandshakeAnswered
	doubtful := mayBeLimited(t, seen, fate) && !limitHasRoom
	seen.wantsTrace = doubtful || !proven

	if doubtful && tr.attempted && tr.progress(t, seen.Client.Port()) == vipprobe.Arrived {
		seen.limited = true
		seen.Outcome = spec.HandshakeUnusable
		seen.Reason = fmt.Sprintf("a rate limit, or another firewall rule that cannot be evaluated, may drop the probes from %s", seen.witness)
		return seen
	}

	seen.controlled = worked && passesControl(t, seen, tr)
	return seen
}

// mayBeLimited reports whether a rule with an uncertain result could cause a failure of this kind.
func mayBeLimited(t target, seen observation, fate firewall.Fate) bool {
	switch {
	case t.unaccepted:
		return false
	case seen.Outcome == spec.HandshakeRefused && !t.udp:
		return fate == firewall.MayReset
	}
	return fate != firewall.Passes
}

// passesControl reports whether a witness whose probe has failed does reach this director.
func passesControl(t target, seen observation, tr trace) bool {
	// A program may listen only on the VIP, so a refusal is as good as an answer.
	responds := seen.Control == spec.HandshakeAnswered || seen.Control == spec.HandshakeRefused
	if responds || seen.Outcome == spec.HandshakeRefused {
		return true
	}

	// A firewall may open the port only for the VIP. Then the control can do no more than arrive.
	return tr.progress(t, seen.ControlPort) != vipprobe.Unseen && tr.progress(t, seen.Client.Port()) != vipprobe.Arrived
}
