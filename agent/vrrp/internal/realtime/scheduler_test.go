package realtime

import (
	"errors"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

func newWaiter(t *testing.T, s Scheduler) Waiter {
	t.Helper()
	w, err := s.NewWaiter()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	})
	return w
}

func TestWaiter_Contract(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]Scheduler{"kernel": Kernel{}, "timers": &Timers{Clock: NewGoClock()}} {
		t.Run(name, func(t *testing.T) {
			w, r := newWaiter(t, s), &rawsys.Repeater{}
			w.Wake()
			w.Wake()
			if woken, err := w.Poll(nil, Forever); !woken || err != nil {
				t.Errorf("Poll after Wake = %t, %v", woken, err)
			}
			w.Wake()
			if err := w.Sleep(r, rawsys.Never); err != nil {
				t.Error(err)
			}
			if woken, err := w.Poll(nil, time.Millisecond); woken || err != nil {
				t.Errorf("Poll after all wakeups were consumed = %t, %v", woken, err)
			}
			const signals = 10 // each may end a sleep early
			for sleeps, until := 0, s.Now()+20*time.Millisecond; s.Now() < until; sleeps++ {
				if err := w.Sleep(r, until); err != nil || sleeps > signals {
					t.Fatalf("sleep %d ended early: %v", sleeps, err)
				}
			}
		})
	}
}

type idleSource struct{}

func (idleSource) FD() int { return -1 }

func TestKernel_WaitsWithoutAllocating(t *testing.T) {
	w, r, sources := newWaiter(t, Kernel{}), &rawsys.Repeater{}, []Source{idleSource{}}
	allocations := testing.AllocsPerRun(100, func() {
		w.Wake()
		_, err := w.Poll(sources, time.Second)
		w.Wake()
		if err := errors.Join(err, w.Sleep(r, rawsys.Never)); err != nil {
			t.Error(err)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations per wait", allocations)
	}
}
