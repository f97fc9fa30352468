package reverted

import (
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var start = time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)

func repaired(d spec.Drift, how spec.RepairKind, after time.Duration) spec.Event {
	e := d.RepairEvent(how)
	e.Time = start.Add(after)
	return e
}

func weight(service, actual string, after time.Duration) spec.Event {
	d := spec.Drift{Kind: spec.KindRealServer, Name: service, Server: "192.0.2.21:80", Field: "weight", Actual: actual, Want: "1"}
	return repaired(d, spec.RepairReverted, after)
}

func vip(instance string, after time.Duration) spec.Event {
	d := spec.Drift{Kind: spec.KindVRRPInstance, Name: instance, Field: "virtual_addresses", Actual: "none", Want: "192.0.2.100/24"}
	return repaired(d, spec.RepairRestored, after)
}

func TestRecent(t *testing.T) {
	t.Parallel()
	const (
		once      = "real server web/192.0.2.21:80: weight was 0, want 1 (once, at 2026-01-02 03:00:00 UTC)"
		recurring = "VRRP instance web: virtual_addresses was none, want 192.0.2.100/24 " +
			"(3 times since 2026-01-02 03:00:00 UTC, last at 2026-01-02 03:02:00 UTC)"
	)
	byApply := weight("web", "0", 0)
	byApply.Drift.Repair = ""

	for name, test := range map[string]struct {
		events []spec.Event
		after  time.Duration
		want   []string
	}{
		"a nightly job that starts late sees a repair": {[]spec.Event{weight("web", "0", 0)}, 25 * time.Hour, []string{once}},
		"a repair is forgotten":                        {[]spec.Event{weight("web", "0", 0)}, retention, nil},
		"a repair that the policy left to an apply":    {[]spec.Event{byApply}, 0, nil},
		"two restarts of the network":                  {[]spec.Event{vip("web", 0), vip("web", time.Hour)}, time.Hour, nil},
		"a daily restart of the network": {
			[]spec.Event{vip("web", 0), vip("web", 24*time.Hour), vip("web", 48*time.Hour), vip("web", 72*time.Hour)}, 72 * time.Hour, nil,
		},
		"two commands that each remove a VIP twice": {
			[]spec.Event{vip("web", 0), vip("web", time.Second), vip("web", time.Hour), vip("web", time.Hour+time.Second)}, 2 * time.Hour, nil,
		},
		"a command whose removals outlast a burst counts twice": {
			[]spec.Event{vip("web", 0), vip("web", burst), vip("web", 2*time.Minute)}, time.Hour, []string{recurring},
		},
		"what recurs comes first": {
			[]spec.Event{vip("web", 0), vip("web", time.Minute), vip("web", 2*time.Minute), weight("web", "0", 0)}, time.Hour, []string{recurring, once},
		},
		"the last value is shown": {[]spec.Event{weight("web", "0", 0), weight("web", "9", time.Hour)}, time.Hour, []string{
			"real server web/192.0.2.21:80: weight was 9, want 1 (2 times since 2026-01-02 03:00:00 UTC, last at 2026-01-02 04:00:00 UTC)",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var r Record
			r.Note(test.events...)

			var got []string
			for _, d := range r.Recent(start.Add(test.after)).Latest {
				got = append(got, d.String())
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestEndlessBurstRecurs(t *testing.T) {
	t.Parallel()
	var r Record
	for after := time.Duration(0); after <= 2*burst; after += burst / 4 {
		r.Note(vip("web", after))
	}

	if got := r.Recent(start.Add(time.Minute)); got.LastRecurrence().IsZero() {
		t.Errorf("got %+v", got)
	}
}

func TestRecordIsBounded(t *testing.T) {
	t.Parallel()
	var r Record
	for i := range 2 * capacity {
		r.Note(weight(strconv.Itoa(i), "0", 0))
	}

	got := r.Recent(start)
	if newest := strconv.Itoa(2*capacity - 1); got.Total != capacity || len(got.Latest) != maxListed || got.Latest[0].Name != newest {
		t.Errorf("%d in total, and %v", got.Total, got.Latest)
	}
}

func TestRestoredVIPsDisplaceNoRevertedChange(t *testing.T) {
	t.Parallel()
	var r Record
	r.Note(weight("web", "0", 0))
	for i := range 2 * capacity {
		r.Note(vip(strconv.Itoa(i), time.Second))
	}

	if got := r.Recent(start.Add(time.Second)); got.Total != 1 || got.Latest[0].Field != "weight" {
		t.Errorf("got %+v", got)
	}
}
