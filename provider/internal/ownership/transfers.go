package ownership

import (
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Transfers finds the objects that the current plan takes from one resource and gives to another: a for_each key
// is renamed, a list grows at its front, a virtual server gets another name. For clients it is the same object, so it
// has to stay in service. Terraform may plan either resource first.
type Transfers struct {
	cluster *cluster.Cluster

	mu         sync.Mutex
	byDirector map[string]*directorTransfers
	// changed is closed and replaced whenever another transfer is found.
	changed chan struct{}
	// deadline is when the plan stops waiting for resources that give objects away.
	deadline time.Time
}

// Heir is the resource that has an object after the plan: one in the state, or one that the apply creates.
type Heir struct {
	ID      string
	Creates spec.Fingerprint
}

// maxTransferWait is how long a plan waits in all for resources that give objects away.
const maxTransferWait = time.Second

// NewTransfers returns the transfers of a plan that has not begun.
func NewTransfers(c *cluster.Cluster) *Transfers {
	return &Transfers{cluster: c, byDirector: map[string]*directorTransfers{},
		changed: make(chan struct{})}
}

// AddLeaving records that the plan destroys the resource of an object on a director. servers are the keys of its real servers. It
// returns the transfers that this completes.
func (p *Transfers) AddLeaving(director string, id cluster.ObjectID, owner, endpoint string,
	servers []string,
) []spec.PlanNoteRequest {
	return p.update(director, func(e *directorTransfers) []cluster.ObjectID {
		e.leaving[id] = formerOwner{id: owner}
		ids := []cluster.ObjectID{id}
		for _, key := range servers {
			if server := (cluster.ObjectID{Kind: spec.KindRealServer, Key: key}); server != id {
				e.leaving[server] = formerOwner{owner, true}
				ids = append(ids, server)
			}
		}
		if endpoint != "" {
			e.formerNames[endpoint] = id.Key
			return append(e.detectRename(endpoint), id)
		}
		return ids
	})
}

// AddWanted records that an object exists on a director after the plan. It returns the transfers that this completes.
func (p *Transfers) AddWanted(director string, id cluster.ObjectID, by Heir, endpoint string) []spec.PlanNoteRequest {
	return p.update(director, func(e *directorTransfers) []cluster.ObjectID {
		e.wanted[id] = by
		if id.Kind == spec.KindRealServer {
			e.singles[cluster.NameIn(id.Key)] = append(e.singles[cluster.NameIn(id.Key)], id)
		}
		if endpoint != "" && by.ID == "" {
			e.newNames[endpoint] = id.Key
			return append(e.detectRename(endpoint), id)
		}
		return e.predecessors(id)
	})
}

// WantedBy reports whether the resource with this ID was planned to keep an object.
func (p *Transfers) WantedBy(director string, id cluster.ObjectID, resource string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.byDirector[director]
	return e != nil && resource != "" && e.wanted[id].ID == resource
}

// AddTransferred records a transfer that needs no matching.
func (p *Transfers) AddTransferred(director string, id cluster.ObjectID) {
	p.update(director, func(e *directorTransfers) []cluster.ObjectID {
		e.transferred[id] = true
		return nil
	})
}

func (p *Transfers) update(director string,
	change func(*directorTransfers) []cluster.ObjectID,
) (found []spec.PlanNoteRequest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e, ok := p.byDirector[director]
	if !ok {
		e = &directorTransfers{
			leaving: map[cluster.ObjectID]formerOwner{}, wanted: map[cluster.ObjectID]Heir{}, singles: map[string][]cluster.ObjectID{},
			matched: map[transfer]bool{}, transferred: map[cluster.ObjectID]bool{},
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

// AddRename records that an object is renamed in place, and returns the transfers that this completes. Only the real
// servers of a virtual server can be affected, because their keys contain its name.
func (p *Transfers) AddRename(director string, former cluster.ObjectID, name string) []spec.PlanNoteRequest {
	if former.Kind != spec.KindVirtualServer {
		return nil
	}
	return p.update(director, func(e *directorTransfers) []cluster.ObjectID {
		e.renamedTo[former.Key] = name
		return e.leavingWith(former.Key)
	})
}

// AwaitTransfer reports whether one of these objects of a director passes on. The resource that gives it away may be planned
// later, so it waits for a moment. With one slot (-parallelism=1) that resource cannot be planned meanwhile, which is
// why the wait is short.
func (p *Transfers) AwaitTransfer(director string, ids ...cluster.ObjectID) bool {
	p.mu.Lock()
	if p.deadline.IsZero() {
		p.deadline = time.Now().Add(maxTransferWait)
	}
	timeout := time.After(time.Until(p.deadline))
	p.mu.Unlock()
	for {
		p.mu.Lock()
		passed, news := p.byDirector[director] != nil && slices.ContainsFunc(ids, func(id cluster.ObjectID) bool {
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
