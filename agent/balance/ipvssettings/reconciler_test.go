package ipvssettings

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// bench is a reconciler on a simulated host, with its persistent state.
type bench struct {
	*Reconciler
	t       *testing.T
	kernel  *ipvs.FakeSettings
	machine *FakeMachine
	ledger  *store.Ledger[Original]
	roles   *roles
	policy  drift.Policy
	events  []string
}

func newBench(t *testing.T, policy drift.Policy) *bench {
	t.Helper()
	b := &bench{
		t: t, kernel: ipvs.NewFakeSettings(), machine: NewFakeMachine(), roles: &roles{},
		ledger: store.LedgerOf[Original](store.InMemory(), "settings"), policy: policy,
	}
	b.restart("boot 1")
	return b
}

// restart simulates a new process on the same host.
func (b *bench) restart(boot string) {
	c := Standalone(b.kernel, b.machine, b.roles, b.ledger, slog.New(slog.DiscardHandler))
	c.Identity, c.DriftPolicy = boot, b.policy
	c.Publish = func(events ...spec.Event) {
		for _, e := range events {
			b.events = append(b.events, fmt.Sprintf("%s %s %s: %s=%s, want %s", e.Type, e.Kind, e.Name, e.Drift.Field, e.Drift.Actual, e.Drift.Want))
		}
	}
	b.Reconciler = New(c)
}

// put is a request for the settings.
func (b *bench) put(document string) {
	b.t.Helper()
	v := settingsOf(b.t, document)
	b.Set(&v)
	if err := b.Sync(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) remove() {
	b.t.Helper()
	b.Set(nil)
	if err := b.Sync(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
}

// resync runs a periodic comparison.
func (b *bench) resync() {
	b.t.Helper()
	if err := b.reconcile(b.t.Context(), ownChanges); err != nil {
		b.t.Fatal(err)
	}
}

// did returns the commands that were executed while do ran.
func (b *bench) did(do func()) []string {
	b.t.Helper()
	before := len(b.kernel.Commands())
	do()
	var short []string
	for _, c := range b.kernel.Commands()[before:] {
		c = strings.TrimSuffix(c, " --mcast-group 224.0.0.81 --mcast-port 8848 --mcast-ttl 1")
		short = append(short, strings.TrimPrefix(c, "ipvsadm "))
	}
	return short
}

func (b *bench) wantDid(what string, want []string, do func()) {
	b.t.Helper()
	if diff := cmp.Diff(want, b.did(do)); diff != "" {
		b.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (b *bench) sysctl(name string) int {
	b.t.Helper()
	value, err := b.machine.Sysctl(name)
	if err != nil {
		b.t.Fatal(err)
	}
	return value
}

func (b *bench) wantSysctl(name string, want int, when string) {
	b.t.Helper()
	if got := b.sysctl(name); got != want {
		b.t.Errorf("%s: %s is %d, want %d", when, name, got, want)
	}
}

func (b *bench) drift() []spec.Drift {
	b.t.Helper()
	b.mu.Lock()
	b.observed.at = time.Time{} // expire the cached observation
	b.mu.Unlock()
	_, drift := b.Status(b.t.Context())
	return drift
}

func settingsOf(t *testing.T, document string) spec.IPVSSettings {
	t.Helper()
	var v spec.IPVSSettings
	if err := spec.Decode([]byte(document), &v); err != nil {
		t.Fatal(err)
	}
	if errs := v.Validate(); errs != nil {
		t.Fatal(errs)
	}
	return v
}

// roles returns the VRRP state that the test sets.
type roles struct {
	mu      sync.Mutex
	current Role
}

func (r *roles) Role(string) Role {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current
}

func (r *roles) set(current Role) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.current = current
}

const (
	reuse     = "net.ipv4.vs.conn_reuse_mode"
	conntrack = "net.ipv4.vs.conntrack"
	forward   = "net.ipv4.ip_forward"
	sloppy    = "net.ipv4.vs.sloppy_tcp"
	nonlocal  = "net.ipv4.ip_nonlocal_bind"

	syncing   = `{"connection_sync":{"interface":"eth0"}}`
	following = `{"connection_sync":{"interface":"eth0","follow":"web"}}`
	asMaster  = "--start-daemon master --mcast-interface eth0 --syncid 0"
	asBackup  = "--start-daemon backup --mcast-interface eth0 --syncid 0"
)

func TestSync_SettingsAreWrittenAndOriginalsRestored(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	before := b.kernel.String() + b.machine.String()
	b.wantDid("putting them", []string{"--set 3600 0 60", asMaster, asBackup}, func() {
		b.put(`{"timeouts":{"tcp":"1h","udp":"1m"},"sysctls":{"conn_reuse_mode":0,"sloppy_tcp":true,"ip_nonlocal_bind":true},"connection_sync":{"interface":"eth0"}}`)
	})
	b.wantSysctl(reuse, 0, "after putting them")
	b.wantSysctl(sloppy, 1, "after putting them")
	b.wantSysctl(nonlocal, 1, "after putting them")
	writes := b.Metrics().Writes
	b.put(`{"timeouts":{"tcp":"1h","udp":"1m"},"sysctls":{"conn_reuse_mode":0,"sloppy_tcp":true,"ip_nonlocal_bind":true},"connection_sync":{"interface":"eth0"}}`)
	if got := b.Metrics().Writes; got != writes {
		t.Errorf("the same again took %d writes, want 0", got-writes)
	}

	b.wantDid("leaving a timeout out", []string{"--set 0 0 300"}, func() {
		b.put(`{"timeouts":{"tcp":"1h"},"sysctls":{"sloppy_tcp":true},"connection_sync":{"interface":"eth0"}}`)
	})
	b.wantSysctl(reuse, 1, "after leaving it out")
	b.wantSysctl(nonlocal, 0, "after leaving it out")
	b.wantSysctl(sloppy, 1, "after leaving others out")

	b.wantDid("deleting them", []string{"--set 900 0 0", "--stop-daemon master", "--stop-daemon backup"}, b.remove)
	if diff := cmp.Diff(before, b.kernel.String()+b.machine.String()); diff != "" {
		t.Errorf("what they were (-want +got):\n%s", diff)
	}
	if left, err := b.ledger.Entries(); len(left) != 0 || err != nil {
		t.Errorf("the record still has %v, %v", left, err)
	}
}

func TestSync_NewDaemonParameterRestartsOnlyTheDaemons(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.put(`{"timeouts":{"tcp":"1h"},"connection_sync":{"interface":"eth0"}}`)
	b.wantDid("another id", []string{
		"--stop-daemon master", "--start-daemon master --mcast-interface eth0 --syncid 7",
		"--stop-daemon backup", "--start-daemon backup --mcast-interface eth0 --syncid 7",
	}, func() { b.put(`{"timeouts":{"tcp":"1h"},"connection_sync":{"interface":"eth0","sync_id":7}}`) })
	b.wantDid("no sync", []string{"--stop-daemon master", "--stop-daemon backup"}, func() { b.put(`{"timeouts":{"tcp":"1h"}}`) })
}

func TestSync_DaemonFollowsTheStateOfItsInstance(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.roles.set(RoleInactive)
	b.wantDid("as backup", []string{asBackup}, func() { b.put(following) })
	b.roles.set(RoleActive)
	b.wantDid("taking over", []string{asMaster, "--stop-daemon backup"}, b.resync)
	b.roles.set(RoleInactive)
	b.wantDid("handing over", []string{asBackup, "--stop-daemon master"}, b.resync)
	b.wantDid("following nobody any more", []string{asMaster}, func() { b.put(syncing) })
	b.wantDid("following again", []string{"--stop-daemon master"}, func() { b.put(following) })
}

func TestRestart_SettingsStayAsTheyAre(t *testing.T) {
	t.Parallel()
	for name, role := range map[string]Role{"active": RoleActive, "backup": RoleInactive} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, drift.Report)
			b.roles.set(role)
			all := `{"timeouts":{"tcp":"1h"},"sysctls":{"sloppy_tcp":true},` + strings.TrimPrefix(following, "{")
			b.put(all)
			b.restart("boot 1")
			b.roles.set(RoleUnknown)
			b.wantDid("before the instance has begun", nil, func() { b.put(all) })
			b.roles.set(role)
			b.wantDid("when it has", nil, b.resync)
			if got := b.Metrics().Writes; got != 0 {
				t.Errorf("the second life wrote %d times, want 0", got)
			}
			b.remove()
			b.wantSysctl(sloppy, 0, "after deleting what the first life made")
		})
	}
}

func TestBecomeBackup_OnlyTheBackupDaemonRuns(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.roles.set(RoleActive)
	b.put(following)
	b.wantDid("stopping", []string{asBackup, "--stop-daemon master"}, func() {
		if err := b.BecomeBackup(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestRelease_RestoresWhatAnEarlierProcessChanged(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	before := b.kernel.String() + b.machine.String()
	b.put(`{"timeouts":{"tcp":"1h"},"sysctls":{"sloppy_tcp":true},"connection_sync":{"interface":"eth0"}}`)
	b.restart("boot 1")
	if err := b.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before, b.kernel.String()+b.machine.String()); diff != "" {
		t.Errorf("what they were (-want +got):\n%s", diff)
	}
}

func TestOriginals_OfAnotherBootAreIgnored(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.put(`{"sysctls":{"conn_reuse_mode":0}}`)
	// The host boots, and its own configuration sets another value before the agent starts.
	if err := b.machine.SetSysctl(reuse, 3); err != nil {
		t.Fatal(err)
	}
	b.restart("boot 2")
	b.put(`{"sysctls":{"conn_reuse_mode":0}}`)
	b.wantSysctl(reuse, 0, "after the boot")
	b.remove()
	b.wantSysctl(reuse, 3, "after deleting them")
}

func TestSync_RunningDaemonIsAdoptedIfItsParametersAgree(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	daemon := *syncDaemons(*settingsOf(t, syncing).ConnectionSync, RoleActive, daemons{}).master
	if err := b.kernel.StartDaemon(t.Context(), daemon); err != nil {
		t.Fatal(err)
	}
	other := daemon
	other.State, other.ID = ipvs.SyncBackup, 9
	if err := b.kernel.StartDaemon(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	b.wantDid("settings without sync", []string{"--set 3600 0 0"}, func() { b.put(`{"timeouts":{"tcp":"1h"}}`) })
	b.wantDid("sync", []string{"--set 900 0 0", "--stop-daemon backup", asBackup}, func() { b.put(syncing) })
}

func TestSync_DaemonIsRestartedWhenItsInterfaceIsReplaced(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Report)
	b.put(syncing)
	b.wantDid("nothing new", nil, b.resync)
	b.machine.ReplaceInterfaces()
	b.wantDid("another eth0", []string{"--stop-daemon master", asMaster, "--stop-daemon backup", asBackup}, b.resync)
	b.wantDid("the same", nil, b.resync)
}

// foreignChanges lists external changes.
var foreignChanges = []struct {
	name  string
	do    func(*bench)
	drift spec.Drift
}{
	{"ipvsadm --stop-daemon master", func(b *bench) { b.kernel.Edit(func(s *ipvs.Settings) { s.Master = nil }) },
		spec.Drift{Field: "connection_sync.master", Actual: "stopped", Want: "running"}},
	{"ipvsadm --start-daemon backup --syncid 9", func(b *bench) {
		b.kernel.Edit(func(s *ipvs.Settings) { other := *s.Backup; other.ID = 9; s.Backup = &other })
	}, spec.Drift{Field: "connection_sync.backup.sync_id", Actual: "9", Want: "0"}},
	{"ipvsadm --start-daemon master --mcast-interface eth1", func(b *bench) {
		b.kernel.Edit(func(s *ipvs.Settings) { other := *s.Master; other.Interface = "eth1"; s.Master = &other })
	}, spec.Drift{Field: "connection_sync.master.interface", Actual: "eth1", Want: "eth0"}},
	{"ipvsadm --set 100 0 0", func(b *bench) { b.kernel.Edit(func(s *ipvs.Settings) { s.Timeouts.TCP = 100 * time.Second }) },
		spec.Drift{Field: "timeouts.tcp", Actual: "1m40s", Want: "1h0m0s"}},
	{"sysctl -w net.ipv4.vs.conn_reuse_mode=1", func(b *bench) { _ = b.machine.SetSysctl(reuse, 1) },
		spec.Drift{Field: "sysctls.conn_reuse_mode", Actual: "1", Want: "0"}},
	{"sysctl -w net.ipv4.vs.conntrack=0", func(b *bench) { _ = b.machine.SetSysctl(conntrack, 0) },
		spec.Drift{Field: "sysctls.conntrack", Actual: "false", Want: "true"}},
	{"sysctl -w net.ipv4.ip_forward=0", func(b *bench) { _ = b.machine.SetSysctl(forward, 0) },
		spec.Drift{Field: "sysctls.ip_forward", Actual: "false", Want: "true"}},
}

const allSet = `{"timeouts":{"tcp":"1h"},"sysctls":{"conn_reuse_mode":0,"conntrack":true,"ip_forward":true},"connection_sync":{"interface":"eth0"}}`

func TestDrift_IsReportedAndRepaired(t *testing.T) {
	t.Parallel()
	for _, tt := range foreignChanges {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, drift.Repair)
			b.put(allSet)
			want := b.kernel.String() + b.machine.String()
			tt.drift.Kind, tt.drift.Name = spec.KindIPVSSettings, spec.IPVSSettingsKey
			tt.do(b)
			if diff := cmp.Diff([]spec.Drift{tt.drift}, b.drift()); diff != "" {
				t.Errorf("drift (-want +got):\n%s", diff)
			}
			b.resync()
			if diff := cmp.Diff(want, b.kernel.String()+b.machine.String()); diff != "" {
				t.Errorf("repaired (-want +got):\n%s", diff)
			}
			b.resync()
			if diff := cmp.Diff([]spec.Drift{}, b.drift()); diff != "" {
				t.Errorf("drift that is left (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(map[string]uint64{tt.drift.Field: 1}, b.Metrics().Drift); diff != "" {
				t.Errorf("counted (-want +got):\n%s", diff)
			}
			what := fmt.Sprintf(" ipvs settings default: %s=%s, want %s", tt.drift.Field, tt.drift.Actual, tt.drift.Want)
			if diff := cmp.Diff([]string{"drift_noticed" + what, "drift_repaired" + what}, b.events); diff != "" {
				t.Errorf("events (-want +got):\n%s", diff)
			}
		})
	}
}

func TestDrift_IsLeftUnderThePolicyReport(t *testing.T) {
	t.Parallel()
	for _, tt := range foreignChanges {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, drift.Report)
			b.put(allSet)
			want := b.kernel.String() + b.machine.String()
			tt.drift.Kind, tt.drift.Name = spec.KindIPVSSettings, spec.IPVSSettingsKey
			tt.do(b)
			b.wantDid("a resync", nil, b.resync)
			b.resync()
			if diff := cmp.Diff([]spec.Drift{tt.drift}, b.drift()); diff != "" {
				t.Errorf("drift (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(map[string]uint64{tt.drift.Field: 1}, b.Metrics().Drift); diff != "" {
				t.Errorf("counted (-want +got):\n%s", diff)
			}
			b.put(allSet) // terraform apply
			if diff := cmp.Diff(want, b.kernel.String()+b.machine.String()); diff != "" {
				t.Errorf("put again (-want +got):\n%s", diff)
			}
			what := fmt.Sprintf(" ipvs settings default: %s=%s, want %s", tt.drift.Field, tt.drift.Actual, tt.drift.Want)
			if diff := cmp.Diff([]string{"drift_noticed" + what, "drift_repaired" + what}, b.events); diff != "" {
				t.Errorf("events (-want +got):\n%s", diff)
			}
		})
	}
}

func TestPolicyReport_OwnChangesAreStillWritten(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Report)
	b.roles.set(RoleInactive)
	b.put(following)
	if err := b.machine.SetSysctl(forward, 1); err != nil { // not managed by the agent
		t.Fatal(err)
	}
	b.roles.set(RoleActive)
	b.wantDid("taking over", []string{asMaster, "--stop-daemon backup"}, b.resync)
	b.wantSysctl(forward, 1, "what nobody asked for")
}

func TestCheck_ReportsUnsupportedSettings(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.machine.Remove(conntrack, "eth9")
	want := spec.FieldErrors{
		{Pointer: "/sysctls/conntrack", Detail: "net.ipv4.vs.conntrack is not in this kernel: it was built without CONFIG_IP_VS_NFCT; remove it"},
		{Pointer: "/connection_sync/interface", Detail: "eth9 does not exist on this director"},
	}
	v := settingsOf(t, `{"sysctls":{"conntrack":true,"sloppy_tcp":true},"connection_sync":{"interface":"eth9"}}`)
	if diff := cmp.Diff(want, b.Check(t.Context(), v)); diff != "" {
		t.Errorf("check (-want +got):\n%s", diff)
	}
	b.kernel.FailWith(ipvs.ErrUnavailable)
	want = spec.FieldErrors{{Detail: "IPVS is not available on this director: " + ipvs.ErrUnavailable.Error()}}
	if diff := cmp.Diff(want, b.Check(t.Context(), v)); diff != "" {
		t.Errorf("check without IPVS (-want +got):\n%s", diff)
	}
}

// A host that forwards ignores router advertisements, and so would lose its default route.
func TestCheck_ForwardingKeepsTheAdvertisedRoute(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	v := settingsOf(t, `{"sysctls":{"ipv6_forward":true}}`)
	for acceptRA, want := range map[int]string{0: "", 1: "set net.ipv6.conf.bond0/7.accept_ra = 2", 2: ""} {
		b.machine.AdvertiseRoute("bond0.7", acceptRA)
		if got := b.Check(t.Context(), v).Error(); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with accept_ra = %d it says %q", acceptRA, got)
		}
	}
	if err := b.machine.SetSysctl(ipv6Forwarding, 1); err != nil {
		t.Fatal(err)
	}
	b.machine.AdvertiseRoute("bond0.7", 1)
	if errs := b.Check(t.Context(), v); errs != nil {
		t.Errorf("on a machine that forwards already: %v", errs)
	}
}

func TestSync_OneFailedSettingDoesNotStopTheOthers(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	v := settingsOf(t, `{"timeouts":{"tcp":"1h"},"sysctls":{"ip_forward":true},"connection_sync":{"interface":"eth9"}}`)
	b.machine.Remove("eth9")
	b.Set(&v)
	var err error
	b.wantDid("without the interface", []string{"--set 3600 0 0"}, func() { err = b.Sync(t.Context()) })
	of, ok := errors.AsType[*spec.ObjectError](err)
	if !ok || of.Kind != spec.KindIPVSSettings || !strings.Contains(err.Error(), "run the master sync daemon: eth9 does not exist") {
		t.Errorf("the error is %v", err)
	}
	b.wantSysctl(forward, 1, "beside the failure")
	if state, _ := b.Status(t.Context()); !strings.Contains(state.Reason, "eth9 does not exist") {
		t.Errorf("the status says %q", state.Reason)
	}
}

// A failing setting does not affect the others: their drift is still handled by the policy.
func TestDrift_IsHandledByPolicyDespiteAFailingSetting(t *testing.T) {
	t.Parallel()
	for policy, want := range map[drift.Policy]int{drift.Repair: 1, drift.Report: 0} {
		for name, before := range map[string]bool{"from the start on": false, "later": true} {
			t.Run(string(policy)+", "+name, func(t *testing.T) {
				t.Parallel()
				b := newBench(t, policy)
				b.machine.Remove("eth9")
				if before {
					b.put(`{"sysctls":{"ip_forward":true}}`)
				}
				v := settingsOf(t, `{"sysctls":{"ip_forward":true},"connection_sync":{"interface":"eth9"}}`)
				b.Set(&v)
				rejected := func() {
					if err := b.reconcile(t.Context(), ownChanges); err == nil {
						t.Error("there is no interface, and no error")
					}
				}
				rejected()
				if err := b.machine.SetSysctl(forward, 0); err != nil {
					t.Fatal(err)
				}
				for range 3 {
					rejected()
				}
				b.wantSysctl(forward, want, "what somebody else changed")
				if diff := cmp.Diff(map[string]uint64{"sysctls.ip_forward": 1}, b.Metrics().Drift); diff != "" {
					t.Errorf("counted (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestKernelWithoutIPVS_IsNotAFailureWhileNothingIsConfigured(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.put(`{"sysctls":{"conntrack":true}}`)
	b.kernel.FailWith(ipvs.ErrUnavailable)
	if err := b.Sync(t.Context()); !errors.Is(err, ipvs.ErrUnavailable) {
		t.Errorf("with settings: %v", err)
	}
	b.remove()
	if left, err := b.ledger.Entries(); len(left) != 0 || err != nil {
		t.Errorf("the record still has %v, %v", left, err)
	}
}

func TestHostWideSysctlsNeedNoIPVS(t *testing.T) {
	t.Parallel()
	const key, settings = "net.ipv4.ip_nonlocal_bind", `{"sysctls":{"ip_nonlocal_bind":true}}`
	b := newBench(t, drift.Repair)
	b.kernel.FailWith(ipvs.ErrUnavailable)
	if errs := b.Check(t.Context(), settingsOf(t, settings)); errs != nil {
		t.Fatal(errs)
	}
	b.put(settings)
	b.wantSysctl(key, 1, "after the put")
	if state, drift := b.Status(t.Context()); state.Reason != "" || len(drift) > 0 || state.Sysctls[key] != 1 {
		t.Errorf("the status is %+v, with the drift %v", state, drift)
	}
	b.remove()
	b.wantSysctl(key, 0, "after the delete")
}

func TestBeforeSet_NothingIsWritten(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.put(allSet)
	b.restart("boot 1")
	b.wantDid("a resync before the first Set", nil, b.resync)
	b.wantSysctl(conntrack, 1, "before the first Set")
}

func TestRun_ReconcilesOnTriggerAndOnSchedule(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, drift.Repair)
		b.roles.set(RoleInactive)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- b.Run(ctx) }()
		v := settingsOf(t, following)
		b.Set(&v)
		synctest.Wait()
		b.roles.set(RoleActive)
		b.Trigger()
		synctest.Wait()
		b.kernel.Edit(func(s *ipvs.Settings) { s.Master = nil })
		time.Sleep(drift.DefaultResyncInterval)
		synctest.Wait()
		b.kernel.FailWith(errors.New("it is broken"))
		time.Sleep(drift.DefaultResyncInterval)
		synctest.Wait()
		b.kernel.Edit(func(s *ipvs.Settings) { s.Master = nil })
		b.kernel.FailWith(nil)
		time.Sleep(drift.FirstRetry)
		synctest.Wait()
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		starts := slices.DeleteFunc(b.kernel.Commands(), func(c string) bool { return !strings.Contains(c, "--start-daemon") })
		for i, want := range []string{"backup", "master", "master", "master"} {
			if i >= len(starts) || !strings.Contains(starts[i], "--start-daemon "+want) {
				t.Fatalf("started %q, want backup, and the master three times", starts)
			}
		}
	})
}
