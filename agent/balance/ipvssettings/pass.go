package ipvssettings

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// extent is how much a pass writes under the policy drift.Report. Under drift.Repair it is always allDifferences.
type extent int

const (
	// allDifferences writes every difference from the desired state.
	allDifferences extent = iota
	// ownChanges writes only changes of the desired state.
	ownChanges
	// ownSysctls is ownChanges without the daemons, which are slow to change.
	ownSysctls
)

// reconcile runs one pass. The context does not interrupt it halfway: kernel calls have their own deadlines.
func (r *Reconciler) reconcile(ctx context.Context, e extent) error {
	r.pass.Lock()
	defer r.pass.Unlock()
	if r.suspended {
		return nil
	}

	r.mu.Lock()
	v, known := r.desired, r.known
	stopping, releasing := r.stopping, r.releasing
	r.mu.Unlock()
	if !known {
		return nil
	}

	role := RoleInactive
	if syncFollowsInstance(v) && !stopping {
		role = r.Roles.Role(v.ConnectionSync.Follow)
	}

	var needed needs
	if !releasing {
		needed = r.currentNeeds()
	}
	needed.derivedSync = needed.derivedSync && !stopping

	err := r.converge(context.WithoutCancel(ctx), v, role, needed, e)
	if err != nil {
		r.counters.Failed()
		err = &spec.ObjectError{Kind: spec.KindIPVSSettings, Name: spec.IPVSSettingsKey, Err: err}
	}
	r.failure.Set(err)
	r.Passed()
	return err
}

// currentNeeds returns what the virtual servers require of the settings now.
func (r *Reconciler) currentNeeds() needs {
	translates, bypassed := r.Translates()
	return needs{
		followers: r.Followers(), anycast: r.Anycast(), sourceNAT: r.SourceNAT(), derivedSync: r.DerivedSync(),
		survey: r.Survey(), interfaces: r.InterfaceSysctls(), translates: translates, bypassed: bypassed,
	}
}

// converge reads, decides, writes and reads back.
func (r *Reconciler) converge(
	ctx context.Context, v *spec.IPVSSettings, role Role, needed needs, e extent,
) error {
	originals, otherBoots, err := readOriginals(r.Ledger, r.Identity)
	if err != nil {
		return err
	}

	actual, err := r.read(ctx, v)
	if err != nil {
		return r.unavailable(err)
	}
	if actual.noIPVS != nil {
		r.forgetModule()
	}

	// Derived sync comes first, because a configured one needs its daemons. One that this pass removes is no obstacle: reporting
	// it would end the session, and let the director preempt before it has the connections.
	derivesSync := actual.derived != daemons{}
	removesSync := !hasSync(v) && originals.ownDaemons() && actual.daemons != daemons{}
	if e != ownSysctls && !removesSync {
		derivesSync = r.convergeDerived(ctx, needed.derivedSync && !hasSync(v), actual)
	}
	needed.syncTuning = derivesSync && !hasSync(v) && r.mayTuneSync(actual.numbers)
	obstacle := obstacleToDerived(actual)

	// Compute the desired state.
	configured := requested(v)
	conntrack := r.deriveConntrack(needed, configured, actual.numbers, originals, otherBoots)
	needed.firewall = conntrack != nil && conntrack[0].LeftOut == ""
	maps.Copy(configured, implied(v, needed, actual.numbers))
	restorable := r.restorable(ctx, originals, actual.numbers, configured)
	derived, explained := r.deriveSysctls(ctx, needed.survey, configured, restorable, actual.numbers)
	maps.Copy(configured, derived)

	desired := desiredSettings(v, originals, restorable, role, configured, actual)
	desired.tunedForDerivedSync, desired.derivedNumbers = needed.syncTuning, derived
	if e == ownSysctls {
		desired.daemons = actual.daemons
	}

	// Report external changes.
	if r.tookOver && r.lastApplied == nil && r.DriftPolicy == drift.Report {
		r.lastApplied = appliedByPredecessor(v, actual, desired)
	}
	if r.lastApplied != nil {
		r.watch.Notice(differences(actual, *r.lastApplied), differences(actual, desired), r.DriftPolicy)
	}

	// Record the original values first: a setting that cannot be recorded could never be restored, so it is not changed.
	sync := hasSync(v)
	unrecorded := r.recordOriginals(originals, otherBoots, actual.numbers, configured, sync)

	goal := desired
	if r.DriftPolicy == drift.Report && e != allDifferences {
		goal = keepForeign(r.lastApplied, actual, desired)
	}
	if unrecorded != nil {
		goal = originals.recorded(actual, goal)

		// The entries of the previous boot stand in for the missing ones, so they have to stay in the ledger.
		otherBoots = nil
	}

	// Write, and read back.
	actual, failure := r.write(ctx, v, actual, goal)
	failure = errors.Join(unrecorded, failure)
	for _, f := range implied(v, needed, actual.forbidden).fields() {
		failure = errors.Join(failure, fmt.Errorf("the virtual servers need %s, which the agent may not read: give it access to /proc/sys/net", f.key()))
	}

	if failure == nil {
		r.lastApplied = &desired
	} else {
		r.lastApplied = appliedPart(r.lastApplied, actual, desired)
	}

	// A write of ip_forward overwrites the interfaces' settings, so these come last.
	r.setDerivedSysctls(slices.Concat(conntrack, explained, r.convergeInterfaces(needed, originals)), derived, originals)

	// Report the result, and drop the records of restored settings.
	r.watch.Passed(always, differences(actual, desired), always)
	r.cleanupFailure.Set(errors.Join(
		r.trackImplicitConntrack(originals, needed, actual.numbers, requested(v)),
		originals.forgetRestored(r.Ledger, otherBoots, actual, configured, sync),
	))
	r.observe(actual, desired, failure)

	// This pass may have removed a configured sync, which was in the way.
	if needed.derivedSync && obstacle != "" && obstacleToDerived(actual) == "" {
		r.Trigger()
	}
	return failure
}

// always matches all drift: every pass examines all settings, and none becomes obsolete.
func always(spec.Drift) bool { return true }

// appliedByPredecessor returns the state that the previous process last applied. It had the same desired state, so any
// difference is drift. Daemons that follow a VRRP instance are exempt, because its state may have changed during the
// handover.
func appliedByPredecessor(v *spec.IPVSSettings, actual, desired settings) *settings {
	if syncFollowsInstance(v) {
		desired.daemons = actual.daemons
	}
	return &desired
}

// read returns the current settings. What is missing or forbidden is an error only if v needs it.
func (r *Reconciler) read(ctx context.Context, v *spec.IPVSSettings) (settings, error) {
	// This comes first because it loads the module that has the sysctls.
	kernel, err := r.IPVS.Settings(ctx)
	actual := settings{numbers: numbers{
		timeoutTCP:    int(kernel.Timeouts.TCP / time.Second),
		timeoutTCPFin: int(kernel.Timeouts.TCPFin / time.Second),
		timeoutUDP:    int(kernel.Timeouts.UDP / time.Second),
	}}
	actual.derived, actual.daemons = splitDaemons(kernel)
	switch {
	case ipvs.Unusable(err) && !needsIPVS(v):
		actual = settings{numbers: numbers{}, noIPVS: err}
	case err != nil:
		return settings{}, err
	}

	configured := requested(v)
	actual.forbidden = numbers{}
	for _, f := range sysctls() {
		if actual.noIPVS != nil && !f.isHostWide() {
			continue
		}

		_, isConfigured := configured[f]
		switch value, err := r.readSysctl(f); {
		case err == nil:
			actual.numbers[f] = value
		case errors.Is(err, fs.ErrPermission) && !isConfigured:
			actual.forbidden[f] = 0
		case !absent(err):
			return settings{}, fmt.Errorf("read %s: %w", f.key(), err)
		}
	}
	return actual, nil
}

// write applies the goal and returns the resulting settings. It continues after a failure.
func (r *Reconciler) write(ctx context.Context, v *spec.IPVSSettings, actual, goal settings) (settings, error) {
	writes := 0
	err := errors.Join(
		r.writeSysctls(actual.numbers, goal.numbers, &writes),
		r.writeTimeouts(ctx, actual.numbers, goal.numbers, &writes),
		r.writeDaemons(ctx, actual.daemons, goal.daemons, &writes),
	)
	if writes == 0 {
		return actual, err
	}

	r.counters.Wrote(writes)
	r.Log.Info("changed the IPVS settings", "writes", writes)

	after, unread := r.read(ctx, v)
	if unread != nil {
		return actual, errors.Join(err, unread)
	}
	if left := differences(after, goal); err == nil && len(left) > 0 {
		err = fmt.Errorf("the settings differ from what was written: %s is %s instead of %s", left[0].Field, left[0].Actual, left[0].Want)
	}
	return after, err
}

func (r *Reconciler) writeSysctls(actual, goal numbers, writes *int) error {
	var errs []error
	for _, f := range sysctls() {
		value, wanted := goal[f]
		is, present := actual[f]
		upToDate := present && is == value
		if !wanted || upToDate {
			continue
		}
		if !present {
			errs = append(errs, errors.New(f.missing()))
			continue
		}

		r.Log.Debug("write to the kernel", "command", fmt.Sprintf("sysctl -w %s=%d", f.key(), value))
		*writes++
		if err := r.setSysctl(f, value); err != nil {
			errs = append(errs, fmt.Errorf("set %s to %d: %w", f.key(), value, err))
		}
	}
	return errors.Join(errs...)
}

func (r *Reconciler) writeTimeouts(ctx context.Context, actual, goal numbers, writes *int) error {
	changed := numbers{}
	for _, f := range []field{timeoutTCP, timeoutTCPFin, timeoutUDP} {
		if value, wanted := goal[f]; wanted && actual[f] != value {
			changed[f] = value
		}
	}
	if len(changed) == 0 {
		return nil
	}

	*writes++
	r.Log.Debug("write to the kernel", "command", changed.timeouts().String())
	return r.IPVS.SetTimeouts(ctx, changed.timeouts())
}

// writeDaemons starts daemons before it stops others: a director that takes over receives connections until it sends
// them.
func (r *Reconciler) writeDaemons(ctx context.Context, actual, goal daemons, writes *int) error {
	var errs []error
	for slot, want := range goal.slots() {
		if want != nil {
			errs = append(errs, r.ensureDaemon(ctx, slot, actual.slots()[slot], *want, writes))
		}
	}

	for slot, is := range actual.slots() {
		if is != nil && goal.slots()[slot] == nil {
			r.syncInterfaces[slot] = 0
			errs = append(errs, r.stopDaemon(ctx, *is, writes))
		}
	}
	return errors.Join(errs...)
}

// ensureDaemon makes a daemon run with the desired parameters. It also restarts one whose interface was deleted and
// recreated under the same name: the daemon's sockets are on the deleted one.
func (r *Reconciler) ensureDaemon(
	ctx context.Context, slot int, is *ipvs.SyncDaemon, want ipvs.SyncDaemon, writes *int,
) error {
	index, err := r.syncInterface(want)
	if err != nil {
		return fmt.Errorf("run the %s sync daemon: %w", want.State, err)
	}

	otherInterface := r.syncInterfaces[slot] != 0 && r.syncInterfaces[slot] != index
	if runsAs(is, &want) && !otherInterface {
		r.syncInterfaces[slot] = index
		return nil
	}

	if is != nil {
		if err := r.stopDaemon(ctx, *is, writes); err != nil {
			return err
		}
	}

	r.Log.Debug("write to the kernel", "command", want.String())
	*writes++
	if err := r.IPVS.StartDaemon(ctx, want); err != nil {
		return err
	}

	r.syncInterfaces[slot] = index
	if want.State == ipvs.SyncBackup {
		r.learn()
	}
	r.Log.Info("started a sync daemon", "state", want.State.String(), "interface", want.Interface)
	return nil
}

// learn records that the backup daemon has started to receive connections. Other directors resend each one in every refresh
// period.
func (r *Reconciler) learn() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.desired; hasSync(v) && v.ConnectionSync.Refresh != nil {
		r.learned = time.Now().Add(v.ConnectionSync.Refresh.Std() * 3 / 2)
	}
}

func (r *Reconciler) stopDaemon(ctx context.Context, d ipvs.SyncDaemon, writes *int) error {
	*writes++
	if err := r.IPVS.StopDaemon(ctx, d); err != nil {
		return err
	}
	r.Log.Info("stopped a sync daemon", "state", d.State.String(), "interface", d.Interface)
	return nil
}

// unavailable records that the settings cannot be read.
func (r *Reconciler) unavailable(err error) error {
	r.mu.Lock()
	r.observed = observation{reason: err.Error(), at: time.Now()}
	r.mu.Unlock()

	if errors.Is(err, ipvs.ErrUnavailable) {
		r.forgetModule()
	}
	return err
}

// forgetModule forgets what was applied to an IPVS module that is not loaded now, so that its defaults are not drift.
func (r *Reconciler) forgetModule() {
	r.tookOver = false
	r.syncInterfaces = [2]int{}
	if r.lastApplied != nil {
		r.lastApplied = &settings{numbers: r.lastApplied.numbers.hostWide()}
	}
}
