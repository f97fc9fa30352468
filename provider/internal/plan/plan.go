// Package plan holds the planned state: the spec, owner and name that each object has on each director after the apply.
// Terraform presents one resource at a time and in any order, so the state grows during the plan. The directors' snapshots
// are the state before it.
package plan

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// State is the planned state of a cluster. The zero value is empty. Its lock is held only within its methods.
type State struct {
	pause time.Duration

	mu        sync.Mutex
	directors Directors
	outlook
}

// NewState returns an empty state with its own Pause. 0 means the default.
func NewState(pause time.Duration) *State { return &State{pause: pause} }

// Pause returns how long a resource waits for others to be planned. More may follow after any pause.
func (s *State) Pause() time.Duration { return cmp.Or(s.pause, time.Second) }

// Directors has the planned state by director. The name "" represents Terraform's own state.
type Directors map[string]*Director

// Director is what the plan does on one director. It may be used only inside State.Update.
type Director struct {
	// After has the objects whose specs are fully known, and Planned their IDs. Removed has those that a resource gives up.
	After            spec.Desired
	Planned, Removed map[cluster.ObjectID]bool
	// Leaving has the owners of the existing objects that are given up, and Wanted the resources that have objects afterward.
	Leaving map[cluster.ObjectID]FormerOwner
	Wanted  map[cluster.ObjectID]Heir

	// present leads from a planned ID to the object's name now, and planned back.
	present, planned map[cluster.ObjectID]Name
}

// FormerOwner is the resource that gives an object up.
type FormerOwner struct {
	ID string
	// Grouped means that the object is a real server, and that the resource has the whole group.
	Grouped bool
}

// Heir is the resource that has an object after the plan: one in the state, or one that the apply creates.
type Heir struct {
	ID      string
	Creates spec.Fingerprint
}

// Name is an object's name at the other end of the apply.
type Name struct {
	Key string
	// Succeeds means that a new resource takes the object over. Otherwise its own resource renames it.
	Succeeds bool
}

// Update calls use with exclusive access. use must not block.
func (s *State) Update(use func(Directors)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.directors == nil {
		s.directors = Directors{}
	}
	use(s.directors)
}

// On returns the planned state of a director.
func (all Directors) On(director string) *Director {
	if all[director] == nil {
		all[director] = &Director{
			Planned: map[cluster.ObjectID]bool{},
			Removed: map[cluster.ObjectID]bool{},
			Leaving: map[cluster.ObjectID]FormerOwner{},
			Wanted:  map[cluster.ObjectID]Heir{},
			present: map[cluster.ObjectID]Name{},
			planned: map[cluster.ObjectID]Name{},
		}
	}
	return all[director]
}

// Having returns the directors on which an object is planned, in order.
func (all Directors) Having(id cluster.ObjectID) []string {
	names := slices.Sorted(maps.Keys(all))
	return slices.DeleteFunc(names, func(director string) bool { return !all[director].Planned[id] })
}

// RenamedTo returns the name that an object's own resource gives it, or "" if it keeps its name.
func (all Directors) RenamedTo(id cluster.ObjectID) string {
	for _, d := range all {
		if to := d.planned[id]; to.Key != "" && !to.Succeeds {
			return to.Key
		}
	}
	return ""
}

// SetName records the name that an existing or new object has after the plan.
func (d *Director) SetName(present cluster.ObjectID, to Name) {
	planned := cluster.ObjectID{Kind: present.Kind, Key: to.Key}
	renames := planned != present

	// A call without a rename does not erase one that is already recorded.
	if _, known := d.present[planned]; !known || renames {
		d.present[planned] = Name{Key: present.Key, Succeeds: to.Succeeds}
	}
	if renames {
		d.planned[present] = to
	}
}

// PresentName returns the name that a planned object has now. Its key is "" if SetName has not seen the object.
func (d *Director) PresentName(planned cluster.ObjectID) Name { return d.present[planned] }

// PlannedName returns the name that an existing object gets. Its key is "" if it keeps its name.
func (d *Director) PlannedName(present cluster.ObjectID) Name { return d.planned[present] }

// SetName is Director.SetName.
func (s *State) SetName(director string, present cluster.ObjectID, to Name) {
	s.Update(func(all Directors) { all.On(director).SetName(present, to) })
}

// PresentName is Director.PresentName.
func (s *State) PresentName(director string, planned cluster.ObjectID) (name Name) {
	s.Update(func(all Directors) { name = all.On(director).PresentName(planned) })
	return name
}

// RenamedTo is Directors.RenamedTo.
func (s *State) RenamedTo(id cluster.ObjectID) (name string) {
	s.Update(func(all Directors) { name = all.RenamedTo(id) })
	return name
}

// Service returns the ID of a virtual server.
func Service(name string) cluster.ObjectID {
	return cluster.ObjectID{Kind: spec.KindVirtualServer, Key: name}
}
