package ownership

import (
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// directorTransfers has the transfers on one director. Entries are never removed, and each transfer is reported once, when
// the second of its two resources is planned. The lock of the planned state guards it.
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
func (t *directorTransfers) detectRename(endpoint string) []cluster.ObjectID {
	before, after := t.formerNames[endpoint], t.newNames[endpoint]
	if before == "" || after == "" || before == after {
		return nil
	}

	t.SetName(plan.Service(before), plan.Name{Key: after, Succeeds: true})
	return t.leavingWith(before)
}

// leavingWith returns the leaving objects of a virtual server.
func (t *directorTransfers) leavingWith(service string) (ids []cluster.ObjectID) {
	for id := range t.Leaving {
		if id.Key == service || strings.HasPrefix(id.Key, service+"/") {
			ids = append(ids, id)
		}
	}
	return ids
}

// predecessors returns the objects that a wanted one may replace.
func (t *directorTransfers) predecessors(id cluster.ObjectID) (ids []cluster.ObjectID) {
	service, rest, _ := strings.Cut(id.Key, "/")
	names := []string{service}
	if before := t.PresentName(plan.Service(service)).Key; before != "" && before != service {
		names = append(names, before)
	}

	for _, name := range names {
		ids = append(ids, cluster.ObjectID{Kind: id.Kind, Key: cluster.JoinKey(name, rest)})
		switch id.Kind {
		case spec.KindRealServer:
			ids = append(ids, cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: name})
		case spec.KindRealServerGroup:
			for other := range t.Leaving {
				if other.Kind == spec.KindRealServer && strings.HasPrefix(other.Key, name+"/") {
					ids = append(ids, other)
				}
			}
		}
	}
	return ids
}

// successors returns the objects that may replace a leaving one.
func (t *directorTransfers) successors(id cluster.ObjectID) []cluster.ObjectID {
	heirs := []cluster.ObjectID{id}
	if !slices.Contains([]spec.Kind{spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup}, id.Kind) {
		return heirs
	}

	service, rest, _ := strings.Cut(id.Key, "/")
	names := []string{service}
	if after := t.PlannedName(plan.Service(service)).Key; after != "" {
		heirs = append(heirs, cluster.ObjectID{Kind: id.Kind, Key: cluster.JoinKey(after, rest)})
		names = append(names, after)
	}

	for _, name := range names {
		switch {
		case id.Kind == spec.KindRealServerGroup:
			heirs = append(heirs, t.singles[name]...)
		case id.Kind == spec.KindRealServer && !t.Leaving[id].Grouped:
			heirs = append(heirs, cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: name})
		}
	}
	return heirs
}

// match returns the new transfers of a leaving object. A group has one for each single server that replaces it, since
// any of them may be created first.
func (t *directorTransfers) match(id cluster.ObjectID) (found []spec.PlanNoteRequest) {
	from, leaves := t.Leaving[id]
	if !leaves {
		return nil
	}

	for _, next := range t.successors(id) {
		to, wanted := t.Wanted[next]
		if !wanted || t.matched[transfer{id, to}] {
			continue
		}

		t.matched[transfer{id, to}] = true
		t.transferred[id] = true
		t.transferred[next] = true

		intent := spec.PlanIntent{
			Destroys: true,
			Owner:    from.ID,
			Keeps:    true,
			Creates:  to.Creates,
			Ungroup:  id.Kind == spec.KindRealServerGroup && next.Kind != id.Kind,
		}

		// A resource of another kind need not be named, because it always writes the object, even after an import.
		if next.Kind == id.Kind && !from.Grouped {
			intent.To = to.ID
		}
		found = append(found, NewNote(id, intent))
	}
	return found
}
