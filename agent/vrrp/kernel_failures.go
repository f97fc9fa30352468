package vrrp

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kernelTask is a job of the addressReconciler that can fail without putting the instance in the fault state.
type kernelTask int

const (
	addRoutes kernelTask = iota
	addRules
	removeUnwanted
	announceVIPs
	kernelTasks // their number
)

func (t kernelTask) String() string {
	return [...]string{
		addRoutes:      "add the virtual routes",
		addRules:       "add the virtual rules",
		removeUnwanted: "remove virtual addresses and routes",
		announceVIPs:   "announce the virtual addresses",
	}[t]
}

// persistsAfter outlasts the failures of a takeover, such as that of a route that needs the VIP of another instance.
const persistsAfter = 2 * time.Second

// kernelFailures has the tasks of an instance whose last attempt has failed. The event loop never takes mu.
type kernelFailures struct {
	mu     sync.Mutex
	byTask [kernelTasks]kernelFailure
}

// kernelFailure is an unbroken series of failed attempts, or zero. Only another attempt proves that a failure persists.
type kernelFailure struct {
	err         error
	first, last time.Time
}

func (f *kernelFailures) record(task kernelTask, err error, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()

	switch series := &f.byTask[task]; {
	case err == nil:
		*series = kernelFailure{}
	case series.err == nil:
		*series = kernelFailure{err: err, first: now, last: now}
	default:
		series.err, series.last = err, now
	}
}

// warnings reports the failures that persist.
func (f *kernelFailures) warnings() (all spec.Warnings) {
	for task := range kernelTasks {
		if series := f.of(task); series.last.Sub(series.first) >= persistsAfter {
			all = append(all, task.warnings(series.err)...)
		}
	}
	return all
}

func (f *kernelFailures) of(task kernelTask) kernelFailure {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byTask[task]
}

// warnings describes the first of the errors that err joins. Hundreds of routes may fail for one reason.
func (t kernelTask) warnings(err error) spec.Warnings {
	if err == nil {
		return nil
	}
	if route, found := errors.AsType[*spec.RouteError](err); found && !route.Route.OwnSource {
		return spec.Warnings{route.Warning()}
	}

	first, _, _ := strings.Cut(err.Error(), "\n")
	w := spec.Warning{Code: spec.WarningKernelRejects, Message: fmt.Sprintf("the agent cannot %s (%s)", t, first)}
	if t == addRules {
		w.Code, w.Pointer = spec.WarningRuleMissing, "/virtual_rules"
		return spec.Warnings{w.InspectWith("check the rule, and that the kernel supports policy routing for its family", "ip rule")}
	}
	return spec.Warnings{w.InspectWith("check the interface and the agent's capabilities", "journalctl -u lvs-agent -n 50")}
}

func (r *virtualRouter) attempted(task kernelTask, err error) {
	r.kernelFailures.record(task, err, time.Now())
	if err != nil {
		r.warn(task.String(), err)
	}
}

// RoutingFailures reports the routes and rules of an instance that the last attempt did not install. Unlike the status, it
// does not wait for a failure to persist.
func (e *Engine) RoutingFailures(name string) (all spec.Warnings) {
	e.mu.Lock()
	defer e.mu.Unlock()

	inst := e.instances[name]
	if inst == nil || inst.router == nil {
		return nil
	}
	for _, task := range []kernelTask{addRoutes, addRules} {
		all = append(all, task.warnings(inst.router.kernelFailures.of(task).err)...)
	}
	return all
}
