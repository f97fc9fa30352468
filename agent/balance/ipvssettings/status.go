package ipvssettings

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// observation holds the latest actual and desired settings.
type observation struct {
	readable          bool
	actual, desired   settings
	implicitConntrack bool
	// reason is why the last pass did not apply the desired state, or empty.
	reason string
	// refreshErr is why the latest read since that pass failed, or nil. While it lasts, it is reported instead of reason.
	refreshErr error
	at         time.Time
}

// maxAge is how long the status may use a cached observation. The agent's own changes appear immediately.
const maxAge = time.Second

func (r *Reconciler) observe(actual, desired settings, failure error) {
	implicitConntrack := r.ImplicitConntrack()

	r.mu.Lock()
	defer r.mu.Unlock()

	r.observed = observation{readable: true, actual: actual, desired: desired, implicitConntrack: implicitConntrack, at: time.Now()}
	if failure != nil {
		r.observed.reason = failure.Error()
	}
}

// Status returns the state of the settings and their drift.
func (r *Reconciler) Status(ctx context.Context) (spec.IPVSSettingsState, []spec.Drift) {
	r.refresh(ctx)
	r.mu.Lock()
	o := r.observed
	r.mu.Unlock()

	if o.refreshErr != nil {
		o.reason = o.refreshErr.Error()
	}
	if o.actual.noIPVS != nil && len(o.desired.numbers) == 0 {
		o.readable = false
		o.reason = o.actual.noIPVS.Error()
	}
	if !o.readable {
		return spec.IPVSSettingsState{Reason: o.reason, Sysctls: map[string]int{}}, []spec.Drift{}
	}

	state := spec.IPVSSettingsState{
		Master: daemonState(o.actual.daemons.master),
		Backup: daemonState(o.actual.daemons.backup),
		Timeouts: spec.IPVSTimeouts{
			TCP:    o.actual.numbers.timeout(timeoutTCP),
			TCPFin: o.actual.numbers.timeout(timeoutTCPFin),
			UDP:    o.actual.numbers.timeout(timeoutUDP),
		},
		Sysctls: map[string]int{},
		Reason:  o.reason,

		ImplicitConntrack: o.implicitConntrack,
	}

	for _, f := range sysctls() {
		// The sync period is only one of the two numbers of its sysctl, so it cannot be reported as that sysctl's value.
		// The others are no setting of the resource.
		isOmitted := f == sysctlSyncPeriod || f == sysctlSyncVersion || f == sysctlSyncPersistMode
		if value, present := o.actual.numbers[f]; present && !isOmitted {
			state.Sysctls[f.key()] = value
		}
	}

	return state, differences(o.actual, o.desired)
}

// refresh reads the settings again if the last observation is old, unless a pass is under way.
func (r *Reconciler) refresh(ctx context.Context) {
	if !r.pass.TryLock() {
		return
	}
	defer r.pass.Unlock()

	r.mu.Lock()
	v := r.desired
	old := r.known && time.Since(r.observed.at) >= maxAge
	r.mu.Unlock()
	if !old {
		return
	}

	actual, err := r.read(ctx, v)
	if err != nil && ctx.Err() != nil {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.observed.at = time.Now()
	r.observed.refreshErr = err
	r.observed.readable = err == nil
	if err == nil {
		r.observed.actual = actual
	}
}

func (n numbers) timeout(f field) *spec.Duration {
	seconds, exists := n[f]
	if !exists {
		return nil
	}
	return new(spec.Duration(time.Duration(seconds) * time.Second))
}

func daemonState(d *ipvs.SyncDaemon) *spec.SyncDaemon {
	if d == nil {
		return nil
	}
	return &spec.SyncDaemon{
		Interface: d.Interface, SyncID: int(d.ID), Group: d.Group, Port: int(d.Port), TTL: int(d.TTL),
		MaxLength: int(d.MaxLength),
	}
}
