package ownership

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// Transfers finds the objects that the current plan takes from one resource and gives to another: a for_each key is renamed,
// a list grows at its front, a virtual server is renamed. For clients it is the same object, so it has to stay in service.
// Terraform may plan either resource first.
type Transfers struct {
	cluster *cluster.Cluster

	// The state's lock guards the other fields.
	state *plan.State

	byDirector map[string]*directorTransfers
	// changed is closed and replaced whenever another transfer is found.
	changed chan struct{}
	// deadline is when the plan stops waiting for resources that give objects away. The first wait sets it for all.
	deadline time.Time
}

// Heir is the resource that has an object after the plan.
type Heir = plan.Heir

// NewTransfers returns the transfers of a plan that has not begun.
func NewTransfers(c *cluster.Cluster, state *plan.State) *Transfers {
	return &Transfers{
		cluster:    c,
		state:      state,
		byDirector: map[string]*directorTransfers{},
		changed:    make(chan struct{}),
	}
}

// AddLeaving records that the plan destroys the resource of an object on a director. servers are the keys of its real servers. It
// returns the transfers that this completes.
func (p *Transfers) AddLeaving(director string, id cluster.ObjectID, owner, endpoint string,
	servers []string,
) []spec.PlanNoteRequest {
	return p.update(director, func(t *directorTransfers) []cluster.ObjectID {
		t.Leaving[id] = plan.FormerOwner{ID: owner}
		ids := []cluster.ObjectID{id}
		for _, key := range servers {
			if server := (cluster.ObjectID{Kind: spec.KindRealServer, Key: key}); server != id {
				t.Leaving[server] = plan.FormerOwner{ID: owner, Grouped: true}
				ids = append(ids, server)
			}
		}

		if endpoint != "" {
			t.formerNames[endpoint] = id.Key
			return append(t.detectRename(endpoint), id)
		}
		return ids
	})
}

// AddWanted records that an object exists on a director after the plan. It returns the transfers that this completes.
func (p *Transfers) AddWanted(director string, id cluster.ObjectID, by Heir, endpoint string) []spec.PlanNoteRequest {
	return p.update(director, func(t *directorTransfers) []cluster.ObjectID {
		t.Wanted[id] = by
		if id.Kind == spec.KindRealServer {
			service := cluster.NameIn(id.Key)
			t.singles[service] = append(t.singles[service], id)
		}

		// Only a new resource can take a virtual server over under another name.
		if endpoint != "" && by.ID == "" {
			t.newNames[endpoint] = id.Key
			return append(t.detectRename(endpoint), id)
		}
		return t.predecessors(id)
	})
}

// WantedBy reports whether the resource with this ID was planned to keep an object.
func (p *Transfers) WantedBy(director string, id cluster.ObjectID, resource string) (wanted bool) {
	p.state.Update(func(all plan.Directors) {
		wanted = resource != "" && all.On(director).Wanted[id].ID == resource
	})
	return wanted
}

// AddTransferred records a transfer that needs no matching.
func (p *Transfers) AddTransferred(director string, id cluster.ObjectID) {
	p.update(director, func(t *directorTransfers) []cluster.ObjectID {
		t.transferred[id] = true
		return nil
	})
}

// update calls change under the lock, and returns the new transfers of the objects that change lists. It wakes the callers
// of AwaitTransfer if there are any.
func (p *Transfers) update(director string, change func(*directorTransfers) []cluster.ObjectID) (found []spec.PlanNoteRequest) {
	p.state.Update(func(all plan.Directors) {
		if p.byDirector[director] == nil {
			p.byDirector[director] = &directorTransfers{
				Director:    all.On(director),
				singles:     map[string][]cluster.ObjectID{},
				matched:     map[transfer]bool{},
				transferred: map[cluster.ObjectID]bool{},
				formerNames: map[string]string{},
				newNames:    map[string]string{},
			}
		}

		t := p.byDirector[director]
		for _, id := range change(t) {
			found = append(found, t.match(id)...)
		}

		if found != nil {
			close(p.changed)
			p.changed = make(chan struct{})
		}
	})
	return found
}

// AddRename records that an object is renamed in place, and returns the transfers that this completes. Only the real
// servers of a virtual server can be affected, because their keys contain its name.
func (p *Transfers) AddRename(director string, former cluster.ObjectID, name string) []spec.PlanNoteRequest {
	return p.update(director, func(t *directorTransfers) []cluster.ObjectID {
		t.SetName(former, plan.Name{Key: name})
		if former.Kind != spec.KindVirtualServer {
			return nil
		}
		return t.leavingWith(former.Key)
	})
}

// AwaitTransfer reports whether an object of a director passes on. The resource that gives it away may be planned
// later, so it waits for a moment. With one slot (-parallelism=1) that resource cannot be planned meanwhile, which is
// why the wait is short.
func (p *Transfers) AwaitTransfer(ctx context.Context, director string, id cluster.ObjectID) bool {
	var deadline time.Time
	p.state.Update(func(plan.Directors) {
		if p.deadline.IsZero() {
			p.deadline = time.Now().Add(p.state.Pause())
		}
		deadline = p.deadline
	})

	transferred, changed := p.isTransferred(director, id)
	left := time.Until(deadline)
	if transferred || left <= 0 {
		return transferred
	}

	other := wait.For{
		What:      "Terraform to plan another resource that has " + id.Kind.Named(id.Key).String(),
		Directors: []string{director}, Limit: left,
	}
	isFound := func() (bool, error) {
		transferred, changed = p.isTransferred(director, id)
		return transferred, nil
	}

	err := other.UntilWith(ctx, isFound, func() bool {
		select {
		case <-changed:
			return true
		case <-time.After(time.Until(deadline)):
			return false
		}
	})
	return err == nil
}

// isTransferred reports whether an object is known to pass on. changed is closed when that may have changed.
func (p *Transfers) isTransferred(director string, id cluster.ObjectID) (transferred bool, changed <-chan struct{}) {
	p.state.Update(func(plan.Directors) {
		changed = p.changed
		if t := p.byDirector[director]; t != nil {
			transferred = t.transferred[id]
		}
	})
	return transferred, changed
}
