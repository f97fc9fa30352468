// Package catchup deletes the objects that Terraform destroyed while their director was unreachable. The provider and
// `lvs-agent catch-up` share it.
package catchup

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ErrChanged means that the object is not the revision that Terraform destroyed.
var ErrChanged = errors.New("it differs from the object that was destroyed")

// order removes a VIP before its services, and an object before those that it refers to. Other kinds come last.
var order = []spec.Kind{
	spec.KindAnycastAddress, spec.KindVRRPInstance, spec.KindRealServer, spec.KindRealServerGroup, spec.KindVirtualServer,
}

// Deletes returns the missed deletes among some changes, in the order in which to make them.
func Deletes(changes []spec.MissedChange) []spec.MissedChange {
	// The conversion turns the -1 of an unlisted kind into the highest rank.
	rank := func(m spec.MissedChange) uint { return uint(slices.Index(order, m.Kind)) }

	deletes := slices.DeleteFunc(slices.Clone(changes), func(m spec.MissedChange) bool { return !m.Deleted })
	slices.SortFunc(deletes, func(a, b spec.MissedChange) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Key, b.Key))
	})
	return deletes
}

// Delete makes a missed delete that is pending in the director's snapshot. The director keeps the object if another
// resource has taken it since. With options.IfMatch, it also keeps one that has changed.
func Delete(ctx context.Context, c *client.Client, s *spec.Snapshot, m spec.MissedChange, options client.DeleteOptions) error {
	// Any owner may delete an object that has none. Without one, references to the object would block the delete.
	options.Owner = cmp.Or(s.OwnershipOf(m.Kind, m.Key).Owner, "catch-up")

	// Other members of a VRRP instance may stay, so an active director passes its connections on to them.
	options.Cascade = m.Kind == spec.KindVRRPInstance

	err := c.Delete(ctx, m.Kind, m.Key, options)
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		return ErrChanged
	}
	return err
}
