// Package lineage decides whether a primary database on this director is superseded, because a replica of it has been
// promoted on a partner. docs/decisions/lineage.md has the design.
package lineage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Ledger keeps records across restarts.
type Ledger[T Record | OverrideRecord] interface {
	Entries() ([]T, error)
	Set(...T) error
}

// Config is what a Tracker needs. All fields are required.
type Config struct {
	// Desired and Partners must not block.
	Desired  func() spec.Desired
	Partners func() spec.Partners
	// Status reads a partner, and Prompt calls its Review. The error errors.ErrUnsupported means that a retry is useless.
	Status func(ctx context.Context, partner string) (*spec.Status, error)
	Prompt func(ctx context.Context, partner string) error
	// Active reports whether a VRRP instance is active here.
	Active func(instance string) bool
	// CutOff reports whether an instance may have lost its network.
	CutOff func(instance string) bool
	// Changed is called when a database becomes superseded, or ceases to be. It may call the Tracker.
	Changed   func(script string)
	Ledger    Ledger[Record]
	Overrides Ledger[OverrideRecord]
	Log       *slog.Logger
}

// Tracker has the lineage of the databases whose primary role a VRRP instance tracks.
//
// It judges them after each run of their checks, and after each read of a partner. A partner prompts such a read whenever
// one of its promotions changes, so the reports stay valid without polling.
type Tracker struct {
	config Config
	// These wake Run to read the partners, to prompt them, and to store the records.
	review, announce, store chan struct{}

	// mu guards both maps and the databases. The VRRP engine waits for it, so nothing blocks while it is held.
	mu        sync.Mutex
	databases map[string]*Database // by check script
	reports   map[string]report    // by partner
}

// New returns a Tracker with the stored verdicts. It contacts no partner before Run.
func New(c Config) *Tracker {
	t := &Tracker{
		config:    c,
		review:    make(chan struct{}, 1),
		announce:  make(chan struct{}, 1),
		store:     make(chan struct{}, 1),
		databases: map[string]*Database{},
		reports:   map[string]report{},
	}

	records, err := c.Ledger.Entries()
	overrides, errOverrides := c.Overrides.Entries()
	if err := errors.Join(err, errOverrides); err != nil {
		c.Log.Error("cannot read the stored lineage of the databases", "error", err)
	}
	for _, r := range records {
		t.databases[r.Script] = &Database{Record: r}
	}
	for _, o := range overrides {
		if d := t.databases[o.Script]; d != nil {
			d.Override = o.Override
		}
	}
	return t
}

// Observe implements check.Config.Replication. A former primary that starts is thus fenced before its check passes.
func (t *Tracker) Observe(script string, state spec.Replication) {
	desired := t.config.Desired()
	instances := Instances(desired, script)
	active := slices.ContainsFunc(instances, t.config.Active)
	cutOff := active && slices.ContainsFunc(instances, t.config.CutOff)

	t.update(func() {
		d := t.databaseOf(desired, script)
		before, takeoverBefore := d.Record, d.takeover

		d.Interval = desired.CheckScripts[script].Interval
		d.observe(time.Now(), state)
		if active {
			d.noteActive(time.Now(), cutOff)
		}

		// A database that has clients may have the newest writes. With Patroni, the lock decides.
		if check := desired.CheckScripts[script].PostgreSQL; active || usesPatroni(check) {
			d.RestartedAt = time.Time{}
		}

		if d.Term.Promotion != before.Term.Promotion || d.takeover != takeoverBefore {
			goroutine.Wake(t.announce)
		}
		if d.Record != before {
			goroutine.Wake(t.store)
			t.Review()
		}
	})
}

func usesPatroni(check *spec.DatabaseCheck) bool { return check != nil && check.Patroni != nil }

// databaseOf returns the database of a script, which it creates or renames if necessary. The caller holds the lock.
func (t *Tracker) databaseOf(desired spec.Desired, script string) *Database {
	if d, known := t.databases[script]; known {
		return d
	}

	d := &Database{}
	if former, renamed := t.databases[desired.RenamedFrom(spec.KindCheckScript, script)]; renamed {
		*d = former.clone()
	}
	d.Script = script
	t.databases[script] = d
	goroutine.Wake(t.store)
	return d
}

// update makes a change under the lock, judges all databases, and reports the verdicts that differ.
func (t *Tracker) update(change func()) {
	partners := t.config.Partners()

	t.mu.Lock()
	before := t.verdicts()
	change()
	maps.DeleteFunc(t.reports, func(name string, _ report) bool { return partners[name] == "" })
	for _, d := range t.databases {
		d.judge(time.Now(), partners, t.reports)
	}
	after := t.verdicts()
	t.mu.Unlock()

	for script, reason := range after {
		if before[script] == "" {
			t.verdictChanged(script)
			t.config.Log.Warn("database is superseded", "check_script", script, "reason", reason)
		}
	}
	for script := range before {
		if after[script] == "" {
			t.verdictChanged(script)
			t.config.Log.Info("database is no longer superseded", "check_script", script)
		}
	}
}

func (t *Tracker) verdictChanged(script string) {
	t.config.Changed(script)
	goroutine.Wake(t.store)
	t.Review()
}

// verdicts returns why databases are superseded, by check script. The caller holds the lock.
func (t *Tracker) verdicts() map[string]string {
	all := map[string]string{}
	for script, d := range t.databases {
		if d.Term.SupersededBy != "" {
			state := spec.CheckScriptState{SupersededBy: d.Term.SupersededBy, RestartedWritable: d.Override.Restarted}
			all[script] = fmt.Sprintf("the database of check script %q is superseded: %s", script, state.FenceCause())
		}
	}
	return all
}

// Fence implements vrrp.Config.Fence.
func (t *Tracker) Fence(v spec.VRRPInstance) string {
	t.mu.Lock()
	verdicts := t.verdicts()
	t.mu.Unlock()

	for _, script := range slices.Sorted(maps.Keys(verdicts)) {
		if t.fences(v, script) {
			return verdicts[script]
		}
	}
	return ""
}

// MayFence implements vrrp.Config.MayFence. Without a partner or a database that reports its lineage, no verdict can come.
func (t *Tracker) MayFence(v spec.VRRPInstance) bool {
	for script := range v.TrackScripts {
		if t.knows(script) && t.fences(v, script) {
			return len(t.config.Partners()) > 0
		}
	}
	return false
}

func (t *Tracker) knows(script string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	d := t.databases[script]
	return d != nil && d.Last.Process != ""
}

// fences reports whether a verdict on a script's database applies to an instance.
func (t *Tracker) fences(v spec.VRRPInstance, script string) bool {
	d := t.config.Desired()
	return tracksPrimary(d, v, script) && d.GroupYieldsOn(v, spec.YieldOnSuperseded)
}

// Promoted returns the instances with "superseded" in yield_on whose database is a promoted replica, and is not superseded itself.
func (t *Tracker) Promoted() map[string]bool {
	desired := t.config.Desired()

	t.mu.Lock()
	defer t.mu.Unlock()

	promoted := map[string]bool{}
	for script, d := range t.databases {
		if !d.wasPromoted() || d.Term.SupersededBy != "" {
			continue
		}
		for _, name := range Instances(desired, script) {
			promoted[name] = desired.GroupYieldsOn(desired.VRRPInstances[name], spec.YieldOnSuperseded)
		}
	}
	return promoted
}

// Complete adds the lineage and the verdicts to the status of check scripts, and returns that.
func (t *Tracker) Complete(scripts map[string]spec.CheckScriptStatus) map[string]spec.CheckScriptStatus {
	desired := t.config.Desired()

	t.mu.Lock()
	defer t.mu.Unlock()
	for name, d := range t.databases {
		if status, exists := scripts[name]; exists && len(Instances(desired, name)) > 0 {
			status.Lineage, status.SupersededBy = d.lineage(time.Now()), d.Term.SupersededBy
			status.RestartedWritable = d.Override.Restarted
			scripts[name] = status
		}
	}
	return scripts
}

// Snapshot returns the state for an in-place upgrade, in the order of the check scripts.
func (t *Tracker) Snapshot() (all []Database) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, script := range slices.Sorted(maps.Keys(t.databases)) {
		all = append(all, t.databases[script].clone())
	}
	return all
}

// TakeOver continues from the state of another process. Call it before any check runs.
func (t *Tracker) TakeOver(all []Database) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, d := range all {
		t.databases[d.Script] = &d
		goroutine.Wake(t.store)
	}
}

// save stores the records, and forgets those of scripts that no longer select a primary.
func (t *Tracker) save() {
	desired := t.config.Desired()
	t.update(func() {
		maps.DeleteFunc(t.databases, func(name string, _ *Database) bool {
			script := desired.CheckScripts[name]
			return !script.SelectsPrimary() && len(Instances(desired, name)) == 0
		})
	})

	var records []Record
	var overrides []OverrideRecord
	for _, d := range t.Snapshot() {
		records = append(records, d.Record)
		if d.Override != (Override{}) {
			overrides = append(overrides, OverrideRecord{d.Script, d.Override})
		}
	}
	if err := errors.Join(t.config.Overrides.Set(overrides...), t.config.Ledger.Set(records...)); err != nil {
		t.config.Log.Warn("cannot store the lineage of the databases, so a restart may forget a promotion", "error", err)
	}
}
