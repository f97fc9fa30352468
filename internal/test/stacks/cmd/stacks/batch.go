package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// stagger separates the faults of consecutive pairs of trials. Simultaneous failovers would wait for the host's CPUs.
const stagger = 5 * time.Second

// runBatch runs trials concurrently, and lets none warm up before all are deployed. A peer deploys sooner than the agent,
// so other sites would otherwise be starting during the faults of only one program, and slow down its service.
func runBatch(ctx context.Context, batch []*trial, programs stacks.Programs, logs string) {
	var deploying, running sync.WaitGroup
	deploying.Add(len(batch))

	for i, t := range batch {
		deployed := sync.OnceFunc(deploying.Done)
		t.awaitBatch = func() {
			deployed()
			deploying.Wait()
			_ = lab.Sleep(ctx, time.Duration(i/2)*stagger) // the trial notices a cancellation
		}

		running.Go(func() {
			defer deployed() // the deployment may fail
			t.failure = t.run(ctx, programs, logs)
			fmt.Fprintln(os.Stderr, t.row())
		})
	}
	running.Wait()
}
