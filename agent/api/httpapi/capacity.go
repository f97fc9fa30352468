package httpapi

import (
	"fmt"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// capacity avoids recounting all objects on every create. Creates use up the room, and deletes do not return it. The
// objects are counted again when the room runs out or the limit changes. It is accessed only within Store.Update.
type capacity struct {
	// limit is the limit at the last count, and room is a lower bound on how many objects can still be added.
	limit, room int
}

// addedObjects returns by how much some changes raise the number of objects.
func addedObjects(d spec.Desired, changes []spec.Change) (more int) {
	stored := map[spec.Subject]bool{} // a rename followed by an update changes an object twice
	for _, c := range changes {
		exists, counts := d.Has(c.Kind, c.Key)
		if earlier, repeated := stored[c.Kind.Named(c.Key)]; repeated {
			exists = earlier
		}
		stored[c.Kind.Named(c.Key)] = c.Value != nil

		switch {
		case counts && c.Value != nil && !exists:
			more++
		case counts && c.Value == nil && exists:
			more--
		}
	}
	return more
}

// checkCapacity rejects changes that raise the number of objects above the limit. It is called within Store.Update.
func (a *api) checkCapacity(d spec.Desired, changes []spec.Change) error {
	added := addedObjects(d, changes)
	if added <= 0 {
		return nil
	}
	limit := a.config.MaxObjects()
	if limit <= 0 {
		return nil
	}

	if a.capacity.limit == limit && a.capacity.room >= added {
		a.capacity.room -= added
		return nil
	}

	objects := d.Objects()
	a.capacity = capacity{limit: limit, room: max(0, limit-objects-added)}
	if objects+added > limit {
		return newProblem(http.StatusInsufficientStorage, fmt.Sprintf(
			"this director has %d objects, and its limit is %d: raise limits.objects in agent.hcl", objects, limit), nil)
	}
	return nil
}
