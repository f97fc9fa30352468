package check

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// counter turns results into health.
//
// The first successful round decides immediately, so that a director knows its servers soon after a start. Later it takes
// rise successes or fall failures in a row to change the health.
//
// A first failure only makes a server suspected until there are fall failures in a row: one lost packet must not remove a
// server that was in use before this director or agent started. With firstDecides a first failure is decisive too.
//
//	From             After                               To
//	any, unsettled   one pass                            Healthy
//	HealthUnknown    one failure or unverified round     SuspectedUnhealthy
//	any              fall failures in a row              Unhealthy
//	Unhealthy        rise passes in a row                Healthy
//
// A settled counter is Healthy or Unhealthy, and only redefined unsettles it. The health never becomes unknown again.
type counter struct {
	// rise and fall are numbers of results in a row. 0 means the same as 1.
	rise, fall int
	// firstDecides is set if the first result decides even if it is a failure.
	firstDecides bool

	health spec.Health
	// settled is set once results of the current check have decided or confirmed the health.
	settled bool
	// contradicting counts the results in a row that contradict the health.
	contradicting int
}

// redefined returns the counter for a changed check. The health stays until the new check has results.
func (c counter) redefined(rise, fall int, firstDecides bool) counter {
	return counter{rise: rise, fall: fall, firstDecides: firstDecides, health: c.health}
}

// after returns the counter after one more result, which is spec.Healthy or spec.Unhealthy.
func (c counter) after(result spec.Health) counter {
	if result == c.health {
		return c.decided(result)
	}

	c.contradicting++
	if c.contradicting >= c.needed(result) {
		return c.decided(result)
	}

	if c.health == spec.HealthUnknown {
		c.health = spec.SuspectedUnhealthy
	}
	return c
}

// needed returns how many such results in a row change the health.
func (c counter) needed(result spec.Health) int {
	decisiveAtFirst := result == spec.Healthy || c.firstDecides

	switch {
	case !c.settled && decisiveAtFirst:
		return 1
	case result == spec.Unhealthy:
		return c.fall
	}
	return c.rise
}

// unverified returns the counter after a round that counts as neither a pass nor a failure. A server with no result yet
// becomes suspected: it stays in or out of the table, and nothing waits for its first check any longer.
func (c counter) unverified() counter {
	if c.health == spec.HealthUnknown {
		c.health = spec.SuspectedUnhealthy
	}
	return c
}

// decided returns the counter settled on a health, regardless of rise and fall.
func (c counter) decided(health spec.Health) counter {
	c.health = health
	c.settled = true
	c.contradicting = 0
	return c
}

// healthAfter returns the health according to a single result.
func healthAfter(result error) spec.Health {
	if result != nil {
		return spec.Unhealthy
	}
	return spec.Healthy
}
