package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestManyClientsCauseFewReadsAndDoNotQueue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var shared SharedReads
		var reads atomic.Int64
		read := func(context.Context) (spec.Election, error) {
			reads.Add(1)
			return spec.Election{}, nil
		}

		began := time.Now()
		var clients sync.WaitGroup
		for range 100 {
			clients.Go(func() {
				for range 10 {
					called, before := time.Now(), reads.Load()
					_, err := shared.Get(t.Context(), read)
					if err != nil || reads.Load() == before || time.Since(called) > 2*sharedReadGap {
						t.Errorf("error %v after %s and %d reads", err, time.Since(called), reads.Load()-before)
					}
				}
			})
		}
		clients.Wait()

		if took := time.Since(began); reads.Load() > 1+int64(took/sharedReadGap) {
			t.Errorf("%d reads in %s", reads.Load(), took)
		}
	})
}
