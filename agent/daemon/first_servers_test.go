package daemon

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// unpreparedNetwork has one real server without the VIP, oldA, whose probe takes a second.
type unpreparedNetwork struct{ host.Network }

func (unpreparedNetwork) IsLocal(netip.Addr) bool { return false }

func (unpreparedNetwork) IgnoredVIPs(_ context.Context, d spec.Desired) spec.Warnings {
	if _, probed := d.RealServers["web"][oldA]; !probed {
		return nil
	}

	time.Sleep(time.Second)
	return spec.Warnings{{Message: "it lacks the VIP"}}
}

func newUnpreparedAgent(t *testing.T) *servingAgent {
	t.Helper()
	a := &servingAgent{t: t}
	a.Agent = withDataplane(t, store.InMemory(), func(h *host.Host) { h.Network, h.Forwards = unpreparedNetwork{h.Network}, true })
	begin(t, a.Agent)
	<-a.Started()
	return a
}

// warnsOf sends a write, and returns the codes of the warnings in the response.
func (a *servingAgent) warnsOf(w write) (codes []spec.WarningCode) {
	a.t.Helper()
	var body struct {
		Warnings spec.Warnings `json:"warning_details"`
	}
	response := a.request(http.MethodPut, w, unverified)
	if err := spec.DecodeAnswer(response.Body, &body); err != nil || response.Code >= 300 {
		a.t.Fatalf("%v: status %d, %v", w, response.Code, err)
	}

	for _, warning := range body.Warnings {
		codes = append(codes, warning.Code)
	}
	return codes
}

func TestFirstServersWarnIfForwardingCannotWork(t *testing.T) {
	t.Parallel()
	ignoresVIP, needsForwarding := []spec.WarningCode{spec.WarningServerIgnoresVIP}, []spec.WarningCode{spec.WarningNATNeedsForwarding}
	nat, otherFamily := putService(usingNAT), putSysctls(spec.IPVSSysctls{IPv6Forward: new(true)})

	for name, c := range map[string]struct {
		setup []write
		pause time.Duration
		last  write
		want  []spec.WarningCode
	}{
		"without the VIP":    {setup: []write{putService()}, last: putServer(oldA), want: ignoresVIP},
		"in a group":         {setup: []write{putService()}, last: putGroup(oldA, oldB), want: ignoresVIP},
		"with the VIP":       {setup: []write{putService()}, last: putServer(oldB)},
		"a later server":     {setup: []write{putService(), putServer(oldA)}, last: putServer(oldB)},
		"a later update":     {setup: []write{putService(), putServer(oldA)}, last: putServer(oldA, weight(2))},
		"a dry run":          {setup: []write{putService()}, last: putServer(oldA).dryRun()},
		"without forwarding": {setup: []write{nat}, last: putServer(oldA), want: needsForwarding},
		"the other family":   {setup: []write{otherFamily, nat}, last: putServer(oldA), want: needsForwarding},
		"with forwarding":    {setup: []write{forwardingOn, nat}, pause: 2 * time.Hour, last: putServer(oldA)},
		"planned forwarding": {setup: []write{forwardingOn.dryRun(), nat}, pause: time.Minute, last: putServer(oldA)},
		"an old plan":        {setup: []write{forwardingOn.dryRun(), nat}, pause: 2 * time.Hour, last: putServer(oldA), want: needsForwarding},
		"destroyed settings": {setup: []write{forwardingOn.dryRun(), forwardingOn, {path: "ipvs-settings"}, nat}, last: putServer(oldA), want: needsForwarding},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newUnpreparedAgent(t)
				a.accepts(c.setup...)
				time.Sleep(c.pause)

				if got := a.warnsOf(c.last); !slices.Equal(got, c.want) {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestSilentFirstServersDelayOnlyAFewWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newUnpreparedAgent(t)
		a.accepts(putService(withoutDraining))

		start := time.Now()
		for range 20 {
			a.warnsOf(putGroup(oldA))
			a.warnsOf(putGroup())
		}
		if took := time.Since(start); took > 6*time.Second {
			t.Errorf("the writes took %s", took)
		}

		time.Sleep(time.Minute)
		if got := a.warnsOf(putGroup(oldA)); len(got) != 1 {
			t.Errorf("a minute later, the warnings are %q", got)
		}
	})
}
