package lineage

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// cluster has the directors d1, d2 and d3, whose checks run once a second. mu guards what their trackers can reach.
type cluster struct {
	t          *testing.T
	desired    spec.Desired
	d1, d2, d3 *director

	mu       sync.Mutex
	members  map[string]*director
	requests int
}

type director struct {
	cluster *cluster
	name    string
	tracker *Tracker
	stop    func()

	// database is the zero value while it is stopped. As a primary, it writes rate bytes a second.
	database         spec.Replication
	rate             uint64
	active, isolated bool
	cutOff           bool
	stored           []Record
	overrides        storedOverrides
	writes           int
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, members: map[string]*director{}}
		c.desired = st.With(spec.Desired{}, st.Instance("vi", 100, `"track_scripts":{"db":{}},"yield_on":["superseded"]`)).Clone()
		c.desired.CheckScripts["db"] = st.Decode[spec.CheckScript](`"redis":{"port":6379,"role":"primary"}`)
		c.d1, c.d2, c.d3 = c.add("d1"), c.add("d2"), c.add("d3")
		test(c)
	})
}

func (c *cluster) add(name string) *director {
	d := &director{cluster: c, name: name}
	c.edit(func() { c.members[name] = d })
	d.start(nil)
	c.t.Cleanup(func() { d.stop() })
	return d
}

func (c *cluster) edit(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func (c *cluster) pass(seconds int) {
	for range seconds {
		for _, d := range []*director{c.d1, c.d2, c.d3} {
			if d.database != (spec.Replication{}) {
				c.edit(func() { d.database.Position += d.rate })
				d.tracker.Observe("db", d.database)
			}
		}
		time.Sleep(time.Second)
		synctest.Wait()
	}
}

func (d *director) runs(database spec.Replication) { d.cluster.edit(func() { d.database = database }) }
func (d *director) isolate(isolated bool)          { d.cluster.edit(func() { d.isolated = isolated }) }

func (d *director) start(handover []Database) {
	tracker := New(Config{
		Desired:   func() spec.Desired { return d.cluster.desired },
		Partners:  d.partners,
		Status:    d.status,
		Prompt:    d.prompt,
		Active:    func(string) bool { return d.active },
		CutOff:    func(string) bool { return d.cutOff },
		Changed:   func(string) {},
		Ledger:    d,
		Overrides: &d.overrides,
		Log:       slog.New(slog.DiscardHandler),
	})
	tracker.TakeOver(handover)
	d.cluster.edit(func() { d.tracker = tracker })

	ctx, cancel := context.WithCancel(d.cluster.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = tracker.Run(ctx) })
	d.stop = func() {
		cancel()
		running.Wait()
	}
}

func (d *director) restart() {
	d.stop()
	d.start(nil)
}

func (d *director) upgrade() {
	d.stop()

	var handover []Database
	data, err := spec.Encode(d.tracker.Snapshot())
	if err == nil {
		err = spec.Decode(data, &handover)
	}
	if err != nil {
		d.cluster.t.Fatal(err)
	}
	d.start(handover)
}

func (d *director) Entries() ([]Record, error) { return d.stored, nil }

func (d *director) Set(records ...Record) error {
	d.cluster.edit(func() { d.stored, d.writes = records, d.writes+1 })
	return nil
}

type storedOverrides []OverrideRecord

func (s *storedOverrides) Entries() ([]OverrideRecord, error) { return *s, nil }

func (s *storedOverrides) Set(records ...OverrideRecord) error {
	*s = records
	return nil
}

func (d *director) partners() spec.Partners {
	all := spec.Partners{}
	d.cluster.edit(func() {
		for name := range d.cluster.members {
			all[name] = "https://" + name
		}
	})
	delete(all, d.name)
	return all
}

// reach returns a partner's tracker and database, or times out.
func (d *director) reach(ctx context.Context, name string) (tracker *Tracker, database spec.Replication, _ error) {
	d.cluster.edit(func() {
		d.cluster.requests++
		if partner := d.cluster.members[name]; partner != nil && !partner.isolated && !d.isolated {
			tracker, database = partner.tracker, partner.database
		}
	})
	if tracker == nil {
		<-ctx.Done()
	}
	return tracker, database, ctx.Err()
}

func (d *director) prompt(ctx context.Context, name string) error {
	tracker, _, err := d.reach(ctx, name)
	if err == nil {
		tracker.Review()
	}
	return err
}

func (d *director) status(ctx context.Context, name string) (*spec.Status, error) {
	tracker, database, err := d.reach(ctx, name)
	if err != nil {
		return nil, err
	}

	state := spec.CheckScriptState{Passing: database.Process != "" && !database.Replica, Standby: database.Replica}
	if database.Replica && database.Connected {
		state.Replica.State = spec.ReplicaRunning
	}
	return &spec.Status{
		VRRPInstances: map[string]spec.VRRPInstanceStatus{"vi": {}},
		CheckScripts:  tracker.Complete(map[string]spec.CheckScriptStatus{"db": {CheckScriptState: state, Check: spec.CheckFacts{Passed: state.Passing}}}),
	}, nil
}

// wantFenced takes the names of the fenced directors, without separators.
func (c *cluster) wantFenced(want string) {
	c.t.Helper()

	var got string
	for _, d := range []*director{c.d1, c.d2, c.d3} {
		if d.tracker.Fence(c.desired.VRRPInstances["vi"]) != "" {
			got += d.name
		}
	}
	if got != want {
		c.t.Errorf("fenced: %q, want %q", got, want)
	}
}
