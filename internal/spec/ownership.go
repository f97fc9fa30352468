package spec

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// Ownership records which Terraform resource owns an object: the one that created, took over or adopted it last. Only an
// apply changes it. It is stored under OwnershipKey. An object that no resource wrote has no owner.
//
// At most one of Owner, Released and Creator is set. A create without Terraform sets Creator (MarkUnmanaged), a resource's put
// sets Owner (SetOwner), and a destroy that keeps the object sets Released (Release). The record is deleted with its object.
type Ownership struct {
	// Owner is the ID of the resource, or "".
	Owner string `json:"owner,omitempty"`
	// TakenOver means that the object existed before its owner.
	TakenOver bool `json:"taken_over,omitzero"`
	// Released means that the last owner was destroyed and the object stays for the resource that takes it over. A released
	// virtual server is deleted with its last real server.
	Released bool `json:"released,omitzero"`
	// Formerly is the name that a virtual server or VRRP instance had before this one.
	Formerly string `json:"formerly,omitempty"`
	// Directors has the comma-separated names of the object's directors, unless it is on all directors of the provider.
	Directors string `json:"directors,omitempty"`
	// Creator is the API client that created the object, until a resource writes to it.
	Creator string `json:"creator,omitempty"`
}

// HasOneDirector reports whether the resource has put the object on only one of the provider's several directors.
func (o Ownership) HasOneDirector() bool {
	return o.Directors != "" && !strings.Contains(o.Directors, ",")
}

// KeptReason explains why an object still exists after its Terraform resource deleted it.
type KeptReason string

// The reasons. The header Terraform-Kept returns them.
const (
	// KeptTransferred means that another resource of the same plan takes the object over.
	KeptTransferred KeptReason = "transferred"
	// KeptUnknownPlan means that a plan transfers the object, and the delete may or may not belong to that plan.
	KeptUnknownPlan KeptReason = "unknown_plan"
	// KeptOtherOwner means that the object, or a server of a group, belongs to another resource.
	KeptOtherOwner KeptReason = "other_owner"
	// KeptHasServers means that a virtual server will be deleted with its last real server.
	KeptHasServers KeptReason = "has_servers"
)

var idRegexp = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// ValidateID reports what is wrong with the id of a resource or a plan; it may be empty.
func ValidateID(id string) error {
	if id == "" || idRegexp.MatchString(id) {
		return nil
	}
	return errors.New("an ID has 1 to 64 characters from A-Z, a-z, 0-9, '_' and '-': use a random one")
}

// Ownerships are those of all objects. What belongs to one virtual server is together, as in Servers.
type Ownerships map[string]map[string]Ownership

// OwnershipKey is the key of an object's Ownership, as that of a Change.
func OwnershipKey(kind Kind, key string) string { return string(kind) + " " + key }

// Get returns the ownership of an object.
func (o Ownerships) Get(kind Kind, key string) Ownership {
	scope, rest := splitOwnershipKey(OwnershipKey(kind, key))
	return o[scope][rest]
}

// splitOwnershipKey splits "real_server web/192.0.2.21:80" at the slash.
func splitOwnershipKey(key string) (scope, rest string) {
	scope, rest, _ = strings.Cut(key, "/")
	return scope, rest
}

func parseOwnershipKey(object string) (Kind, string) {
	kind, key, _ := strings.Cut(object, " ")
	return Kind(kind), key
}

// InGroup reports whether the real server with this key belongs to a group.
func (d Desired) InGroup(server string) bool {
	service, _, _ := strings.Cut(server, "/")
	_, grouped := d.Groups[service]
	return grouped
}

// OwnershipOf returns the ownership of an object. A real server in a group has that of the group.
func (d Desired) OwnershipOf(kind Kind, key string) Ownership {
	if kind == KindRealServer && d.InGroup(key) {
		service, _, _ := strings.Cut(key, "/")
		return d.Ownerships.Get(KindRealServerGroup, service)
	}
	return d.Ownerships.Get(kind, key)
}

// OwnershipOf returns the ownership of an object. A real server in a group has that of the group.
func (s *Snapshot) OwnershipOf(kind Kind, key string) OwnershipReport {
	if service, _, _ := strings.Cut(key, "/"); kind == KindRealServer && s.VirtualServers[service].RealServerGroup {
		return s.Ownerships.Get(KindRealServerGroup, service)
	}
	return s.Ownerships.Get(kind, key)
}

// Omits reports whether the object is placed only on other directors than the one with this name in the provider.
func (o Ownership) Omits(director string) bool {
	return o.Directors != "" && !slices.Contains(strings.Split(o.Directors, ","), director)
}

// BelongsOn reports whether an object of another director may be intended for the one with this snapshot too. The snapshot
// of an unreachable director is nil.
func (o Ownership) BelongsOn(s *Snapshot) bool {
	if o.Directors == "" {
		return true
	}

	names := strings.Split(o.Directors, ",")
	if s == nil {
		// One name is the other director's own. Any further one may be that of the unreachable director.
		return len(names) > 1
	}
	return slices.ContainsFunc(names, s.mayBeNamed)
}

// SetOwner returns the changes that make a resource the owner of an object that it puts. A put without a resource also
// clears Released.
func (d Desired) SetOwner(kind Kind, key, owner string, exists bool) []Change {
	return d.SetOwnerOn(kind, key, owner, d.Ownerships.Get(kind, key).Directors, exists)
}

// SetOwnerOn is SetOwner with a new value of Ownership.Directors.
func (d Desired) SetOwnerOn(kind Kind, key, owner, directors string, exists bool) []Change {
	current := d.Ownerships.Get(kind, key)
	change := Change{Kind: KindOwnership, Key: OwnershipKey(kind, key)}

	switch {
	case owner == "":
		// A put without a resource leaves an owner in place. It only deletes the record of a released object.
		if !current.Released {
			return nil
		}
	case owner != current.Owner:
		change.Value = Ownership{Owner: owner, TakenOver: exists, Formerly: current.Formerly, Directors: directors}
	case directors != current.Directors:
		current.Directors = directors
		change.Value = current
	default:
		return nil
	}
	return []Change{change}
}

// Release returns the change that removes the owner of an object which stays in service.
func (d Desired) Release(kind Kind, key string) []Change {
	released := Ownership{Released: true, Formerly: d.Ownerships.Get(kind, key).Formerly}
	return []Change{{Kind: KindOwnership, Key: OwnershipKey(kind, key), Value: released}}
}

// ForgetOwnerships returns the changes that delete the ownerships, plan notes and stages of objects that the other
// changes delete.
func (d Desired) ForgetOwnerships(others []Change) (changes []Change) {
	for _, c := range others {
		if c.Value != nil {
			continue
		}

		key := OwnershipKey(c.Kind, c.Key)
		scope, rest := splitOwnershipKey(key)
		if _, known := d.Ownerships[scope][rest]; known {
			changes = append(changes, Change{Kind: KindOwnership, Key: key})
		}

		// A group is dissolved in the middle of a move, so its notes last as long as its virtual server.
		if c.Kind != KindRealServerGroup {
			changes = append(changes, d.forgetPlanNotes(c.Kind, c.Key)...)
		}
		if c.Kind == KindVirtualServer {
			changes = append(changes, d.forgetPlanNotes(KindRealServerGroup, c.Key)...)
			if _, staged := d.Stages[c.Key]; staged {
				changes = append(changes, Change{Kind: KindStage, Key: c.Key})
			}
		}
	}
	return changes
}

// DeleteEmptied returns the changes that delete released virtual servers without real servers after the other changes.
func (d Desired) DeleteEmptied(others []Change) (changes []Change) {
	var services []string
	for _, c := range others {
		service, _, _ := strings.Cut(c.Key, "/")
		if c.deletesServers() && !slices.Contains(services, service) {
			services = append(services, service)
		}
	}
	services = slices.DeleteFunc(services, func(s string) bool { return !d.Ownerships.Get(KindVirtualServer, s).Released })
	if len(services) == 0 {
		return nil
	}

	after, err := d.With(others...)
	if err != nil {
		return nil // The caller gets the same error when it makes the changes.
	}

	for _, service := range services {
		_, exists := after.VirtualServers[service]
		if exists && len(after.RealServers[service])+len(after.Removing(service)) == 0 {
			changes = append(changes, Change{Kind: KindVirtualServer, Key: service})
		}
	}
	return append(changes, d.ForgetOwnerships(changes)...)
}

// deletesServers reports whether the change deletes a real server, its drain, or a whole group.
func (c Change) deletesServers() bool {
	if c.Value != nil {
		return false
	}
	if c.Kind == KindRealServer || c.Kind == KindDrain {
		return strings.Contains(c.Key, "/")
	}
	return c.Kind == KindRealServerGroup
}
