package provider

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedTransfers finds the objects that the current plan takes from one resource and gives to another: a for_each key
// is renamed, a list grows at its front, a virtual server gets another name. For clients it is the same object, so it
// has to stay in service. Terraform may plan either resource first.
type plannedTransfers struct {
	cluster *cluster

	mu         sync.Mutex
	byDirector map[string]*directorTransfers
	// changed is closed and replaced whenever another transfer is found.
	changed chan struct{}
	// deadline is when the plan stops waiting for resources that give objects away.
	deadline time.Time
}

// directorTransfers holds the transfers at one director.
type directorTransfers struct {
	// leaving has the objects whose resources the plan destroys, with their owners.
	leaving map[objectID]formerOwner
	// wanted has the objects that exist after the plan. singles lists the real servers among them by virtual server.
	wanted  map[objectID]heir
	singles map[string][]objectID
	// matched has the transfers that were found, and transferred the objects at both of their ends.
	matched     map[transfer]bool
	transferred map[objectID]bool
	// formerNames and newNames have the names of virtual servers before and after the plan, by endpoint. renamedTo
	// leads from the former name to the new one.
	formerNames, newNames, renamedTo map[string]string
}

// heir is the resource that has an object after the plan: one in the state, or one that the apply creates.
type heir struct {
	id      string
	creates spec.Fingerprint
}

type transfer struct {
	from objectID
	to   heir
}

// formerOwner is the owner that gives an object away.
type formerOwner struct {
	id string
	// grouped says that the object is a real server and the owner has the whole group.
	grouped bool
}

// maxTransferWait is how long a plan waits in all for resources that give objects away.
const maxTransferWait = time.Second

// newPlannedTransfers returns the transfers of a plan that has not begun.
func newPlannedTransfers(c *cluster) *plannedTransfers {
	return &plannedTransfers{cluster: c, byDirector: map[string]*directorTransfers{},
		changed: make(chan struct{})}
}

// addLeaving records that the plan destroys the resource of an object on a director. servers are the keys of its real servers. It
// returns the transfers that this completes.
func (p *plannedTransfers) addLeaving(director string, id objectID, owner, endpoint string,
	servers []string,
) []spec.PlanNoteRequest {
	return p.update(director, func(e *directorTransfers) []objectID {
		e.leaving[id] = formerOwner{id: owner}
		ids := []objectID{id}
		for _, key := range servers {
			if server := (objectID{spec.KindRealServer, key}); server != id {
				e.leaving[server] = formerOwner{owner, true}
				ids = append(ids, server)
			}
		}
		if endpoint != "" {
			e.formerNames[endpoint] = id.key
			return append(e.detectRename(endpoint), id)
		}
		return ids
	})
}

// addWanted records that an object exists on a director after the plan. It returns the transfers that this completes.
func (p *plannedTransfers) addWanted(director string, id objectID, by heir, endpoint string) []spec.PlanNoteRequest {
	return p.update(director, func(e *directorTransfers) []objectID {
		e.wanted[id] = by
		if id.kind == spec.KindRealServer {
			e.singles[nameIn(id.key)] = append(e.singles[nameIn(id.key)], id)
		}
		if endpoint != "" && by.id == "" {
			e.newNames[endpoint] = id.key
			return append(e.detectRename(endpoint), id)
		}
		return e.predecessors(id)
	})
}

// wantedBy reports whether the resource with this ID was planned to keep an object.
func (p *plannedTransfers) wantedBy(director string, id objectID, resource string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.byDirector[director]
	return e != nil && resource != "" && e.wanted[id].id == resource
}

// addTransferred records a transfer that needs no matching.
func (p *plannedTransfers) addTransferred(director string, id objectID) {
	p.update(director, func(e *directorTransfers) []objectID {
		e.transferred[id] = true
		return nil
	})
}

func (p *plannedTransfers) update(director string,
	change func(*directorTransfers) []objectID,
) (found []spec.PlanNoteRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e, ok := p.byDirector[director]
	if !ok {
		e = &directorTransfers{
			leaving: map[objectID]formerOwner{}, wanted: map[objectID]heir{}, singles: map[string][]objectID{},
			matched: map[transfer]bool{}, transferred: map[objectID]bool{},
			formerNames: map[string]string{}, newNames: map[string]string{}, renamedTo: map[string]string{},
		}
		p.byDirector[director] = e
	}
	for _, id := range change(e) {
		found = append(found, e.match(id)...)
	}
	if found != nil {
		close(p.changed)
		p.changed = make(chan struct{})
	}
	return found
}

// addRename records that an object is renamed in place, and returns the transfers that this completes. Only the real
// servers of a virtual server can be affected, because their keys contain its name.
func (p *plannedTransfers) addRename(director string, former objectID, name string) []spec.PlanNoteRequest {
	if former.kind != spec.KindVirtualServer {
		return nil
	}
	return p.update(director, func(e *directorTransfers) []objectID {
		e.renamedTo[former.key] = name
		return e.leavingWith(former.key)
	})
}

// detectRename finds out whether the virtual server of an endpoint gets another name. It returns the leaving objects
// that may pass on with it.
func (e *directorTransfers) detectRename(endpoint string) []objectID {
	before, after := e.formerNames[endpoint], e.newNames[endpoint]
	if before == "" || after == "" || before == after {
		return nil
	}
	e.renamedTo[before] = after
	return e.leavingWith(before)
}

// leavingWith returns the leaving objects of a virtual server.
func (e *directorTransfers) leavingWith(service string) (ids []objectID) {
	for id := range e.leaving {
		if id.key == service || strings.HasPrefix(id.key, service+"/") {
			ids = append(ids, id)
		}
	}
	return ids
}

// predecessors returns the objects that a wanted one may replace.
func (e *directorTransfers) predecessors(id objectID) (ids []objectID) {
	service, rest, _ := strings.Cut(id.key, "/")
	names := []string{service}
	for before, after := range e.renamedTo {
		if after == service {
			names = append(names, before)
		}
	}
	for _, name := range names {
		ids = append(ids, objectID{id.kind, joinKey(name, rest)})
		switch id.kind {
		case spec.KindRealServer:
			ids = append(ids, objectID{spec.KindRealServerGroup, name})
		case spec.KindRealServerGroup:
			for other := range e.leaving {
				if other.kind == spec.KindRealServer && strings.HasPrefix(other.key, name+"/") {
					ids = append(ids, other)
				}
			}
		}
	}
	return ids
}

// successors returns the objects that may replace a leaving one.
func (e *directorTransfers) successors(id objectID) []objectID {
	heirs := []objectID{id}
	if !slices.Contains([]spec.Kind{spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup}, id.kind) {
		return heirs
	}
	service, rest, _ := strings.Cut(id.key, "/")
	names := []string{service}
	if after, renamed := e.renamedTo[service]; renamed {
		heirs, names = append(heirs, objectID{id.kind, joinKey(after, rest)}), append(names, after)
	}
	for _, name := range names {
		switch {
		case id.kind == spec.KindRealServerGroup:
			heirs = append(heirs, e.singles[name]...)
		case id.kind == spec.KindRealServer && !e.leaving[id].grouped:
			heirs = append(heirs, objectID{spec.KindRealServerGroup, name})
		}
	}
	return heirs
}

// match returns the new transfers of a leaving object. A group has one for each single server that replaces it, since
// any of them may be created first.
func (e *directorTransfers) match(id objectID) (found []spec.PlanNoteRequest) {
	from, leaves := e.leaving[id]
	if !leaves {
		return nil
	}
	for _, next := range e.successors(id) {
		to, wanted := e.wanted[next]
		if !wanted || e.matched[transfer{id, to}] {
			continue
		}
		e.matched[transfer{id, to}], e.transferred[id], e.transferred[next] = true, true, true
		intent := spec.PlanIntent{Destroys: true, Owner: from.id, Keeps: true, Creates: to.creates,
			Ungroup: id.kind == spec.KindRealServerGroup && next.kind != id.kind}
		if next.kind == id.kind && !from.grouped {
			intent.To = to.id // a resource of another kind always writes the object, even after an import
		}
		found = append(found, newNote(id, intent))
	}
	return found
}

func joinKey(service, rest string) string {
	if rest == "" {
		return service
	}
	return service + "/" + rest
}

// awaitTransfer reports whether one of these objects of a director passes on. The resource that gives it away may be planned
// later, so it waits for a moment. With one slot (-parallelism=1) that resource cannot be planned meanwhile, which is
// why the wait is short.
func (p *plannedTransfers) awaitTransfer(director string, ids ...objectID) bool {
	p.mu.Lock()
	if p.deadline.IsZero() {
		p.deadline = time.Now().Add(maxTransferWait)
	}
	timeout := time.After(time.Until(p.deadline))
	p.mu.Unlock()
	for {
		p.mu.Lock()
		passed, news := p.byDirector[director] != nil && slices.ContainsFunc(ids, func(id objectID) bool {
			return p.byDirector[director].transferred[id]
		}), p.changed
		p.mu.Unlock()
		if passed {
			return true
		}
		select {
		case <-news:
		case <-timeout:
			return false
		}
	}
}
