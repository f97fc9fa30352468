package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster/clustertest"
)

func startDirectors(t *testing.T, names ...string) (directors []*cluster.Director) {
	t.Helper()
	for _, name := range names {
		directors = append(directors, cluster.NewDirector(clustertest.Start(t, name, nil).Client))
	}
	return directors
}

func TestRolloutStopsAtTheFirstFailure(t *testing.T) {
	t.Parallel()
	d := startDirectors(t, "backup", "former", "active")
	all := []string{"hold backup", "delete former", "before active", "put active", "after active", "put backup"}
	for failing, held := range map[string]bool{
		"hold backup": false, "delete former": true, "before active": true, "put active": true, "after active": true,
		"put backup": false, "nothing": false,
	} {
		var calls []string
		call := func(verb string) func(context.Context, *cluster.Director) error {
			return func(_ context.Context, d *cluster.Director) error {
				calls = append(calls, verb+" "+d.Name)
				if verb+" "+d.Name == failing {
					return errors.New("rejected")
				}
				return nil
			}
		}
		result := Run(t.Context(), Plan{Steps: []Step{
			{Directors: d[:1], Hold: time.Minute},
			{Directors: d[1:2], Deletes: true},
			{Directors: d[2:], Before: call("before"), After: call("after")},
			{Directors: d[:1]},
		}}, Writer[int]{
			Writable: alwaysWritable,
			Put: func(ctx context.Context, d *cluster.Director, step Step) (int, error) {
				if step.Hold > 0 {
					return 0, call("hold")(ctx, d)
				}
				return 0, call("put")(ctx, d)
			},
			Delete: func(ctx context.Context, d *cluster.Director) (spec.KeptReason, error) {
				return "", call("delete")(ctx, d)
			},
		})

		want, failures := all, 0
		if i := slices.Index(all, failing); i >= 0 {
			want, failures = all[:i+1], 1
		}
		if diff := cmp.Diff(want, calls); diff != "" {
			t.Errorf("%s fails: calls (-want +got):\n%s", failing, diff)
		}
		if n := len(result.Written.Errs()) + len(result.Removed.Errs()); n != failures {
			t.Errorf("%s fails: %d errors, want %d", failing, n, failures)
		}
		if warned := len(result.Warnings) > 0; warned != held {
			t.Errorf("%s fails: warning of a held backup is %t, want %t", failing, warned, held)
		}
	}
}

func TestOnlyAnUninterruptibleRolloutSurvivesCancellation(t *testing.T) {
	t.Parallel()
	d := startDirectors(t, "d1", "d2")
	for uninterruptible, want := range map[bool]int{false: 1, true: 2} {
		ctx, cancel := context.WithCancel(t.Context())
		result := Run(ctx, Plan{Uninterruptible: uninterruptible, Steps: []Step{{Directors: d[:1]}, {Directors: d[1:]}}},
			Writer[int]{Writable: alwaysWritable, Put: func(ctx context.Context, _ *cluster.Director, _ Step) (int, error) {
				defer cancel()
				return 0, ctx.Err()
			}})
		if got := len(result.Written.Values()); got != want {
			t.Errorf("uninterruptible = %t: %d directors have the change, want %d", uninterruptible, got, want)
		}
	}
}

func TestDirectorsWithTrafficAreChangedLast(t *testing.T) {
	t.Parallel()
	directors := startDirectors(t, "a", "b", "c", "x")
	names := map[*spec.Snapshot]string{}
	for _, d := range directors {
		s, err := d.Snapshot(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		names[s] = d.Name
	}
	for carrying, want := range map[string]string{"a": "bc a -x", "ac": "b ac -x", "abc": "a bc -x", "": "a b c -x"} {
		strategy := BackupsFirst[int](func(s *spec.Snapshot, _ string) bool { return strings.Contains(carrying, names[s]) })
		var steps []string
		for _, step := range strategy(t.Context(), Change[int]{Keep: directors[:3], Drop: directors[3:]}).Steps {
			text := ""
			if step.Deletes {
				text = "-"
			}
			for _, d := range step.Directors {
				text += d.Name
			}
			steps = append(steps, text)
		}
		if got := strings.Join(steps, " "); got != want {
			t.Errorf("traffic on %q: steps %q, want %q", carrying, got, want)
		}
	}
}

func TestRolloutRestoresTheDirectorsThatItHasChanged(t *testing.T) {
	t.Parallel()
	d := startDirectors(t, "backup", "active")
	rolledBack := &client.Error{Problem: spec.Problem{RolledBack: true}}
	plain := []Step{{Directors: d[:1]}, {Directors: d[1:]}}
	held := []Step{{Directors: d[:1], Hold: time.Minute}, {Directors: d[1:]}, {Directors: d[:1], Before: func(context.Context, *cluster.Director) error {
		return errors.New("no adverts")
	}}}
	for name, test := range map[string]struct {
		steps   []Step
		failure error
		// undoFails names a director, and hears means that the backup director receives adverts.
		undoFails string
		hears     bool
		// want has the undo calls, the directors that keep the change, and the warnings.
		want string
	}{
		"a rollback":              {steps: plain, failure: rolledBack, want: "[backup] [] []"},
		"another failure":         {steps: plain, failure: errors.New("disk full"), want: "[] [backup] []"},
		"an older backup":         {steps: plain, failure: rolledBack, undoFails: "backup", want: "[backup] [backup] [Change Remains on Some Directors]"},
		"no adverts":              {steps: held, want: "[active backup] [] []"},
		"the active one is gone":  {steps: held, failure: &client.UnreachableError{}, want: "[backup] [] []"},
		"its response was lost":   {steps: held, failure: &client.UnreachableError{}, hears: true, want: "[] [backup] []"},
		"the active one keeps it": {steps: held, undoFails: "active", want: "[active] [active] [Change Remains on Some Directors]"},
	} {
		var undone, warnings []string
		hears := func(context.Context, *cluster.Director) bool { return test.hears }
		result := Run(t.Context(), Plan{Steps: test.steps, Hears: hears}, Writer[int]{
			Writable: alwaysWritable,
			Put: func(_ context.Context, to *cluster.Director, _ Step) (int, error) {
				return 0, map[string]error{"active": test.failure}[to.Name]
			},
			Undo: func(_ context.Context, on *cluster.Director) error {
				undone = append(undone, on.Name)
				return map[string]error{test.undoFails: errors.New("not found")}[on.Name]
			},
		})
		for _, w := range result.Warnings {
			warnings = append(warnings, w.Summary())
		}
		if got := fmt.Sprint(undone, slices.Sorted(maps.Keys(result.Written.Values())), warnings); got != test.want || len(result.Written.Errs()) != 1 {
			t.Errorf("%s: %s with the errors %v, want %s", name, got, result.Written.Errs(), test.want)
		}
	}
}

func TestDirectorsThatMustAgreeGetAChangeTogetherOrNotAtAll(t *testing.T) {
	t.Parallel()
	d := startDirectors(t, "backup", "active", "former")
	full := errors.New("disk full")
	for name, test := range map[string]struct {
		failures map[string]error
		changed  []string
	}{
		"all accept it":              {nil, []string{"active", "backup"}},
		"the last one fails":         {map[string]error{"active": full}, nil},
		"the last one is gone":       {map[string]error{"active": &client.UnreachableError{}}, nil},
		"a former director keeps it": {map[string]error{"former": full}, []string{"active", "backup"}},
	} {
		plan := Change[int]{Drop: d[2:]}.InBatches(d[:1], d[1:2])
		plan.MustAgree = true
		result := Run(t.Context(), plan, Writer[int]{
			Writable: alwaysWritable,
			Put:      func(_ context.Context, to *cluster.Director, _ Step) (int, error) { return 0, test.failures[to.Name] },
			Delete: func(_ context.Context, on *cluster.Director) (spec.KeptReason, error) {
				return "", test.failures[on.Name]
			},
			Undo: func(_ context.Context, on *cluster.Director) error { return test.failures[on.Name] },
		})
		if got := slices.Sorted(maps.Keys(result.Written.Values())); !slices.Equal(got, test.changed) {
			t.Errorf("%s: %v have the change, want %v", name, got, test.changed)
		}
	}
}

func TestNoDirectorIsSeparatedFromOneThatCannotWrite(t *testing.T) {
	t.Parallel()
	d := startDirectors(t, "backup", "active")
	plain := []Step{{Directors: d[:1]}, {Directors: d[1:]}}
	for name, test := range map[string]struct {
		plan   Plan
		writes int
	}{
		"they may differ": {Plan{Steps: plain}, 2},
		"they must agree": {Plan{Steps: plain, MustAgree: true}, 0},
		"a hold":          {Plan{Steps: []Step{{Directors: d[:1], Hold: time.Minute}, {Directors: d[1:]}, {Directors: d[:1]}}}, 0},
	} {
		writes := 0
		result := Run(t.Context(), test.plan, Writer[int]{
			Put: func(context.Context, *cluster.Director, Step) (int, error) { writes++; return 0, nil },
			Writable: func(_ context.Context, d *cluster.Director) error {
				return map[string]error{"active": errors.New("stalled")}[d.Name]
			},
		})
		if failed := result.Written["active"].Err != nil; writes != test.writes || failed != (writes == 0) {
			t.Errorf("%s: %d writes with the errors %v, want %d", name, writes, result.Written.Errs(), test.writes)
		}
	}
}

func alwaysWritable(context.Context, *cluster.Director) error { return nil }
