package witness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
)

const (
	// maxPause is longer than a minute, over which many rate limits count.
	minPause, maxPause = 10 * time.Second, 80 * time.Second
	// calmTime is how long a pause has to work before a shorter one is tried.
	calmTime = 10 * time.Minute
)

// pace keeps the probes of an endpoint below a rate limit, so that they give evidence again, and leave a shared limit to the
// clients. The zero value allows one in every round. Otherwise pause lies between minPause and maxPause.
type pace struct {
	pause time.Duration
	// due is the time of the next probe, and review is when a shorter pause is tried.
	due, review time.Time
}

func (p *pace) isSlowed() bool { return p.pause > 0 }

// update schedules the next probe.
func (p *pace) update(limited bool, now time.Time) {
	switch {
	case limited:
		p.pause = backoff.Doubling{First: minPause, Max: maxPause}.After(p.pause)

		// It takes a longer pause to end a ban than to avoid one, so the first success shortens it.
		p.review = now
		if p.pause == minPause {
			p.review = now.Add(calmTime)
		}
	case now.Before(p.review):
	case p.pause > minPause:
		p.pause /= 2
		p.review = now.Add(calmTime)
	default:
		p.pause = 0
	}

	p.due = now.Add(p.pause)
}
