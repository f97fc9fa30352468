package balance

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// happened returns what was published after a revision, a line each, and the last revision.
func (d *director) happened(after uint64) (string, uint64) {
	d.t.Helper()
	synctest.Wait()
	var lines []string
	for {
		events, _, ok := d.events.Read(after)
		if !ok {
			d.t.Fatal("events are gone")
		}
		if len(events) == 0 {
			return strings.Join(lines, "\n"), after
		}
		for _, e := range events {
			after = e.Revision
			text := strings.TrimSpace(fmt.Sprintf("%s %s %s %s", e.Type, e.Kind, e.Name, e.Server))
			if e.State != nil {
				text += fmt.Sprintf(": %s -> %s", e.State.From, e.State.To)
			}
			if e.Drain != nil {
				text += ": " + string(e.Drain.Kind)
				if e.Reason != "" {
					text += ", " + e.Reason
				}
			}
			if e.Drift != nil {
				text += fmt.Sprintf(": %s=%s, want %s", e.Drift.Field, e.Drift.Actual, e.Drift.Want)
			}
			lines = append(lines, text)
		}
	}
}

func TestEvents_ReportStatesOfServersAndTheirService(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		var after uint64
		for _, step := range []struct {
			does string
			do   func()
			want string
		}{
			{"not checked yet", func() { d.Set(web(weights{a: 1, b: 1})) }, ""},
			{"first passes", func() { d.checks.set(a, spec.Healthy); d.checks.set(b, spec.Healthy) },
				"state_changed real server web 192.0.2.21:80:  -> healthy\nstate_changed real server web 192.0.2.22:80:  -> healthy\n" +
					"state_changed virtual server web: down -> up"},
			{"nothing", func() {}, ""},
			{"one fails", func() { d.checks.set(a, spec.Unhealthy) },
				"state_changed real server web 192.0.2.21:80: healthy -> unhealthy"},
			{"the other, too", func() { d.checks.set(b, spec.Unhealthy) },
				"state_changed real server web 192.0.2.22:80: healthy -> unhealthy\nstate_changed virtual server web: up -> down"},
			{"one never was well", func() {
				d.Set(web(weights{a: 1, b: 1, "192.0.2.23:80": 1}))
				d.checks.set("192.0.2.23:80", spec.Unhealthy)
			},
				"state_changed real server web 192.0.2.23:80:  -> unhealthy"},
			{"all go", func() { d.Set(spec.Desired{}) }, ""},
		} {
			var got string
			step.do()
			d.sync()
			if got, after = d.happened(after); got != step.want {
				t.Errorf("%s (-want +got):\n%s", step.does, cmp.Diff(step.want, got))
			}
		}
	})
}

func TestEvents_FirstResultDuringAPassIsNotReportedAsUnhealthy(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(spec.Desired{})
		d.sync()
		d.table.Refuse(func(ipvs.Op) error { d.checks.set(a, spec.Healthy); return nil })
		d.Set(web(weights{a: 1}))
		_, after := d.happened(0)
		d.Trigger("web")
		published, _ := d.happened(0)
		if want := "state_changed real server web 192.0.2.21:80:  -> healthy"; strings.Contains(published, "unhealthy") || !strings.Contains(published, want) {
			t.Errorf("events are, the later ones from revision %d:\n%s\nwant %q and no other state", after, published, want)
		}
	})
}

func TestEvents_ReportStartAndEndOfDrains(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		both := plain(weights{a: 1, b: 1})
		const begun, ended = "drain_begun real server web 192.0.2.22:80", "drain_ended real server web 192.0.2.22:80"
		var after uint64
		for _, step := range []struct {
			does string
			do   func()
			want string
		}{
			{"nothing rests", func() { d.Set(both) }, ""},
			{"maintenance", func() { d.Set(inMaintenance(both)) }, begun + ": maintenance"},
			{"nothing", func() {}, ""},
			{"undone", func() { d.Set(both) }, ended + ": maintenance, in service again"},
			{"removal", func() { d.connect(ipvs.Connections{Active: 1}); d.Set(removing(t, both, testDrainTimeout)) }, begun + ": removal"},
			{"put back", func() { d.Set(both) }, "state_changed real server web 192.0.2.22:80:  -> healthy\n" + ended + ": removal, in service again"},
			{"removal of an idle one", func() { d.connect(ipvs.Connections{}); d.Set(removing(t, both, testDrainTimeout)) },
				begun + ": removal\n" + ended + ": removal, removed"},
		} {
			var got string
			step.do()
			d.sync()
			if got, after = d.happened(after); got != step.want {
				t.Errorf("%s (-want +got):\n%s", step.does, cmp.Diff(step.want, got))
			}
		}
	})
}

func TestEvents_RestartReportsNoStateChange(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.Set(web(weights{a: 1}))
		d.sync()
		d.restart(drift.Repair)
		d.Set(web(weights{a: 1}))
		d.sync()
		if got, _ := d.happened(0); got != "" {
			t.Errorf("told of %s", got)
		}
	})
}

// Drift in a deleted or unconfigured object does not count as repaired.
func TestEvents_DriftOfDeletedObjectsIsNotReportedAsRepaired(t *testing.T) {
	onDirector(t, drift.Report, func(t *testing.T, d *director) {
		const at = "real server web 192.0.2.21:80: weight=9, want 1"
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		_, after := d.happened(0)
		for _, step := range []struct {
			does string
			do   func()
			want string
		}{
			{"somebody edits", func() { d.operator("192.0.2.100:80", a, 9) }, "drift_noticed " + at},
			{"somebody deletes the service", func() { d.table.Edit(func(t ipvs.Table) { clear(t) }) },
				"drift_noticed virtual server web: present=false, want true\nstate_changed virtual server web: up -> down"},
			{"it is asked for again", d.sync, "drift_repaired virtual server web: present=false, want true\nstate_changed virtual server web: down -> up"},
			{"somebody edits again", func() { d.operator("192.0.2.100:80", a, 9) }, "drift_noticed " + at},
			{"it is wanted no more", func() { d.Set(spec.Desired{}) }, ""},
		} {
			step.do()
			time.Sleep(drift.DefaultResyncInterval)
			var got string
			if got, after = d.happened(after); got != step.want {
				t.Errorf("%s (-want +got):\n%s", step.does, cmp.Diff(step.want, got))
			}
		}
	})
}

func TestEvents_ReportDriftWhenNoticedAndWhenRepaired(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				const at = "real server web 192.0.2.21:80: weight="
				d.Set(plain(weights{a: 1}))
				d.sync()
				_, after := d.happened(0)
				d.operator("192.0.2.100:80", a, 9)
				time.Sleep(drift.DefaultResyncInterval)
				noticed := "drift_noticed " + at + "9, want 1"
				if policy == drift.Repair {
					noticed += "\ndrift_repaired " + at + "9, want 1"
				}
				got, after := d.happened(after)
				if diff := cmp.Diff(noticed, got); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
				if policy == drift.Repair {
					return
				}
				d.operator("192.0.2.100:80", a, 8)
				time.Sleep(drift.DefaultResyncInterval)
				time.Sleep(drift.DefaultResyncInterval)
				d.sync()
				want := "drift_noticed " + at + "8, want 1\ndrift_repaired " + at + "8, want 1"
				if got, _ := d.happened(after); got != want {
					t.Errorf("(-want +got):\n%s", cmp.Diff(want, got))
				}
			})
		})
	}
}
