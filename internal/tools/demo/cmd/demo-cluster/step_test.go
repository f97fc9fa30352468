package main

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestStepThatHangsFailsByNameAndEndsTheEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{address: pairAddress}
		err := g.run(t.Context(),
			step{"upgrade p1", func(ctx context.Context, _ *group) error {
				<-ctx.Done()
				return context.Cause(ctx)
			}},
			step{"next", func(context.Context, *group) error {
				t.Error("the next step ran")
				return nil
			}})
		if want := `step "upgrade p1" for 192.0.2.100: timed out after 1m40s`; err == nil || err.Error() != want {
			t.Errorf("error is %v, want %s", err, want)
		}
	})
}
