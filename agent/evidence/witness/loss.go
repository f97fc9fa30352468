package witness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A loss score rises by lostWeight for each lost packet, and falls by 1 for each one sent, so it grows above about 7 % loss.
// With 1 %, a false alarm is many months away.
const (
	lostWeight                       = 14
	raiseScore, maxScore, clearScore = 60, 80, 30

	// A sample counts as at most samplePackets, so that frequent packets do not make a short loss weigh more.
	samplePackets, minSamplePackets = 5, 4
	minSampleTime                   = 4 * time.Second
	// maxRise keeps a stall from raising the alarm, even if it spans two samples.
	maxRise = 2 * lostWeight
	// lossExpiry ends an alarm that no witness confirms.
	lossExpiry = 30 * time.Second
)

// packetCount is a reading of how many packets one director has sent to another, and how many of them have arrived.
type packetCount struct {
	at             time.Time
	sent, received uint64
}

// loss is the evidence that packets between two directors get lost. It counts packets that they exchange anyway, because SYNs
// may meet a rate limit, and more of them would take it away from clients.
type loss struct {
	// begin is the start of the current sample, and reported the time of the last count.
	begin    packetCount
	reported time.Time
	score    float64
	alarm    bool
}

// lossKey names one direction: the adverts of an instance to a witness, or without an instance, the responses of that witness.
type lossKey struct{ instance, witness string }

func (l *loss) add(now packetCount) {
	begin, isStale := l.begin, now.at.Sub(l.reported) > lossExpiry
	l.reported = now.at
	if restarted := now.sent < begin.sent || now.received < begin.received; restarted || isStale {
		*l = loss{begin: now, reported: now.at}
		return
	}

	sent := float64(now.sent - begin.sent)
	if now.at.Sub(begin.at) < minSampleTime || sent < minSamplePackets {
		return
	}
	l.begin = now

	// A packet in flight is missing from one sample, and makes up for that in the next.
	lost := sent - float64(now.received-begin.received)
	if now.received == begin.received {
		lost = 0 // blocked adverts have their own warning
	}
	rise := (lostWeight*lost - sent) * min(1, samplePackets/sent)

	l.score = min(max(l.score+min(rise, maxRise), 0), maxScore)
	l.alarm = l.score >= raiseScore || l.alarm && l.score > clearScore
}

// noteLosses takes the counts of both directions from a witness's report.
func (w *Witness) noteLosses(witness string, report spec.WitnessReport) {
	instances := w.director.Running().VRRPInstances
	for name, received := range report.Adverts {
		copies := uint64(max(1, len(instances[name].UnicastPeers)))
		w.noteLoss(lossKey{name, witness}, w.director.AdvertsSent(name)/copies, received)
	}

	if s := report.Segments; s.Sent > s.Lost {
		w.noteLoss(lossKey{witness: witness}, s.Sent, s.Sent-s.Lost)
	}
}

func (w *Witness) noteLoss(key lossKey, sent, received uint64) {
	w.mu.Lock()
	l := w.losses[key]
	had := l.alarm
	l.add(packetCount{time.Now(), sent, received})
	w.losses[key] = l
	w.mu.Unlock()

	if l.alarm != had {
		w.director.LossChanged()
	}
}

// forgetLosses drops what no witness has reported for a while, and what concerns VIPs that have left.
func (w *Witness) forgetLosses() {
	isActive := map[string]bool{}
	for name, state := range w.director.States() {
		if state == spec.InstanceActive {
			isActive[name], isActive[""] = true, true
		}
	}

	changed := false
	w.mu.Lock()
	maps.DeleteFunc(w.losses, func(key lossKey, l loss) bool {
		isOver := !isActive[key.instance] || time.Since(l.reported) > lossExpiry
		changed = changed || isOver && l.alarm
		return isOver
	})
	w.mu.Unlock()

	if changed {
		w.director.LossChanged()
	}
}

// LossWarnings returns at most one warning, because the losses usually share a link.
func (w *Witness) LossWarnings() spec.Warnings {
	w.mu.Lock()
	defer w.mu.Unlock()

	var messages []string
	for key, l := range w.losses {
		if l.alarm {
			messages = append(messages, key.String())
		}
	}
	if len(messages) == 0 {
		return nil
	}

	return spec.Warnings{{
		Code:    spec.WarningPacketLoss,
		Message: slices.Min(messages) + ". If clients use the faulty link, they lose packets too",
		Fix:     "look for errors and drops on the interfaces and switch ports of both directors",
	}}
}

func (k lossKey) String() string {
	if k.instance == "" {
		return fmt.Sprintf("the packets from the API of %s keep getting lost on the way here", k.witness)
	}
	return fmt.Sprintf("the adverts of VRRP instance %s keep getting lost on the way to %s", k.instance, k.witness)
}
