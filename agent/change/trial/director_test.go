package trial

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// director is the environment of a Verifier. A real server passes unless it is dead or its check has a typo. The names
// of scripts, interfaces and VRRP instances determine their states.
type director struct {
	Verifier
	mu       sync.Mutex
	state    spec.Desired
	probes   int
	switches int
	diskErr  error
	// onTrial runs at the start of each trial of real servers.
	onTrial func()
	// justFailed fails every new probe with this result, before the status shows it.
	justFailed  *spec.TrialResult
	connections map[netip.AddrPort]uint64
	// staleUntil is when the state of a script stops being the opposite of its result.
	staleUntil time.Time
}

func newDirector(changes ...spec.Change) *director {
	d := &director{state: st.State(changes...), onTrial: func() {}}
	d.Verifier = Verifier{
		Store: d, Checks: d, Services: d, Instances: d, Links: d, Log: slog.New(slog.DiscardHandler),
		Unforwardable:     func(context.Context, spec.Desired) error { return nil },
		AddressConflict:   func(context.Context, spec.Desired) error { return nil },
		ForwardsResponses: func(spec.Desired, string) bool { return true },
		DerivesForwarding: func(d spec.Desired, v *spec.VirtualServer) bool { return recommended.DerivesForwarding(d, v, false) },
		Forwarding:        func(spec.Family, *spec.IPVSSettings) (bool, bool) { return true, true },
		Dropped:           func(spec.Desired, string) string { return "" },
		IsLocal:           func(a netip.Addr) bool { return a == st.VIP(11) },
	}
	d.UnforwardableForClients = func(ctx context.Context, s spec.Desired) error { return d.Unforwardable(ctx, s) }
	return d
}

func (d *director) Desired() spec.Desired {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state
}

func (d *director) Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	changes, err := decide(d.state)
	if err = cmp.Or(err, d.diskErr); err == nil {
		stages := len(d.state.Stages)
		d.state = st.With(d.state, changes...)
		d.switches += max(0, stages-len(d.state.Stages))
	}
	return d.state, err
}

func probe(s spec.Desired, address netip.AddrPort) error {
	service := s.VirtualServers["web"]
	switch check := service.Resolve(s.RealServers["web"][address]).HealthCheck; {
	case !st.Alive(address):
		return errors.New("connection refused")
	case check.Script != nil:
		return runScript(s, check.Script.Name)
	case check.HTTP.Path == "/typo":
		return errors.New("status 404")
	case check.RequiresVIP() && service.Address != st.VIP(100):
		return spec.VIPError{}
	}
	return nil
}

func runScript(s spec.Desired, name string) error {
	if !slices.Contains(s.CheckScripts[name].Command, "true") {
		return errors.New("exit status 1")
	}
	return nil
}

func (d *director) TryServers(ctx context.Context, s spec.Desired, name string) iter.Seq2[netip.AddrPort, spec.TrialResult] {
	d.onTrial()
	return d.RetryServers(ctx, s, name)
}

func (d *director) RetryServers(_ context.Context, s spec.Desired, name string) iter.Seq2[netip.AddrPort, spec.TrialResult] {
	return func(yield func(netip.AddrPort, spec.TrialResult) bool) {
		for _, key := range s.ServersOf(name) {
			d.mu.Lock()
			d.probes++
			d.mu.Unlock()
			if !yield(key.Address, *cmp.Or(d.justFailed, &spec.TrialResult{Err: probe(s, key.Address), Probed: true})) {
				return
			}
		}
	}
}

func (d *director) TryScript(_ context.Context, s spec.Desired, name string) error {
	if d.justFailed != nil {
		return d.justFailed.Err
	}
	return runScript(s, name)
}

func (d *director) RunIdle([]string) (idle []string, release func()) { return nil, func() {} }

func (d *director) Script(name string) (passing, known bool) {
	return (runScript(d.Desired(), name) == nil) != time.Now().Before(d.staleUntil), true
}

func (d *director) Scripts() map[string]spec.CheckScriptStatus {
	passing, _ := d.Script("s")
	return map[string]spec.CheckScriptStatus{"s": {CheckScriptState: spec.CheckScriptState{Passing: passing}}}
}

func (d *director) ServiceStatus(name string) (spec.VirtualServerStatus, bool) {
	running := staging.Effective(d.Desired())
	_, exists := running.VirtualServers[name]
	return st.Status(running, func(address netip.AddrPort) bool { return probe(running, address) == nil }), exists
}

func (d *director) Service(name string) (up, known bool) {
	status, known := d.ServiceStatus(name)
	return status.State == spec.ServiceUp, known
}

func (d *director) Connections(context.Context, string) (map[netip.AddrPort]uint64, error) {
	return d.connections, nil
}

func (d *director) InstanceStatus(name string) (status spec.VRRPInstanceStatus, running bool) {
	if _, running = d.Desired().VRRPInstances[name]; running {
		status.State = cmp.Or(map[string]spec.InstanceState{"backup": spec.InstanceBackup, "fault": spec.InstanceFault}[name], spec.InstanceActive)
	}
	if name == "hearsActive" {
		status.State, status.ActiveRouter = spec.InstanceBackup, "192.0.2.12"
	}
	return status, running
}

func (d *director) Source(iface string, family spec.Family) (int, netip.Addr, error) {
	if family == spec.IPv6 {
		return 0, netip.Addr{}, errors.New("no IPv6 address")
	}
	index, err := d.Carrier(iface)
	return index, map[string]netip.Addr{"eth0": st.VIP(11), "sameLAN": st.VIP(12)}[iface], err
}

func (*director) Carrier(iface string) (int, error) {
	switch iface {
	case "down":
		return 1, errors.New("no carrier")
	case "missing":
		return 0, errors.New("no such interface")
	}
	return 1, nil
}

func (d *director) SourceWhileDown(iface string, family spec.Family) (int, netip.Addr, error) {
	if iface == "down" {
		iface = "eth1"
	}
	return d.Source(iface, family)
}

// write admits and stores a change, and repeats that while the admission is stale.
func (d *director) write(ctx context.Context, c spec.Change, options ...func(*Write)) error {
	changes := given{c}
	if group, ok := c.Value.(given); ok {
		changes = group
	}
	w := Write{Kind: c.Kind, Key: c.Key, Deletes: c.Value == nil, Verify: true, By: ownership.Resource{ID: "r", Workspace: "here"},
		Preview: func(before spec.Desired) (spec.Desired, error) { return before.With(changes...) }}
	for _, option := range options {
		option(&w)
	}
	for range 3 {
		a, err := d.Admit(ctx, w)
		if err != nil {
			return err
		}
		if w.DryRun {
			a.release()
			return nil
		}
		_, err = d.Update(func(before spec.Desired) (more []spec.Change, err error) {
			if a.Valid != nil && !a.Valid(before) {
				return nil, ErrStale
			}
			if a.Amend != nil {
				more, err = a.Amend(before, st.With(before, changes...))
			}
			return slices.Concat(changes, more), err
		})
		if a.Done != nil {
			a.Done()
		}
		if !errors.Is(err, ErrStale) {
			return err
		}
	}
	return ErrStale
}

// outcome describes a rejection, or else whether the service is staged and which servers it runs with.
func (d *director) outcome(err error) string {
	if r, ok := errors.AsType[*spec.Regression](err); ok {
		return cmp.Or(st.Flags(map[string]bool{"retry": r.RetryFor >= time.Second, "starting": r.Starting, "tracker": r.TripsTracker}), "rejected") + ": " + r.Reason
	} else if err != nil {
		return "error: " + err.Error()
	}
	form := "runs"
	if stage, staged := d.Desired().Stages["web"]; stage.Blocked != "" {
		form = "blocked"
	} else if staged {
		form = "staged"
	}
	return form + " " + cmp.Or(st.Weighted(staging.Effective(d.Desired())), "nothing")
}

// expect compares an outcome. The text after a colon may be any part of the message, and $ marks its end.
func (d *director) expect(t *testing.T, err error, want string) {
	t.Helper()
	got := d.outcome(err)
	if kind, part, _ := strings.Cut(want, ": "); !strings.HasPrefix(got+":", kind+":") || !strings.Contains(got+"$", part) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

type (
	given = []spec.Change
	step  func(*testing.T, *director)
	// scenarios start from spectest.State.
	scenarios map[string][]step
)

func (all scenarios) run(t *testing.T) {
	for name, steps := range all {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDirector()
				for _, step := range steps {
					step(t, d)
					time.Sleep(time.Millisecond)
				}
			})
		})
	}
}

func with(changes ...spec.Change) step {
	return func(_ *testing.T, d *director) { d.state = st.With(d.state, changes...) }
}

func write(c spec.Change, want string, options ...func(*Write)) step {
	return func(t *testing.T, d *director) { d.expect(t, d.write(t.Context(), c, options...), want) }
}

// group is the write of a group that makes these changes.
func group(changes ...spec.Change) spec.Change {
	return spec.Change{Kind: spec.KindRealServerGroup, Key: "web", Value: changes}
}

// plan announces a compound edit.
func plan(edit ...editOption) step { return planBy("ci", "here", edit...) }

func planBy(caller, workspace string, edit ...editOption) step {
	return func(t *testing.T, d *director) {
		e := newEdit(edit...)
		if e.Updates != "" {
			e.Updates = new(d.state.VirtualServers["web"]).EditTag()
		}
		n := spec.PlanNote{At: time.Now(), Caller: caller, PlanIntent: spec.PlanIntent{Plan: spec.ETag(e), Workspace: workspace, Edit: &e}}
		with(n.Put(spec.OwnershipKey(spec.KindVirtualServer, "web")))(t, d)
	}
}

// staged stores changes while the present form keeps running.
func staged(changes ...spec.Change) step {
	return func(_ *testing.T, d *director) { d.state = st.With(st.With(d.state, st.Stage(d.state)), changes...) }
}

func duringNextTrial(meanwhile step) step {
	return func(t *testing.T, d *director) {
		d.onTrial = func() {
			d.onTrial = func() {}
			meanwhile(t, d)
		}
	}
}

func probed(want int) step {
	return func(t *testing.T, d *director) {
		if d.probes != want {
			t.Errorf("%d probes, want %d", d.probes, want)
		}
	}
}

func justFailed(_ *testing.T, d *director) {
	d.justFailed = &spec.TrialResult{Err: errors.New("timeout")}
}

func unverified(w *Write) { w.Verify = false }
func dryRun(w *Write)     { w.DryRun = true }
func undo(w *Write)       { w.By.Undo = true }

// Options of virtual servers and real servers.
const (
	typo     = `"health_check":{"http":{"path":"/typo"}}`
	newCheck = `"health_check":{"http":{"path":"/new"}}`
	quorum2  = `"quorum":{"weight":2}`
	sorry    = `"sorry_server":{"address":"10.0.0.50","port":80}`
	fenced   = `"on_failure":"remove","drain_timeout":"0s"`
	nat      = `"forwarding_method":"nat"`
	tunnel   = `"forwarding_method":"tunnel"`
	backup   = `"backup":true`
	newVIP   = `"address":"192.0.2.101"`
	needsVIP = `"health_check":{"http":{},"require_vip":true}`
)
