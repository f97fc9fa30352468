package tenure

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director has one instance, and is its own ledger.
type director struct {
	*Recorder
	kill context.CancelFunc

	mu            sync.Mutex
	name          string
	present       Observation
	stored        []Record
	reads, writes int
}

func (d *director) Entries() ([]Record, error) { return d.stored, nil }

func (d *director) Set(records ...Record) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stored = records
	d.writes++
	return nil
}

func (d *director) observe() map[string]Observation {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reads++
	return map[string]Observation{d.name: d.present}
}

// restart replaces the recorder without letting it save.
func (d *director) restart(t *testing.T, meanwhile func()) {
	d.kill()
	synctest.Wait()
	meanwhile()

	ctx, kill := context.WithCancel(t.Context())
	r := New(Config{Observe: d.observe, Ledger: d})
	d.Recorder, d.kill = r, kill
	go func() { _ = r.Run(ctx) }()
	d.pass(time.Second)
}

func (*director) pass(duration time.Duration) {
	time.Sleep(duration)
	synctest.Wait()
}

func (d *director) change(edit func(*Observation)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	edit(&d.present)
	d.Trigger()
}

// enter changes the state, and stays in it for some time.
func (d *director) enter(state spec.InstanceState, stay time.Duration) {
	d.change(func(o *Observation) { o.Active, o.Since = state == spec.InstanceActive, time.Now() })
	d.Note(spec.Event{Type: spec.EventStateChanged, Kind: spec.KindVRRPInstance, Name: d.name, Time: time.Now(),
		State: &spec.StateChange{To: string(state), EffectivePriority: 90}})
	d.pass(stay)
}

func (d *director) last() spec.Term {
	terms := d.Terms(d.name)
	return terms[len(terms)-1]
}

func withDirector(t *testing.T, test func(*testing.T, *director)) {
	synctest.Test(t, func(t *testing.T) {
		d := &director{name: "web", present: Observation{Router: "eth0 51", Serves: true}, kill: func() {}}
		d.restart(t, func() {})
		test(t, d)
	})
}

func TestHoldingIsNotServing(t *testing.T) {
	for name, tt := range map[string]struct {
		serves, witnessed, want bool
		held                    time.Duration
	}{
		"witnessed":            {serves: true, witnessed: true, held: time.Second, want: true},
		"long without witness": {serves: true, held: time.Minute, want: true},
		"undone":               {serves: true, held: 5 * time.Second},
		"failing":              {held: time.Hour},
	} {
		withDirector(t, func(t *testing.T, d *director) {
			d.change(func(o *Observation) { o.Serves, o.Witnessed = tt.serves, tt.witnessed })
			d.enter(spec.InstanceActive, tt.held)
			d.enter(spec.InstanceBackup, time.Second)

			if got := d.last(); got.Served.Equal(got.Ended) != tt.want || got.Served.IsZero() == tt.want {
				t.Errorf("%s: the term is %+v", name, got)
			}
		})
	}
}

func TestLastServiceOutlivesLaterTermsARenameAndARestart(t *testing.T) {
	withDirector(t, func(t *testing.T, d *director) {
		d.enter(spec.InstanceActive, time.Hour)
		failed := time.Now()
		d.change(func(o *Observation) { o.Serves = false })
		d.pass(time.Hour)

		for range 2 * spec.RecentTerms {
			d.enter(spec.InstanceBackup, time.Minute)
			d.enter(spec.InstanceActive, time.Minute)
		}
		d.restart(t, func() { d.name = "shop" })

		if got := d.Terms("shop"); len(got) != spec.RecentTerms+1 || !got[0].Served.Equal(failed) {
			t.Errorf("the service failed at %s, and the terms are %+v", failed, got)
		}

		d.change(func(o *Observation) { d.name, o.Router = "other", "eth0 52" })
		d.pass(time.Minute)
		if len(d.stored) > 0 {
			t.Errorf("the instance is deleted, and the ledger has %+v", d.stored)
		}
	})
}

func TestServingCostsNothing(t *testing.T) {
	withDirector(t, func(t *testing.T, d *director) {
		d.enter(spec.InstanceActive, time.Minute)
		reads, writes := d.reads, d.writes

		d.pass(time.Hour)
		d.Trigger()
		d.pass(time.Hour)

		if d.reads != reads+1 || d.writes != writes {
			t.Errorf("one wake-up caused %d observations and %d writes", d.reads-reads, d.writes-writes)
		}
	})
}

func TestHandoverContinuesATermAndACrashInterruptsIt(t *testing.T) {
	withDirector(t, func(t *testing.T, d *director) {
		d.enter(spec.InstanceActive, time.Minute)
		want := d.last()

		d.restart(t, func() {})
		if got := d.last(); got != want {
			t.Errorf("after a handover: %+v, want %+v", got, want)
		}

		d.restart(t, func() { d.present.Active, d.present.Since = false, time.Now() })
		want.Interrupted = true
		if got := d.last(); got != want {
			t.Errorf("after a crash: %+v, want %+v", got, want)
		}
	})
}

func TestTermsHaveReasons(t *testing.T) {
	failing := []spec.TrackerStatus{{Kind: spec.TrackerScript, Name: "nginx", Result: spec.TrackerFailing}}

	for want, cause := range map[string]func(*director){
		"preempted at priority 90": func(*director) {},
		"the agent stopped":        func(d *director) { d.Stopping() },
		"manual failover":          func(d *director) { d.Note(spec.KindVRRPInstance.Named("web").Event(spec.EventFailoverBegun)) },
		"preempted at priority 90, while check script nginx was failing": func(d *director) {
			d.change(func(o *Observation) { o.Trackers = failing })
		},
	} {
		withDirector(t, func(t *testing.T, d *director) {
			d.enter(spec.InstanceActive, time.Minute)
			cause(d)
			d.enter(spec.InstanceBackup, time.Minute)

			if got := d.last().Reason; got != want {
				t.Errorf("the reason is %q, want %q", got, want)
			}
		})
	}
}
