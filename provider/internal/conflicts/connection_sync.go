package conflicts

import (
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedSync records what the kernel cannot combine: connection sync, and real servers of another address family than
// their service. Terraform may plan either of them first, so each checks for the other.
type plannedSync struct {
	mu         sync.Mutex
	byDirector map[string]spec.Desired
}

// addSettings records planned IPVS settings, and reports planned servers that rule out connection sync.
func (p *plannedSync) addSettings(o Object[spec.IPVSSettings]) (errs spec.FieldErrors) {
	return p.update(o.Directors, func(director string, d *spec.Desired) spec.FieldErrors {
		v := o.Spec(director)
		d.IPVSSettings = &v
		return d.FitIPVSSettings(v).Conflicts
	})
}

// addVirtualServer records a planned service, and reports a sorry server that rules out planned connection sync.
func (p *plannedSync) addVirtualServer(o Object[spec.VirtualServer]) (errs spec.FieldErrors) {
	v := o.Spec("")
	alone := spec.Desired{VirtualServers: map[string]spec.VirtualServer{o.ID.Key: v}}
	return p.update(o.Directors, func(_ string, d *spec.Desired) spec.FieldErrors {
		d.VirtualServers[o.ID.Key] = v
		return syncConflicts(d.IPVSSettings, alone, "/sorry_server")
	})
}

// addRealServer records a planned real server, and reports that it rules out planned connection sync. Its service is
// planned before it, if at all.
func (p *plannedSync) addRealServer(o Object[spec.RealServer]) (errs spec.FieldErrors) {
	key, err := spec.ParseServerKey(o.ID.Key)
	if err != nil {
		return spec.FieldErrors{{Pointer: "/address", Detail: err.Error()}}
	}
	return p.update(o.Directors, func(_ string, d *spec.Desired) spec.FieldErrors {
		d.RealServers.Put(key, o.Spec(""))
		service, ok := d.VirtualServers[key.VirtualServer]
		if !ok {
			return nil
		}
		service.SorryServer = nil
		return syncConflicts(d.IPVSSettings, spec.Desired{
			VirtualServers: map[string]spec.VirtualServer{key.VirtualServer: service},
			RealServers:    spec.Servers[spec.RealServer]{key.VirtualServer: {key.Address: {}}},
		}, "/address")
	})
}

// update calls plan for each of the directors, and returns the errors of the first that has any.
func (p *plannedSync) update(directors []string,
	plan func(director string, d *spec.Desired) spec.FieldErrors,
) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]spec.Desired{}
	}
	for _, name := range directors {
		d, ok := p.byDirector[name]
		if !ok {
			d = d.Clone()
		}
		found := plan(name, &d)
		p.byDirector[name] = d
		if errs == nil {
			errs = found
		}
	}
	return errs
}

// syncConflicts reports why an object and planned settings exclude each other, at the given attribute of the object.
func syncConflicts(settings *spec.IPVSSettings, object spec.Desired, pointer string) spec.FieldErrors {
	if settings == nil {
		return nil
	}
	var errs spec.FieldErrors
	for _, e := range object.FitIPVSSettings(*settings).Conflicts {
		errs = append(errs, spec.FieldError{Pointer: pointer, Detail: e.Detail})
	}
	return errs
}
