package peers

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// slowDirector returns the state that it had when a request arrived, after a delay.
type slowDirector struct {
	*fakeDirector
	delay     time.Duration
	snapshots int
	instances map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]
}

func (d *slowDirector) setDelay(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay = delay
}

func (d *slowDirector) PollSnapshot(ctx context.Context, _ string, _ bool) (*spec.Snapshot, string, error) {
	_, err := d.Status(ctx)
	d.mu.Lock()
	delay := d.delay
	d.snapshots++
	d.mu.Unlock()
	time.Sleep(delay)
	if err != nil {
		return nil, "", err
	}
	return &spec.Snapshot{Name: d.name, VRRPInstances: d.instances}, "", nil
}

func newPair(t *testing.T) (*Reader, *slowDirector) {
	partner := &slowDirector{fakeDirector: newFake("d2")}
	c := NewReader(Config{
		Name: "d1", Self: &slowDirector{fakeDirector: newFake("d1")},
		Partners: func() spec.Partners { return spec.Partners{"d2": "https://d2"} },
		Open:     func(string, string) (Director, error) { return partner, nil },
	})
	t.Cleanup(func() {
		c.Close()
		time.Sleep(time.Minute) // for requests in progress
	})
	return c, partner
}

func wantProblems(t *testing.T, want int, verdict func(context.Context) (*spec.Serving, error)) {
	t.Helper()
	if report, err := verdict(t.Context()); err != nil || len(report.Problems) != want {
		t.Errorf("got %+v, %v; want %d problems", report, err, want)
	}
}

func TestServingReflectsWhatHappenedBeforeTheCall(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]time.Duration{"after a probe": 0, "during a probe's survey": 3 * time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, partner := newPair(t)
				wantProblems(t, 0, c.Serving)
				time.Sleep(maxReuse)
				partner.setDelay(delay)
				wantProblems(t, 0, c.Probe)

				partner.setDelay(0)
				partner.happen("death")
				wantProblems(t, 1, c.Serving)
				wantProblems(t, 1, c.Probe)

				// The older survey has ended last, and must not stand in for a slow one.
				time.Sleep(maxReuse)
				partner.setDelay(time.Second)
				wantProblems(t, 1, c.Probe)
			})
		})
	}
}

func TestProbesShareASurvey(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, partner := newPair(t)
		for range 100 {
			wantProblems(t, 0, c.Probe)
		}
		if partner.snapshots != 1 {
			t.Errorf("100 probes read the partner %d times", partner.snapshots)
		}
	})
}

// Pages cache a picture until its channel is closed.
func TestPictureExpiresWhenFollowingStops(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _ := newPair(t)
		c.Follow()
		time.Sleep(pollInterval / 2)
		_, changed := c.Picture()
		c.Close()
		select {
		case <-changed:
		default:
			t.Error("the last picture still counts as current")
		}
	})
}

func TestLingeringCountsFromTheLastVisit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _ := newPair(t)
		for visit := range 3 {
			c.Follow()()
			time.Sleep(lingering - time.Second)
			if picture, _ := c.Picture(); len(picture.Directors) != 2 {
				t.Errorf("following ended early after visit %d", visit+1)
			}
		}
	})
}

func TestOnlyRepeatedSlowResponsesReduceThePollRate(t *testing.T) {
	t.Parallel()
	const slow = 3 * time.Second
	synctest.Test(t, func(t *testing.T) {
		c, partner := newPair(t)
		partner.setDelay(slow)
		c.Follow()
		synctest.Wait()
		partner.setDelay(0)
		partner.happen("death")
		time.Sleep(slow + time.Millisecond)
		if picture, _ := c.Picture(); picture.Directors[1].Status != nil {
			t.Error("one slow response hides the failure of the partner")
		}
	})
	synctest.Test(t, func(t *testing.T) {
		c, partner := newPair(t)
		partner.setDelay(slow)
		c.Follow()
		time.Sleep(shareOfTime * slow)
		synctest.Wait()
		if partner.snapshots > 2 {
			t.Errorf("a partner that is always slow was read %d times", partner.snapshots)
		}
	})
}

func TestSlowDirectorIsAwaitedOnlyIfItIsNeeded(t *testing.T) {
	t.Parallel()
	delays := map[string]time.Duration{"d2": 0, "d3": time.Second}

	for needed, want := range delays {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute) // for the request in progress
			c := NewReader(Config{
				Partners: func() spec.Partners { return spec.Partners{"d2": "https://d2", "d3": "https://d3"} },
				Open: func(name, _ string) (Director, error) {
					return &slowDirector{fakeDirector: newFake(name), delay: delays[name]}, nil
				},
			})

			began := time.Now()
			others := c.OthersUntil(t.Context(), Current, func(read serving.Cluster) bool { return read[needed] != nil })
			if took := time.Since(began); took != want || others[needed] == nil || len(others) != 2 {
				t.Errorf("waiting for %s returned %v after %s, want it after %s", needed, others, took, want)
			}
		})
	}
}

func TestNoOldVerdictStandsInOnADirectorInFault(t *testing.T) {
	t.Parallel()

	for state, standsIn := range map[spec.InstanceState]bool{spec.InstanceBackup: true, spec.InstanceFault: false} {
		synctest.Test(t, func(t *testing.T) {
			c, partner := newPair(t)
			holder := spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{Spec: st.Instance("web", 100).Value.(spec.VRRPInstance)}
			own := holder
			holder.Status.State, own.Status.State = spec.InstanceActive, state
			partner.instances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": holder}
			c.config.Self.(*slowDirector).instances = map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{"web": own}

			before, _ := c.Probe(t.Context())
			time.Sleep(10 * time.Second)
			partner.setDelay(20 * time.Second)

			if after, _ := c.Probe(t.Context()); (after == before) != standsIn {
				t.Errorf("in state %s, the old verdict stands in: %t", state, !standsIn)
			}
		})
	}
}
