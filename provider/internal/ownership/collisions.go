package ownership

import (
	"context"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// CollisionNotes returns a note for each object of a director that a create would take over. exists is whether the director
// has an object with the same key.
func CollisionNotes(s *spec.Snapshot, created cluster.ObjectID, exists bool, endpoint string, by Heir) (notes []spec.PlanNoteRequest) {
	for _, id := range collisions(s, created, exists, endpoint) {
		ungroups := id.Kind == spec.KindRealServerGroup && id.Kind != created.Kind
		notes = append(notes, NewNote(id, spec.PlanIntent{Keeps: true, Creates: by.Creates, Ungroup: ungroups}))
	}
	return notes
}

// collisions returns the objects that are in the way of a create. In addition to the one with the same key, that can be the
// group of a single server, the single servers of a group, or a virtual server with the same endpoint.
func collisions(s *spec.Snapshot, id cluster.ObjectID, exists bool, endpoint string) (ids []cluster.ObjectID) {
	switch service := s.VirtualServers[cluster.NameIn(id.Key)]; {
	case id.Kind == spec.KindRealServer && service.RealServerGroup:
		ids = append(ids, cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: cluster.NameIn(id.Key)})

	case id.Kind == spec.KindRealServerGroup && !service.RealServerGroup:
		for address := range service.RealServers {
			ids = append(ids, cluster.ObjectID{Kind: spec.KindRealServer, Key: cluster.JoinKey(id.Key, address)})
		}
		return ids

	case id.Kind == spec.KindVirtualServer && !exists:
		for name, other := range s.VirtualServers {
			if other.Spec.Endpoint() == endpoint {
				ids = append(ids, cluster.ObjectID{Kind: id.Kind, Key: name})
			}
		}
	}

	if exists {
		ids = append(ids, id)
	}
	return ids
}

// MayCreate reports whether a create may take over an object that the director has already.
func (p *Transfers) MayCreate(ctx context.Context, d *cluster.Director, s *spec.Snapshot, id cluster.ObjectID) bool {
	service, _, _ := strings.Cut(id.Key, "/")

	// A group that replaces single servers takes over all of them.
	if id.Kind == spec.KindRealServerGroup && !s.VirtualServers[service].RealServerGroup {
		for address := range s.VirtualServers[service].RealServers {
			if !p.MayCreate(ctx, d, s, cluster.ObjectID{Kind: spec.KindRealServer, Key: cluster.JoinKey(service, address)}) {
				return false
			}
		}
		return true
	}

	if s.Ownerships.Get(id.Kind, id.Key).Released {
		return true
	}
	return p.MayUngroup(ctx, d, s, id) || p.AwaitTransfer(ctx, d.Name, id)
}

// MayUngroup reports whether a real server may be created by itself although a group owns all servers of its virtual
// server.
func (p *Transfers) MayUngroup(ctx context.Context, d *cluster.Director, s *spec.Snapshot, id cluster.ObjectID) bool {
	service, _, _ := strings.Cut(id.Key, "/")
	if id.Kind != spec.KindRealServer || !s.VirtualServers[service].RealServerGroup {
		return false
	}

	// Once the apply is under way, the director decides.
	if p.cluster.HasWritten() {
		return true
	}

	group := cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: service}
	return s.Ownerships.Get(group.Kind, group.Key).Released || p.AwaitTransfer(ctx, d.Name, group)
}
