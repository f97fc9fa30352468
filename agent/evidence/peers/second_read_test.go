package peers

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// timedHolder is active for some time after it began.
type timedHolder struct {
	*fakeDirector
	began       time.Time
	from, until time.Duration
}

func (d timedHolder) PollSnapshot(context.Context, string, bool) (*spec.Snapshot, string, error) {
	var active []string
	if age := time.Since(d.began); age >= d.from && age < d.until {
		active = []string{"vi"}
	}

	s := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100)), active...)
	s.Name = d.name
	return s, "", nil
}

func TestOnlyALastingSplitBrainOrElectionIsReported(t *testing.T) {
	t.Parallel()
	readers := map[string]func(*Reader, context.Context) (*spec.Serving, error){
		"Serving": (*Reader).Serving,
		"Probe":   (*Reader).Probe,
		"Ask":     func(c *Reader, ctx context.Context) (*spec.Serving, error) { return c.Ask(ctx).Serving, nil },

		"Ask for the API": func(c *Reader, ctx context.Context) (*spec.Serving, error) {
			return c.Ask(share.Arrive(ctx)).Serving, nil
		},
	}

	for _, test := range []struct {
		released, taken time.Duration
		want            spec.Reason
	}{
		{released: moveTime / 2, want: serving.OK},
		{taken: moveTime / 2, want: serving.OK},
		{released: time.Second, want: serving.TwoHolders},
		{taken: time.Second, want: serving.HolderUnknown},
	} {
		for name, read := range readers {
			synctest.Test(t, func(t *testing.T) {
				c, _ := newPair(t)
				successor := timedHolder{newFake("d2"), time.Now(), test.taken, time.Hour}
				c.config.Self = timedHolder{newFake("d1"), time.Now(), 0, test.released}
				c.config.Open = func(string, string) (Director, error) { return successor, nil }

				if report, err := read(c, t.Context()); err != nil || report.VRRPInstances["vi"].Served.Reason != test.want {
					t.Errorf("%s, %+v: %+v, %v", name, test, report, err)
				}
			})
		}
	}
}

func TestPictureShowsOnlyALastingSplitBrain(t *testing.T) {
	t.Parallel()
	const taken = 3*pollInterval - moveTime/2

	for overlap, want := range map[time.Duration]bool{moveTime: false, 3 * pollInterval: true} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := newPair(t)
			successor := timedHolder{newFake("d2"), time.Now(), taken, time.Hour}
			c.config.Self = timedHolder{newFake("d1"), time.Now(), 0, taken + overlap}
			c.config.Open = func(string, string) (Director, error) { return successor, nil }
			defer c.Close()
			c.Follow()

			shown := false
			for began := time.Now(); time.Since(began) < 3*taken; {
				picture, changed := c.Picture()
				if picture.Serving != nil && mayShowMove(picture.Serving) {
					shown = true
				}
				<-changed
			}
			if shown != want {
				t.Errorf("two holders for %s are shown: %t", overlap, shown)
			}
		})
	}
}

// afterSwitchFailure is a director that has lost its router, and responds after a delay.
type afterSwitchFailure struct {
	timedHolder
	failed time.Time
	delay  time.Duration
}

func (d afterSwitchFailure) PollSnapshot(ctx context.Context, known string, maxStale bool) (*spec.Snapshot, string, error) {
	s, etag, err := d.timedHolder.PollSnapshot(ctx, known, maxStale)
	if time.Now().After(d.failed) {
		time.Sleep(d.delay)
		instance := s.VRRPInstances["vi"]
		instance.Status.Network = spec.NetworkState{Reason: spec.ReasonRouterLost, NoRouter: true}
		s.VRRPInstances["vi"] = instance
	}
	return s, etag, err
}

func TestLatePartnerDoesNotHideTheHoldersOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _ := newPair(t)
		failed := time.Now().Add(time.Second)
		backup := afterSwitchFailure{timedHolder{fakeDirector: newFake("d2")}, failed, 2 * probeTimeout}
		c.config.Self = afterSwitchFailure{timedHolder{newFake("d1"), time.Now(), 0, time.Hour}, failed, 0}
		c.config.Open = func(string, string) (Director, error) { return backup, nil }

		for _, want := range []spec.Verdict{spec.VerdictYes, spec.VerdictUnknown} {
			if report, err := c.Probe(t.Context()); err != nil || report.VRRPInstances["vi"].Served.Verdict != want {
				t.Errorf("%+v, %v, want %s", report, err, want)
			}
			time.Sleep(maxReuse)
		}
	})
}

// lateHolder responds after a delay, or exits then.
type lateHolder struct {
	timedHolder
	delay time.Duration
	exits bool
}

func (d lateHolder) PollSnapshot(ctx context.Context, known string, maxStale bool) (*spec.Snapshot, string, error) {
	time.Sleep(d.delay)
	if d.exits {
		return nil, "", errors.New("the connection was closed")
	}
	return d.timedHolder.PollSnapshot(ctx, known, maxStale)
}

func TestProbeReportsOnlyAHolderThatStaysUnreachable(t *testing.T) {
	t.Parallel()
	const never = time.Hour

	for name, test := range map[string]struct {
		delay, taken time.Duration
		exits        bool
		want         spec.Reason
		// again is how long a later probe may take.
		again time.Duration
	}{
		"it is busy":              {delay: time.Second, taken: never, want: serving.OK, again: probeTimeout},
		"it hands over and exits": {delay: time.Second, taken: time.Second / 2, exits: true, want: serving.OK, again: probeTimeout},
		"it has no successor":     {taken: never, exits: true, want: serving.Unreachable, again: moveTime},
		"it hangs":                {delay: requestTimeout, taken: never, exits: true, want: serving.Unreachable, again: probeTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := newPair(t)
			holder := lateHolder{timedHolder{newFake("d2"), time.Now(), 0, test.taken}, test.delay, test.exits}
			c.config.Self = timedHolder{newFake("d1"), time.Now(), test.taken, 2 * never}
			c.config.Open = func(string, string) (Director, error) { return holder, nil }

			for _, limit := range []time.Duration{probeTimeout + alarmTimeout, test.again} {
				began := time.Now()
				report, err := c.Probe(t.Context())
				if took := time.Since(began); err != nil || report.VRRPInstances["vi"].Served.Reason != test.want || took > limit {
					t.Errorf("%s: after %s: %+v, %v", name, took, report, err)
				}
				time.Sleep(2 * maxReuse)
			}
		})
	}
}
