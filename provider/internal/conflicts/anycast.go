package conflicts

import (
	"fmt"
	"net/netip"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedAnycast records what anycast addresses exclude, by director. Terraform may plan either of two objects first.
type plannedAnycast struct {
	mu         sync.Mutex
	byDirector map[string]spec.Desired
	// routerIDs has the BGP identifier of each director that configures one.
	routerIDs map[string]netip.Addr
}

// addToAnycast records an object of any kind, and reports conflicts between it and anycast addresses of the same plan.
func addToAnycast[Spec any](p *plannedAnycast, o Object[Spec]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]spec.Desired{}
	}
	for _, name := range o.Directors {
		v := o.Spec(name)
		found := p.byDirector[name].AnycastConflicts(o.ID.Key, v)
		if d, err := p.byDirector[name].With(spec.Change{Kind: o.ID.Kind, Key: o.ID.Key, Value: v}); err == nil {
			p.byDirector[name] = d
		}
		if errs == nil {
			errs = found
		}
	}
	for i, e := range errs {
		errs[i].Pointer = o.Pointer("", e.Pointer)
		if strings.HasPrefix(e.Pointer, spec.PointerToServers) {
			errs[i].Pointer = ""
		}
	}
	return errs
}

// addRouterID reports a peer that gives a director another BGP identifier than a peer planned before.
func (p *plannedAnycast) addRouterID(o Object[spec.BGPPeer]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.routerIDs == nil {
		p.routerIDs = map[string]netip.Addr{}
	}
	for _, director := range o.Directors {
		switch id, other := o.Spec(director).RouterID, p.routerIDs[director]; {
		case !other.IsValid():
			p.routerIDs[director] = id
		case id.IsValid() && id != other:
			errs = append(errs, spec.FieldError{Pointer: o.Pointer(director, "/router_id"), Detail: fmt.Sprintf(
				"another BGP peer sets the router ID of %s to %s: a director has only one", director, other)})
		}
	}
	return errs
}
