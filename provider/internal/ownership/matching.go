package ownership

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// directorTransfers holds the transfers at one director.
type directorTransfers struct {
	*plan.Director
	// singles lists the wanted real servers by virtual server.
	singles map[string][]cluster.ObjectID
	// matched has the transfers that were found, and transferred the objects at both of their ends.
	matched     map[transfer]bool
	transferred map[cluster.ObjectID]bool
	// formerNames and newNames have the names of virtual servers before and after the plan, by endpoint.
	formerNames, newNames map[string]string
}

type transfer struct {
	from cluster.ObjectID
	to   Heir
}

// detectRename detects whether the virtual server of an endpoint is renamed. It returns the leaving objects that may pass on
// with it.
func (e *directorTransfers) detectRename(endpoint string) []cluster.ObjectID {
	before, after := e.formerNames[endpoint], e.newNames[endpoint]
	if before == "" || after == "" || before == after {
		return nil
	}
	e.SetName(plan.Service(before), plan.Name{Key: after, Succeeds: true})
	return e.leavingWith(before)
}

// leavingWith returns the leaving objects of a virtual server.
func (e *directorTransfers) leavingWith(service string) (ids []cluster.ObjectID) {
	for id := range e.Leaving {
		if id.Key == service || strings.HasPrefix(id.Key, service+"/") {
			ids = append(ids, id)
		}
	}
	return ids
}

// predecessors returns the objects that a wanted one may replace.
func (e *directorTransfers) predecessors(id cluster.ObjectID) (ids []cluster.ObjectID) {
	service, rest, _ := strings.Cut(id.Key, "/")
	names := []string{service}
	if before := e.PresentName(plan.Service(service)).Key; before != "" && before != service {
		names = append(names, before)
	}
	for _, name := range names {
		ids = append(ids, cluster.ObjectID{Kind: id.Kind, Key: cluster.JoinKey(name, rest)})
		switch id.Kind {
		case spec.KindRealServer:
			ids = append(ids, cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: name})
		case spec.KindRealServerGroup:
			for other := range e.Leaving {
				if other.Kind == spec.KindRealServer && strings.HasPrefix(other.Key, name+"/") {
					ids = append(ids, other)
				}
			}
		}
	}
	return ids
}

// successors returns the objects that may replace a leaving one.
func (e *directorTransfers) successors(id cluster.ObjectID) []cluster.ObjectID {
	heirs := []cluster.ObjectID{id}
	if !slices.Contains([]spec.Kind{spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup}, id.Kind) {
		return heirs
	}
	service, rest, _ := strings.Cut(id.Key, "/")
	names := []string{service}
	if after := e.PlannedName(plan.Service(service)).Key; after != "" {
		heirs, names = append(heirs, cluster.ObjectID{Kind: id.Kind, Key: cluster.JoinKey(after, rest)}), append(names, after)
	}
	for _, name := range names {
		switch {
		case id.Kind == spec.KindRealServerGroup:
			heirs = append(heirs, e.singles[name]...)
		case id.Kind == spec.KindRealServer && !e.Leaving[id].Grouped:
			heirs = append(heirs, cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: name})
		}
	}
	return heirs
}

// match returns the new transfers of a leaving object. A group has one for each single server that replaces it, since
// any of them may be created first.
func (e *directorTransfers) match(id cluster.ObjectID) (found []spec.PlanNoteRequest) {
	from, leaves := e.Leaving[id]
	if !leaves {
		return nil
	}
	for _, next := range e.successors(id) {
		to, wanted := e.Wanted[next]
		if !wanted || e.matched[transfer{id, to}] {
			continue
		}
		e.matched[transfer{id, to}], e.transferred[id], e.transferred[next] = true, true, true
		intent := spec.PlanIntent{Destroys: true, Owner: from.ID, Keeps: true, Creates: to.Creates,
			Ungroup: id.Kind == spec.KindRealServerGroup && next.Kind != id.Kind}
		if next.Kind == id.Kind && !from.Grouped {
			intent.To = to.ID // a resource of another kind always writes the object, even after an import
		}
		found = append(found, NewNote(id, intent))
	}
	return found
}
