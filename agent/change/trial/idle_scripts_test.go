package trial

import (
	"slices"
	"testing"

	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// idleChecks records the scripts that a Verifier starts and releases.
type idleChecks struct {
	*director
	started, released []string
}

func (c *idleChecks) RunIdle(scripts []string) (idle []string, release func()) {
	c.started = append(c.started, scripts...)
	return scripts, func() { c.released = append(c.released, scripts...) }
}

func TestNewlyTrackedScriptRunsForTheDurationOfItsWrite(t *testing.T) {
	tracks := st.Instance("vi", 100, tracksScript)
	runs := func(write step, want ...string) step {
		return func(t *testing.T, d *director) {
			checks := &idleChecks{director: d}
			d.Checks = checks
			write(t, d)
			if !slices.Equal(checks.started, want) || !slices.Equal(checks.released, want) {
				t.Errorf("started %q and released %q, want %q", checks.started, checks.released, want)
			}
		}
	}

	const ok = "runs 1 2"
	passes := with(script("true"))
	scenarios{
		"verified":           {passes, runs(write(tracks, ok), "s")},
		"unverified":         {passes, runs(write(tracks, ok, unverified), "s")},
		"dry run":            {passes, runs(write(tracks, ok, dryRun), "s")},
		"unverified dry run": {passes, runs(write(tracks, ok, dryRun, unverified))},
		"already tracked":    {passes, with(tracks), runs(write(tracks, ok))},
		"rejected":           {with(script("false")), runs(write(tracks, "tracker: which fails"), "s")},
	}.run(t)
}
