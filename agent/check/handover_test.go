package check

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The next process continues with the same counters and times. After two of three failures, one more is enough.
func TestCheckerContinuesFromASnapshot(t *testing.T) {
	t.Parallel()
	want := scripted(cluster(one, two), "gateway")
	onBench(t, want, func(b bench) {
		b.pass(1500 * time.Millisecond)
		b.prober.set(ofOne, errRefused)
		b.pass(time.Second)
		b.prober.set("/gateway", errRefused)
		b.pass(600 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, errRefused.Error())
		b.wantServer(key(two), spec.Healthy, "")
		b.wantScript("gateway", spec.Healthy)

		data, err := spec.Encode(b.Snapshot())
		if err != nil {
			t.Fatal(err)
		}
		var handed Handover
		if err := spec.Decode(data, &handed); err != nil {
			t.Fatal(err)
		}
		next := bench{t: b.t, prober: newFakeProber()}
		next.prober.begin = b.prober.begin
		next.prober.set(ofOne, errRefused)
		next.prober.set("/gateway", errRefused)
		next.Checker = newEvenChecker(next.prober)
		next.TakeOver(handed)
		next.Set(want)
		next.wantServer(key(one), spec.Healthy, errRefused.Error())
		next.wantScript("gateway", spec.Healthy)
		before, _ := b.Facts(key(one))
		after, _ := next.Facts(key(one))
		if diff := cmp.Diff(before.Reason, after.Reason); diff != "" || !before.At.Equal(after.At) {
			t.Errorf("facts: %+v became %+v", before, after)
		}
		was := b.prober.times(ofOne)
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error, 1)
		go func() { ended <- next.Run(ctx) }()
		synctest.Wait()
		next.pass(time.Second)
		next.wantServer(key(one), spec.Unhealthy, errRefused.Error())
		next.wantServer(key(two), spec.Healthy, "")
		next.wantScript("gateway", spec.Unhealthy)
		next.wantTimes(ofOne, was[len(was)-1]+time.Second)
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestStoppedServiceStaysStoppedAfterAHandover(t *testing.T) {
	t.Parallel()
	for err, stopped := range map[error]bool{syscall.ECONNREFUSED: true, errDatabaseHangs: false} {
		var before, after target
		before.record(newResult(time.Now(), 0, err))
		after.restore(before.snapshot())

		if got := after.scriptState().Stopped; got != stopped {
			t.Errorf("%v: stopped is %t", err, got)
		}
	}
}
