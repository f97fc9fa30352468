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

// timedHolder is active for some time after it began.
type timedHolder struct {
	*fakeDirector
	began       time.Time
	from, until time.Duration
}

func (d timedHolder) Snapshot(context.Context) (*spec.Snapshot, error) {
	var active []string
	if age := time.Since(d.began); age >= d.from && age < d.until {
		active = []string{"vi"}
	}

	s := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100)), active...)
	s.Name = d.name
	return s, nil
}

func TestOnlyALastingSplitBrainOrElectionIsReported(t *testing.T) {
	t.Parallel()
	readers := map[string]func(*Reader, context.Context) (*spec.Serving, error){
		"Serving": (*Reader).Serving,
		"Probe":   (*Reader).Probe,
		"Ask":     func(c *Reader, ctx context.Context) (*spec.Serving, error) { return c.Ask(ctx).Serving, nil },
	}

	for _, test := range []struct {
		released, taken time.Duration
		want            serving.Reason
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

				if report, err := read(c, t.Context()); err != nil || report.VRRPInstances["vi"].Served.Reason != string(test.want) {
					t.Errorf("%s, %+v: %+v, %v", name, test, report, err)
				}
			})
		}
	}
}
