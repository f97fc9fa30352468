package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Fractions of limits.objects.
const (
	// reservedObjectShare is the part that a limited token cannot fill, so that other credentials can still create objects.
	reservedObjectShare = 10
	// guaranteedObjectShare is what the services of a limited token may have even within that part.
	guaranteedObjectShare = 100
)

// checkObjectShare rejects changes by which a limited token would take the room that other credentials need.
func (a *api) checkObjectShare(ctx context.Context, d spec.Desired, changes []spec.Change) error {
	who := callerOf(ctx)
	if who.limit == nil {
		return nil
	}
	limit, added := a.config.MaxObjects(), addedObjects(d, changes)
	if limit <= 0 || added <= 0 {
		return nil
	}

	objects := d.Objects()
	leavesReserve := objects+added <= limit-limit/reservedObjectShare
	isGuaranteed := who.limit.Servers(d)+added <= limit/guaranteedObjectShare
	if leavesReserve || isGuaranteed {
		return nil
	}
	return newProblem(http.StatusInsufficientStorage, fmt.Sprintf("this director has %d objects, and the last %d of its limit of %d are "+
		"reserved for credentials other than token %q: remove real servers, or raise limits.objects in agent.hcl",
		objects, limit/reservedObjectShare, limit, who.name), nil)
}
