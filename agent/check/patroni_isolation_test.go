package check

import (
	"context"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

const asynchronous = `"replication": [{"sync_state": "async"}]`

var (
	dcsEndpoints  = []string{"192.0.2.21:2379", "192.0.2.22:2379", "192.0.2.23:2379"}
	silentPartner = Rival{Unknown: "no response"}
)

// dcsState is the number of members that drop packets, and the error of a connection to the others.
type dcsState struct {
	silent int
	err    error
}

// dial returns a connection on which nothing responds, as with a DCS that stalls.
func (s dcsState) dial(ctx context.Context, member int) (net.Conn, error) {
	if member < s.silent {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if s.err != nil {
		return nil, s.err
	}

	conn, _ := net.Pipe()
	return conn, nil
}

// leaderWith returns the host of a Patroni leader with more fields in its response.
func leaderWith(fields string) *patroniHost {
	return &patroniHost{database: probetest.ServePrimary, endpoints: dcsEndpoints, patroni: probetest.Raw("HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n" +
		`{"state": "running", "role": "primary", "patroni": {"scope": "main"}, ` + fields + "}")}
}

// spend changes the network, and lets some time pass.
func (h *patroniHost) spend(d time.Duration, dcs dcsState, partner Rival) {
	h.mu.Lock()
	h.dcs, h.partner = dcs, partner
	h.mu.Unlock()
	time.Sleep(d)
}

func TestLeaderFailsOnlyWhileCutOffFromPartnersAndDCS(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fields  string
		dcs     dcsState
		partner Rival
		keeps   bool
	}{
		"partition":                     {asynchronous, dcsState{silent: 3}, silentPartner, false},
		"partition with its own member": {asynchronous, dcsState{silent: 2}, silentPartner, false},
		"the DCS is down":               {asynchronous, dcsState{silent: 3}, Rival{}, true},
		"a partner and its member die":  {asynchronous, dcsState{silent: 1}, silentPartner, true},
		"no file descriptors":           {asynchronous, dcsState{err: syscall.EMFILE}, silentPartner, true},
		"synchronous":                   {`"replication": [{"sync_state": "async"}, {"sync_state": "sync"}]`, dcsState{silent: 3}, silentPartner, true},
		"no replica":                    {`"replication": []`, dcsState{silent: 3}, silentPartner, true},
		"pause mode":                    {asynchronous + `, "pause": true`, dcsState{silent: 3}, silentPartner, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := leaderWith(c.fields)
			checker := h.run(t, func() {})

			for second := range 4 {
				h.spend(time.Second, c.dcs, c.partner)
				if state := checker.ScriptState("db"); state.Passing != c.keeps || checker.Demoted("db") == c.keeps {
					t.Errorf("%s: %+v after %d s", name, state, second+1)
				}
			}

			h.spend(time.Second, dcsState{}, c.partner)
			if state := checker.ScriptState("db"); !state.Passing {
				t.Errorf("%s: %+v after the return of the DCS", name, state)
			}
		})
	}
}

func TestWrongDCSEndpointsWarnAndKeepTheLeader(t *testing.T) {
	t.Parallel()
	wrong := dcsState{silent: 3}

	for name, c := range map[string]struct {
		first              dcsState
		withPartner, alone time.Duration
	}{
		"from the start":                  {wrong, 0, 2 * time.Second},
		"the DCS has moved":               {dcsState{}, dcsReviewInterval + 2*time.Second, 2 * time.Second},
		"it moves while the partner dies": {dcsState{}, 0, maxCutOff + 3*time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := leaderWith(asynchronous)
			h.dcs = c.first
			checker := h.run(t, func() {})

			h.spend(c.withPartner, wrong, Rival{})
			h.spend(c.alone, wrong, silentPartner)
			state, warnings := checker.ScriptState("db"), checker.ScriptWarnings()
			if !state.Passing || len(warnings) != 1 || warnings[0].Code != spec.WarningDCSUnreachable {
				t.Errorf("%s: %+v with %v", name, state, warnings)
			}

			h.spend(dcsRetryInterval+time.Second, dcsState{}, Rival{})
			if warnings := checker.ScriptWarnings(); len(warnings) > 0 {
				t.Errorf("%s: %v after the repair", name, warnings)
			}
		})
	}
}
