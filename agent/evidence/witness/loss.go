package witness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A loss score rises by lostWeight for each lost advert, and falls by 1 for each one sent, so it grows above about 7 % loss.
// With 1 %, a false alarm is many months away.
const (
	lostWeight                       = 14
	raiseScore, maxScore, clearScore = 60, 80, 30

	// A sample counts as at most sampleAdverts, so that a short advertisement interval does not make a short loss weigh more.
	sampleAdverts, minSampleAdverts = 5, 4
	minSampleTime                   = 4 * time.Second
	// maxRise keeps a stall from raising the alarm, even if it spans two samples.
	maxRise = 2 * lostWeight
	// lossExpiry ends an alarm that no witness confirms.
	lossExpiry = 30 * time.Second
)

// advertCount is how many adverts of an instance this director has sent, and a witness has received.
type advertCount struct {
	at             time.Time
	sent, received uint64
}

// loss is the evidence that a witness misses some adverts. Unlike SYNs, those meet no rate limit, and counting them adds no load.
type loss struct {
	// begin is the start of the current sample, and reported the time of the last count.
	begin    advertCount
	reported time.Time
	score    float64
	alarm    bool
}

// lossKey names the way from an instance to a witness.
type lossKey struct{ instance, witness string }

func (l *loss) add(now advertCount, interval time.Duration) {
	begin, isStale := l.begin, now.at.Sub(l.reported) > lossExpiry
	l.reported = now.at
	if restarted := now.sent < begin.sent || now.received < begin.received; restarted || isStale {
		*l = loss{begin: now, reported: now.at}
		return
	}

	// With unicast, each peer's copy counts as sent.
	elapsed := now.at.Sub(begin.at)
	expected := min(float64(now.sent-begin.sent), float64(elapsed)/float64(interval))
	if elapsed < minSampleTime || expected < minSampleAdverts {
		return
	}
	l.begin = now

	// An advert in flight is missing from one sample, and makes up for that in the next.
	lost := expected - float64(now.received-begin.received)
	if now.received == begin.received {
		lost = 0 // blocked adverts have their own warning
	}
	rise := (lostWeight*lost - expected) * min(1, sampleAdverts/expected)

	l.score = min(max(l.score+min(rise, maxRise), 0), maxScore)
	l.alarm = l.score >= raiseScore || l.alarm && l.score > clearScore
}

// noteAdverts compares the adverts that a witness has received, by instance, with those that this director has sent.
func (w *Witness) noteAdverts(witness string, received map[string]uint64) {
	instances, changed := w.director.Running().VRRPInstances, false
	for name, n := range received {
		count := advertCount{at: time.Now(), sent: w.director.AdvertsSent(name), received: n}
		key := lossKey{name, witness}

		w.mu.Lock()
		l := w.losses[key]
		had := l.alarm
		l.add(count, time.Duration(instances[name].AdvertisementInterval))
		w.losses[key], changed = l, changed || l.alarm != had
		w.mu.Unlock()
	}

	if changed {
		w.director.LossChanged()
	}
}

// forgetLosses drops what no witness has reported for a while, or concerns an instance that is no longer active.
func (w *Witness) forgetLosses() {
	states, changed := w.director.States(), false

	w.mu.Lock()
	maps.DeleteFunc(w.losses, func(key lossKey, l loss) bool {
		isOver := states[key.instance] != spec.InstanceActive || time.Since(l.reported) > lossExpiry
		changed = changed || isOver && l.alarm
		return isOver
	})
	w.mu.Unlock()

	if changed {
		w.director.LossChanged()
	}
}

// LossWarnings returns one warning if a witness keeps missing the adverts of any instance, because they usually share a link.
func (w *Witness) LossWarnings() spec.Warnings {
	w.mu.Lock()
	defer w.mu.Unlock()

	var messages []string
	for key, l := range w.losses {
		if l.alarm {
			messages = append(messages, fmt.Sprintf("the adverts of VRRP instance %s keep getting lost on the way to %s. Unless only "+
				"the link of %[2]s is at fault, clients lose packets too", key.instance, key.witness))
		}
	}
	if len(messages) == 0 {
		return nil
	}

	return spec.Warnings{{
		Code:    spec.WarningPacketLoss,
		Message: slices.Min(messages),
		Fix:     "look for errors and drops on the interfaces and switch ports of both directors",
	}}
}
