package vrrp

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Status returns the status of every instance.
func (e *Engine) Status() map[string]spec.VRRPInstanceStatus {
	e.mu.Lock()
	defer e.mu.Unlock()

	all := make(map[string]spec.VRRPInstanceStatus, len(e.instances))
	for name, inst := range e.instances {
		all[name] = inst.status(name, e.scheduler.Now())
	}
	return all
}

// InstanceStatus returns the status of one instance; ok is false if it does not exist.
func (e *Engine) InstanceStatus(name string) (status spec.VRRPInstanceStatus, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()

	inst, ok := e.instances[name]
	if ok {
		status = inst.status(name, e.scheduler.Now())
	}
	return status, ok
}

// States returns the state of every instance.
func (e *Engine) States() map[string]spec.InstanceState {
	e.mu.Lock()
	defer e.mu.Unlock()

	all := make(map[string]spec.InstanceState, len(e.instances))
	for name, inst := range e.instances {
		all[name] = inst.state().State
	}
	return all
}

// status returns the status of an instance. The caller holds mu.
func (i *instance) status(name string, now time.Duration) spec.VRRPInstanceStatus {
	status := spec.VRRPInstanceStatus{VRRPInstanceState: i.state()}
	if i.router != nil {
		status = i.router.status(now)
	}

	if i.linkDown != nil {
		status.WarningFields = append(status.WarningDetails, spec.Warning{
			Code: spec.WarningInterfaceDown, Object: spec.KindVRRPInstance.Named(name),
			Message: fmt.Sprintf("%v, so no adverts are exchanged, and another director may be active too", i.linkDown),
			Fix:     "unless the other director is switched off, restore the link or stop one of the agents",
		}).Fields()
	}

	status.Interface = i.spec.Interface
	l, _ := i.spec.VirtualLink()
	status.VirtualMAC, status.VirtualInterface = l.MAC, l.Name
	return status
}

// state returns the state of an instance, whether it runs yet or not. The caller holds mu.
func (i *instance) state() spec.VRRPInstanceState {
	if i.router == nil {
		return spec.VRRPInstanceState{State: spec.InstanceInitialize, EffectivePriority: i.spec.Priority}
	}
	return *i.router.state.Load()
}
