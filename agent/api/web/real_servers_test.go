package web

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const shownServer = "192.0.2.21:80"

// rowsOf returns the rows of the service and of shownServer, of which d1 and d2 report this. d1 has the VIP. A nil report
// omits the server.
func rowsOf(reports ...*spec.RealServerStatus) (service, server row) {
	c := two("d1", nil)
	vip := netip.MustParseAddr("192.0.2.100")
	for i, d := range c.Directors {
		v := d.Status.VirtualServers["web"]
		v.Identity = spec.Identity{Address: vip, Port: 80, Protocol: spec.TCP}
		delete(v.RealServers, shownServer)
		if reports[i] != nil {
			v.RealServers[shownServer] = *reports[i]
		}
		d.Status.VirtualServers["web"] = v
	}

	memo := newHistory()
	rows := draw(c, memo, time.Now()).rows
	return rows[memo.number("web")], rows[memo.number("web/"+shownServer)]
}

func TestHealthAndTrafficAreSeparateFacts(t *testing.T) {
	t.Parallel()
	is := func(state spec.RealServerState) *spec.RealServerStatus {
		return &spec.RealServerStatus{RealServerState: state, ConnectionsLeft: 3}
	}
	maintenance := &spec.DrainState{Kind: spec.DrainMaintenance}
	var (
		serving        = is(spec.RealServerState{Healthy: true, Weight: 1})
		weightless     = is(spec.RealServerState{Healthy: true})
		failing        = is(spec.RealServerState{Reason: "refused"})
		unchecked      = is(spec.RealServerState{Reason: spec.NotCheckedYet})
		leaving        = is(spec.RealServerState{Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainRemoval}})
		drained        = is(spec.RealServerState{Healthy: true, Drain: maintenance})
		drainedFailing = is(spec.RealServerState{Reason: "refused", Drain: maintenance})
		full           = is(spec.RealServerState{Healthy: true, Weight: 1})
	)
	full.InactiveConnections, full.Limit = 8, spec.ConnectionLimit{Upper: 8, Lower: 6, Reached: true}

	type shown struct{ Health, Traffic, Note, Undo, Service string }
	const undo = "lvs-agent drain --undo web " + shownServer
	for name, tt := range map[string]struct {
		d1, d2 *spec.RealServerStatus
		want   shown
	}{
		"in service": {serving, serving, shown{"ok healthy", "ok in service", "", "", "ok up, 2 of 2 healthy; new clients go to 2 of 2"}},
		"weight 0": {weightless, weightless, shown{"ok healthy", "idle no new clients: weight 0", "", "",
			"ok up, 2 of 2 healthy; new clients go to 1 of 2"}},
		"unhealthy": {failing, failing, shown{"bad unhealthy", "bad no new clients: failed check", "refused", "",
			"warn up, 1 of 2 healthy; new clients go to 1 of 2"}},
		"unhealthy on the backup": {serving, failing, shown{"bad unhealthy on d2", "ok in service", "refused", "",
			"warn up, 1 of 2 healthy; new clients go to 2 of 2"}},
		"unchecked": {unchecked, unchecked, shown{"idle not checked yet", "idle no new clients: awaits its first check", "", "",
			"ok up, 1 of 2 healthy; new clients go to 1 of 2"}},
		"leaving": {leaving, nil, shown{"ok healthy", "leave no new clients: leaving, 3 left", "", "",
			"ok up, 2 of 2 healthy; new clients go to 1 of 2"}},
		"drained": {drained, drained, shown{"ok healthy", "leave no new clients: in maintenance, 3 left", "", undo,
			"ok up, 2 of 2 healthy; new clients go to 1 of 2"}},
		"drained and unhealthy": {drainedFailing, drainedFailing, shown{"bad unhealthy", "leave no new clients: in maintenance, 3 left", "refused", undo,
			"ok up, 1 of 2 healthy; new clients go to 1 of 2"}},
		"drained on the backup": {serving, drained, shown{"ok healthy", "warn in service; drained only on d2", "", undo,
			"warn up, 2 of 2 healthy; new clients go to 2 of 2"}},
		"on one director": {serving, nil, shown{"ok healthy", "warn in service; only on d1", "", "",
			"warn up, 2 of 2 healthy; new clients go to 2 of 2"}},
		"at its limit": {full, full, shown{"ok healthy", "warn no new clients: at upper_threshold 8: 0 open + 8 closed or inactive, resumes below 6", "", "",
			"warn up, 2 of 2 healthy; new clients go to 1 of 2"}},
	} {
		service, r := rowsOf(tt.d1, tt.d2)
		got := shown{
			Health: r.Sign + " " + r.State, Traffic: r.Traffic.Sign + " " + r.Traffic.Text, Note: r.Note, Undo: r.Traffic.Undo,
			Service: fmt.Sprintf("%s %s; %s", service.Sign, service.State, service.Traffic.Text),
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if shows, drains := r.Left != nil, tt.d1.Drain != nil; shows != drains {
			t.Errorf("%s: the progress is %v", name, r.Left)
		}
	}
}
