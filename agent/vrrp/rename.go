package vrrp

import (
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// label is the name of an instance, and a logger that includes it in each line.
type label struct {
	name string
	log  *slog.Logger
}

func (r *virtualRouter) setName(name string, log *slog.Logger) {
	r.label.Store(&label{name, log.With("instance", name, "virtual_router_id", r.vrid, "interface", r.iface)})
}

func (r *virtualRouter) name() string { return r.label.Load().name }

func (r *virtualRouter) log() *slog.Logger { return r.label.Load().log }

// identity identifies a virtual router on the network.
type identity struct {
	on   interfaceFamily
	vrid int
}

func identityOf(v spec.VRRPInstance) identity {
	return identity{interfaceFamily{v.Interface, v.Family()}, v.VirtualRouterID}
}

// applyRenames applies the renames in the next configuration whose old and new names are both in changed. A renamed virtual
// router keeps its state. The caller holds mu.
func (e *Engine) applyRenames(next map[string]spec.VRRPInstance, changed []string) {
	fresh := map[identity]string{}
	for _, name := range changed {
		v, wanted := next[name]
		if _, known := e.instances[name]; wanted && !known {
			fresh[identityOf(v)] = name
		}
	}
	if len(fresh) == 0 {
		return
	}

	for _, former := range changed {
		inst, known := e.instances[former]
		if _, stays := next[former]; stays || !known {
			continue
		}
		name, renamed := fresh[identityOf(inst.spec)]
		if !renamed {
			continue
		}

		delete(e.instances, former)
		e.instances[name] = inst
		e.holds.rename(former, name)

		if r := inst.router; r != nil && e.loop != nil {
			r.setName(name, e.Log)
			slot := e.lastAdvertOf(name, inst)
			e.loop.Post(func() { r.moveLastAdvert(slot) })
			e.loop.Flush()
		}
	}
}

// lastAdvertOf returns the slot for the time of an instance's last advert.
func (e *Engine) lastAdvertOf(name string, inst *instance) *atomic.Int64 {
	return e.Timestamps.slot(fmt.Sprintf("%s %s %d", name, inst.spec.Interface, inst.spec.VirtualRouterID))
}

// moveLastAdvert moves the time of the last advert to where the next process looks for it. It is called on the event loop.
func (r *virtualRouter) moveLastAdvert(to *atomic.Int64) {
	if to == r.lastAdvert {
		return
	}

	to.Store(r.lastAdvert.Load())
	r.lastAdvert.Store(0)
	r.lastAdvert = to
}
