package trial

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// The transaction also detects a stale trial, so a missing lock shows in when writes finish, not in what they store.
func TestWritesOfOneServiceQueueForTheirTrials(t *testing.T) {
	const trial = time.Second
	recheck := st.Server(1, newCheck)
	for name, c := range map[string]struct {
		first, second spec.Change
		want          string
		// after is when the second write finishes, and overlap whether its trial starts during the first one.
		after   time.Duration
		overlap bool
	}{
		"two checks":                {recheck, st.Server(2, newCheck), "runs 1 2 90", 2 * trial, false},
		"two typos":                 {st.Server(1, typo), st.Server(2, typo), "rejected", 2 * trial, false},
		"two removals":              {st.Weight(1, 0), st.Weight(2, 0), "rejected", 2 * trial, false},
		"VIP removal":               {st.Web(newVIP), st.Instance("vi", 102), "runs 1 2 90", trial, false},
		"removal has its own queue": {st.Web(typo), st.Weight(2, 0), "runs 1 90", trial, true},
		"delete takes no lock":      {recheck, st.Delete(2), "runs 1 90", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, began := newDirector(st.Server(90), st.Instance("new", 101)), time.Now()
				immediate := make(chan struct{}, 2)
				d.onTrial = func() {
					if time.Since(began) < trial {
						immediate <- struct{}{}
					}
					time.Sleep(trial)
				}
				var first sync.WaitGroup
				defer first.Wait()
				first.Go(func() { _ = d.write(t.Context(), c.first) })
				synctest.Wait()
				d.expect(t, d.write(t.Context(), c.second), c.want)
				if after, overlap := time.Since(began), len(immediate) > 1; after != c.after || overlap != c.overlap {
					t.Errorf("finished after %s, want %s; trials overlap: %t", after, c.after, overlap)
				}
			})
		})
	}
}

func TestLockTakesAllServicesOrNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks namedLocks
		lock := func(want error, names ...string) func() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			unlock, err := locks.lock(ctx, names...)
			if !errors.Is(err, want) {
				t.Fatalf("lock %v: %v, want %v", names, err, want)
			}
			return unlock
		}
		unlock := lock(nil, "a", "b")
		lock(context.DeadlineExceeded, "c", "b")
		lock(nil, "c")
		lock(context.DeadlineExceeded, "a")
		unlock()
		lock(nil, "b", "a")
	})
}

func TestTrialIsCheckedAgainWhenItIsStored(t *testing.T) {
	const superseded = "error: a later request"
	meanwhile := func(c spec.Change) step { return duringNextTrial(with(c)) }
	scenarios{
		"other server is deleted":    {meanwhile(st.Delete(2)), write(st.Server(1, typo), "rejected")},
		"other server is drained":    {meanwhile(st.Drain(2)), write(st.Server(1, typo), "rejected")},
		"other server gets weight 0": {meanwhile(st.Weight(2, 0)), write(st.Server(1, typo), "rejected")},
		"sorry server is added": {
			with(st.Web(quorum2)),
			meanwhile(st.Web(quorum2, sorry)),
			write(st.Weight(1, 0), "rejected"),
		},
		"stage begins": {
			duringNextTrial(staged()),
			write(st.Web(newCheck), "runs 1 2"),
			probed(2),
		},
		"new VIP is removed": {
			with(st.Instance("new", 101)),
			meanwhile(st.Instance("new", 102)),
			write(st.Web(newVIP), "rejected"),
		},
		"added server repeats nothing": {
			with(st.Drain(2)),
			meanwhile(st.Server(3)),
			write(st.Web(newCheck), "runs 1 2 3"),
			probed(1),
		},
		"same server is deleted":    {meanwhile(st.Delete(1)), write(st.Server(1, newCheck), superseded)},
		"same server gets weight 0": {meanwhile(st.Weight(1, 0)), write(st.Server(1, newCheck), superseded)},
		"service is deleted": {
			duringNextTrial(with(st.Delete(1), st.Delete(2), spec.Change{Kind: spec.KindVirtualServer, Key: "web"})),
			write(st.Web(newCheck), superseded),
		},
		"create follows the destroy": {
			meanwhile(st.Delete(1)),
			write(st.Server(1, newCheck), "runs 1 2", func(w *Write) { w.By.Creates = "hash" }),
		},
	}.run(t)
}

func TestCanceledTrialAdmitsNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []spec.Change{st.Web(typo), st.Web(tunnel), script("false"), st.Instance("vi", 100, tracksInverse)} {
		d := newDirector(script("true"), st.Instance("vi", 100, tracksScript))
		d.expect(t, d.write(ctx, c), "error: canceled")
	}
}

func TestFurtherTrialSeesTheAmendedStateAndReleasesTheAdmission(t *testing.T) {
	for failure, want := range map[error]string{nil: "2 3, trial done, admission done", io.EOF: "2 3, admission done"} {
		var calls []string
		first := Admission{
			Amend: func(_, _ spec.Desired) ([]spec.Change, error) { return given{st.Server(3)}, nil },
			Done:  func() { calls = append(calls, "admission done") },
		}
		w := Write{Preview: func(d spec.Desired) (spec.Desired, error) { return d.With(st.Delete(1)) }}
		both, err := first.And(st.State(), w, func(_, after spec.Desired) (func(), error) {
			calls = append(calls, st.Weighted(after))
			return func() { calls = append(calls, "trial done") }, failure
		})
		if err == nil {
			both.Done()
		}
		if got := strings.Join(calls, ", "); !errors.Is(err, failure) || got != want {
			t.Errorf("%q, %v; want %q, %v", got, err, want, failure)
		}
	}
}
