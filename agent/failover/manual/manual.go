// Package manual remembers the failovers that an operator has requested, so that a restart of the agent does not undo them. The
// VRRP engine decides when a failover ends. A reboot ends it too, so that a host which was shut down for maintenance returns.
package manual

import (
	"errors"
	"log/slog"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Record is the failover of one virtual router. It has no name, because a rename does not end a failover.
type Record struct {
	Boot            string      `json:"boot"`
	Interface       string      `json:"interface"`
	Family          spec.Family `json:"family"`
	VirtualRouterID int         `json:"virtual_router_id"`
}

// Ledger keeps the records on disk.
type Ledger interface {
	Entries() ([]Record, error)
	Record(...Record) error
	Forget(...Record) error
}

// Failovers is safe for concurrent use. All exported fields are required.
type Failovers struct {
	Ledger Ledger
	// Boot identifies this boot and network namespace.
	Boot string
	// Instances returns the running VRRP instances, and IsFailedOver whether a failover keeps one from preempting.
	Instances    func() map[string]spec.VRRPInstance
	IsFailedOver func(instance string) bool
	Log          *slog.Logger

	// mu keeps a failover from being recorded after its end.
	mu sync.Mutex
}

// Has reports whether an instance was failed over before this process started it.
func (f *Failovers) Has(v spec.VRRPInstance) bool {
	recorded, _ := f.Ledger.Entries() // the next update logs the error
	return slices.Contains(recorded, f.recordOf(v))
}

// Begun records the failover of an instance and its sync group, unless it has ended already.
func (f *Failovers) Begun(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	instances := f.Instances()
	group := instances[name].SyncGroup

	var records []Record
	for member, v := range instances {
		isInGroup := group != "" && v.SyncGroup == group
		if (member == name || isInGroup) && f.IsFailedOver(member) {
			records = append(records, f.recordOf(v))
		}
	}

	if err := f.Ledger.Record(records...); err != nil {
		f.Log.Warn("cannot store the failover, so a restart of the agent would undo it", "instance", name, "error", err)
	}
}

// TakeOver makes the records agree with the failovers that an in-place upgrade has handed over. The previous process cannot
// write the ledger during the handover, so a failover may have begun or ended without a record.
func (f *Failovers) TakeOver() {
	continuing := map[string]spec.VRRPInstance{}
	for name, v := range f.Instances() {
		if f.IsFailedOver(name) {
			continuing[name] = v
			f.Begun(name)
		}
	}
	f.SetInstances(continuing)
}

// Observe forgets a failover that has ended.
func (f *Failovers) Observe(e spec.Event) {
	if e.Kind != spec.KindVRRPInstance || e.Type != spec.EventFailoverEnded {
		return
	}

	// Events are delivered late, so another failover may have begun.
	v, exists := f.Instances()[e.Name]
	f.forget(func(r Record) bool { return exists && r == f.recordOf(v) && !f.IsFailedOver(e.Name) })
}

// SetInstances forgets the failovers of earlier boots, and of virtual routers that are gone.
func (f *Failovers) SetInstances(instances map[string]spec.VRRPInstance) {
	f.forget(func(r Record) bool {
		for _, v := range instances {
			if r == f.recordOf(v) {
				return false
			}
		}
		return true
	})
}

func (f *Failovers) forget(hasEnded func(Record) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	recorded, err := f.Ledger.Entries()
	if ended := slices.DeleteFunc(recorded, func(r Record) bool { return !hasEnded(r) }); len(ended) > 0 {
		err = errors.Join(err, f.Ledger.Forget(ended...))
	}
	if err != nil {
		f.Log.Warn("cannot store the end of a failover, so a restart of the agent may resume it", "error", err)
	}
}

func (f *Failovers) recordOf(v spec.VRRPInstance) Record {
	return Record{Boot: f.Boot, Interface: v.Interface, Family: v.Family(), VirtualRouterID: v.VirtualRouterID}
}
