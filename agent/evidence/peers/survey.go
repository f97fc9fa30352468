package peers

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// Probes reuse a survey for shareOfTime times its own work, within these limits. That bounds the load of any number of them.
	minReuse, maxReuse = 250 * time.Millisecond, 5 * time.Second
	// probeTimeout is how long a probe waits for the partners. Monitors give up after a second or more.
	probeTimeout = 500 * time.Millisecond
	// alarmTimeout is how much longer it waits if it could only report that the holder has not responded yet.
	alarmTimeout = 1500 * time.Millisecond
	// maxStandIn is the age up to which the previous survey replaces one that a slow partner delays.
	maxStandIn = time.Minute
)

// survey is one judgment of all directors' snapshots. Only conduct writes its fields, and readers wait for the
// channel that covers the field. If no partner is late, early closes with done, and interim stays nil.
type survey struct {
	// number orders surveys by their start.
	number uint64
	begun  time.Time
	// early is closed when interim and hasOwnFault are set, and done when the other fields are.
	early, done     chan struct{}
	interim, report *spec.Serving
	// hasOwnFault means that this director cannot take some VIPs. It takes the others from a dead partner, which interim then shows.
	hasOwnFault bool
	// complete means that every director responded.
	complete     bool
	ended, stale time.Time
}

// Serving returns the verdict on the cluster's services, once every director has responded or timed out. It always
// starts a survey, because a caller may be checking a change that it has just made.
func (c *Reader) Serving(ctx context.Context) (*spec.Serving, error) {
	c.mu.Lock()
	s := c.startSurvey(Current)
	c.mu.Unlock()

	select {
	case <-s.done:
		return s.report, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Probe is Serving for monitors, which a dead partner must not delay. A partner that is late counts as unreachable, unless the
// previous survey reached it: then that one is returned, provided that it hides no outage. Without such a survey, a holder that
// is merely busy gets some more time.
func (c *Reader) Probe(ctx context.Context) (*spec.Serving, error) {
	s, previous := c.currentSurvey()
	select {
	case <-s.early:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}

	hasPrevious := previous != nil && time.Since(previous.ended) < maxStandIn
	switch {
	case s.isDone():
		return s.report, nil
	case showsOutage(s.interim):
		return s.interim, nil
	case hasPrevious && previous.complete && !s.hasOwnFault:
		return previous.report, nil
	}

	isKnownAlarm := hasPrevious && needsSecondRead(previous.report)
	if isKnownAlarm || !needsSecondRead(s.interim) {
		return s.interim, nil
	}

	select {
	case <-s.done:
		return s.report, nil
	case <-time.After(time.Until(s.begun.Add(probeTimeout + alarmTimeout))):
		return s.interim, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// showsOutage reports whether the directors that have responded have evidence of trouble, which a move does not explain.
func showsOutage(report *spec.Serving) bool {
	affectsClients := func(w spec.Warning) bool {
		return w.Code == spec.WarningNotServed || w.Code == spec.WarningServingUnknown
	}
	return slices.ContainsFunc(report.Problems, affectsClients) && !mayShowMove(report)
}

func hasFault(s *spec.Snapshot) bool {
	if s == nil {
		return true
	}

	for _, instance := range s.VRRPInstances {
		if instance.Status.State == spec.InstanceFault {
			return true
		}
	}
	return false
}

func (s *survey) isDone() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

func (c *Reader) currentSurvey() (current, previous *survey) {
	c.mu.Lock()
	defer c.mu.Unlock()

	expired := c.survey != nil && c.survey.isDone() && time.Now().After(c.survey.stale)
	if c.survey == nil || expired {
		c.startSurvey(Recent)
	}
	return c.survey, c.finished
}

// startSurvey requires c.mu.
func (c *Reader) startSurvey(f Freshness) *survey {
	c.surveys++
	c.survey = &survey{number: c.surveys, begun: time.Now(), early: make(chan struct{}), done: make(chan struct{})}
	go c.conduct(c.survey, f)
	return c.survey
}

// conduct runs a survey and publishes its result.
func (c *Reader) conduct(s *survey, f Freshness) {
	members, late := c.everyone(), time.After(probeTimeout)
	all, work := c.gather(s, members, f, late)

	begun := time.Now()
	s.report = c.judge(all)
	work += time.Since(begun)

	if needsSecondRead(s.report) {
		s.report = c.judge(s.gatherAgain(members, all, late))
		work *= 2
	}
	s.ended = time.Now()

	s.complete = !slices.ContainsFunc(all, func(d spec.ClusterDirector) bool { return d.Snapshot == nil })
	s.stale = s.ended.Add(min(max(minReuse, shareOfTime*work), maxReuse))

	c.mu.Lock()
	defer c.mu.Unlock()

	// Surveys overlap, and a slow one must not replace a newer result.
	if c.finished == nil || c.finished.number < s.number {
		c.finished = s
	}

	close(s.done)
	if s.interim == nil {
		close(s.early)
	}
}

// gather reads all snapshots, and publishes an interim verdict if a partner is late. work is the time that this director's
// own snapshot took. Waiting for the partners costs it nothing.
func (c *Reader) gather(s *survey, members []*member, f Freshness, late <-chan time.Time) (all []spec.ClusterDirector, work time.Duration) {
	ctx := context.Background() // each read bounds its own time
	begun := time.Now()

	type response struct {
		index int
		spec.ClusterDirector
	}
	responses := make(chan response, len(members))
	all = make([]spec.ClusterDirector, len(members))
	for i := 1; i < len(members); i++ {
		all[i] = members[i].pending()
		go func() { responses <- response{i, members[i].readForReport(ctx, f)} }()
	}

	all[0] = members[0].readForReport(ctx, f)
	work = time.Since(begun)
	s.hasOwnFault = hasFault(all[0].Snapshot)

	for pending := len(members) - 1; pending > 0; {
		select {
		case r := <-responses:
			all[r.index] = r.ClusterDirector
			pending--
		case <-late:
			s.interim = c.judge(all)
			close(s.early)
		}
	}

	return all, work
}

// gatherAgain is readAgain for a survey. If that is late, the first verdict becomes the interim one.
func (s *survey) gatherAgain(members []*member, first []spec.ClusterDirector, late <-chan time.Time) []spec.ClusterDirector {
	ctx := context.Background() // each read bounds its own time
	second := make(chan []spec.ClusterDirector, 1)
	go func() {
		second <- readAgain(ctx, first, func(i int) spec.ClusterDirector { return members[i].readForReport(ctx, Current) })
	}()

	select {
	case all := <-second:
		return all
	case <-late:
		s.interim = s.report
		close(s.early)
		return <-second
	}
}
