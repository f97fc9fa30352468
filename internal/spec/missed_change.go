package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// MaxMissedChanges is how many missed changes a director records for the real servers of one virtual server, and for all
// other objects together. A limited token therefore cannot use up the room of other services.
const MaxMissedChanges = 20_000

// MissedChange is a Terraform write that skipped an unreachable director. The other directors remember it until that
// director has caught up. It contains no configuration.
type MissedChange struct {
	Director string `json:"director" doc:"the provider's name for the director that was skipped"`
	Kind     Kind   `json:"kind"`
	Key      string `json:"key" doc:"the object's import ID"`
	Deleted  bool   `json:"deleted,omitzero" doc:"the object was destroyed, or removed from that director"`
	// ETag and Owners bind the change to one revision of one resource's object.
	ETag   string   `json:"etag,omitempty" doc:"the revision that the director kept; omitted if it lacked the object"`
	Owners []string `json:"owners,omitempty" doc:"IDs of the Terraform resources that made the change"`
}

// MissedChanges is a request to remember some changes, and to forget others.
type MissedChanges struct {
	Remember []MissedChange `json:"remember,omitempty" doc:"each replaces an earlier change of the same director, kind and key"`
	Forget   []MissedChange `json:"forget,omitempty" doc:"only director, kind and key count"`
}

// ID identifies the director and the object.
func (m MissedChange) ID() string { return m.Director + " " + OwnershipKey(m.Kind, m.Key) }

// Object names the object in a sentence.
func (m MissedChange) Object() string {
	if info := m.Kind.info(); info != nil {
		return info.Noun + " " + m.Key
	}
	return fmt.Sprintf("%s %s", m.Kind, m.Key) // from a newer agent
}

// Pending reports whether the director with this snapshot still lacks the change.
func (m MissedChange) Pending(s *Snapshot) bool {
	etag := s.ETagOf(m.Kind, m.Key)
	owner := s.OwnershipOf(m.Kind, m.Key).Owner
	owned := slices.Contains(m.Owners, owner)

	switch {
	case m.Deleted:
		// Only the resource's own object is still to be deleted. Without an owner, its revision identifies it.
		sameUnownedObject := owner == "" && etag == m.ETag
		isTarget := owned || sameUnownedObject
		return etag != "" && isTarget
	case m.ETag == "":
		// The director missed a create.
		return !owned
	}
	return etag == m.ETag
}

// Outstanding reports whether a record of the director keeper is still needed. target is the snapshot of the director
// that it names, or nil if that is unreachable.
func (m MissedChange) Outstanding(keeper, target *Snapshot) bool {
	switch {
	case !keeper.Partners.MayInclude(m.Director):
		return false
	case target == nil:
		return true
	case !m.Pending(target):
		return false
	}

	// An object may have been removed or restored without Terraform, and no apply would clear its record. Only real
	// servers have the same spec on every director.
	etag := target.ETagOf(m.Kind, m.Key)
	specsMayDiffer := etag != "" && m.service() == ""
	if specsMayDiffer || etag != keeper.ETagOf(m.Kind, m.Key) {
		return true
	}
	return target.OwnershipOf(m.Kind, m.Key).Owner != keeper.OwnershipOf(m.Kind, m.Key).Owner
}

// service returns the virtual server of a real server or a group, and otherwise "".
func (m MissedChange) service() string {
	if m.Kind != KindRealServer && m.Kind != KindRealServerGroup {
		return ""
	}
	name, _, _ := strings.Cut(m.Key, "/")
	return name
}

// MayInclude reports whether a name may be that of a partner. Any may until a director has received its partners.
func (p Partners) MayInclude(name string) bool {
	_, listed := p[name]
	return listed || len(p) == 0
}

// RecordsFor returns this director's outstanding records that may be about another one.
func (s *Snapshot) RecordsFor(other *Snapshot) []MissedChange {
	// The provider usually calls a director by its own name. Both lists of partners must confirm that.
	_, listed := s.Partners[other.Name]
	nameKnown := listed && other.mayBeNamed(other.Name) && len(other.Partners) > 0

	return slices.DeleteFunc(slices.Clone(s.MissedChanges), func(m MissedChange) bool {
		aboutThirdDirector := nameKnown && m.Director != other.Name
		return aboutThirdDirector || !m.Outstanding(s, other)
	})
}

// Missed selects the changes that this director still lacks from those that the others remember.
func (s *Snapshot) Missed(remembered []MissedChange) (pending []MissedChange) {
	seen := map[string]bool{}
	for _, m := range remembered {
		if !seen[m.ID()] && s.mayBeNamed(m.Director) && m.Pending(s) {
			seen[m.ID()] = true
			pending = append(pending, m)
		}
	}
	return pending
}

// mayBeNamed reports whether the provider may use a name for this director. It sends each one only the names of the others.
func (s *Snapshot) mayBeNamed(name string) bool {
	_, other := s.Partners[name]
	return !other
}

// ETagOf returns the entity tag of an object, or "" if the director lacks it. Single real servers do not count as a group.
func (s *Snapshot) ETagOf(kind Kind, key string) string {
	if info := kind.info(); info != nil {
		return info.etagIn(s, key)
	}
	return ""
}

// etagIfFound hashes a spec. If that has placeholders, only the director's ETag is right.
func etagIfFound[Spec any](v Spec, reported string, found bool) string {
	switch {
	case !found:
		return ""
	case HiddenFields(v) != nil:
		return reported
	}
	return ETag(v)
}

// DescribeMissed names the objects of some changes, or the first few.
func DescribeMissed(changes []MissedChange) string {
	var objects []string
	for _, m := range changes {
		objects = append(objects, m.Object())
	}
	return FirstFew(objects)
}

// MissedChanges returns what the director remembers, in order. It is never nil.
func (d Desired) MissedChanges() []MissedChange {
	all := make([]MissedChange, 0, len(d.Missed))
	for _, id := range slices.Sorted(maps.Keys(d.Missed)) {
		all = append(all, d.Missed[id])
	}
	return all
}

// MissedChangeFilter selects missed changes. The zero value selects all.
type MissedChangeFilter struct {
	Director string `query:"director" doc:"only the changes that this director has missed"`
	Name     string `query:"name" doc:"only changes to this object; a virtual server includes its real servers"`
}

// MissedChangeList is the response to a request that lists or deletes missed changes.
type MissedChangeList struct {
	Items []MissedChange `json:"items"`
}

// Select returns the matching records, in order.
func (f MissedChangeFilter) Select(d Desired) MissedChangeList {
	return MissedChangeList{Items: slices.DeleteFunc(d.MissedChanges(), func(m MissedChange) bool { return !f.matches(m) })}
}

func (f MissedChangeFilter) matches(m MissedChange) bool {
	if f.Director != "" && m.Director != f.Director {
		return false
	}
	return f.Name == "" || m.Key == f.Name || m.service() == f.Name
}

// Fits reports whether the request stays within MaxMissedChanges.
func (r MissedChanges) Fits(d Desired) bool {
	used := map[string]int{}
	for _, m := range d.Missed {
		used[m.service()]++
	}

	for _, m := range r.Remember {
		if _, replaces := d.Missed[m.ID()]; !replaces {
			used[m.service()]++
			if used[m.service()] > MaxMissedChanges {
				return false
			}
		}
	}
	return true
}

// ValidateDirectors reports the changes to remember whose director is not in the cluster. It would never catch up.
func (r MissedChanges) ValidateDirectors(partners Partners) (errs FieldErrors) {
	for i, m := range r.Remember {
		if !partners.MayInclude(m.Director) {
			errs.add(fmt.Sprintf("/remember/%d/director", i), "%q is not among this director's partners (%s): if it was "+
				"retired, remove it from the provider block", m.Director, FirstFew(slices.Sorted(maps.Keys(partners))))
		}
	}
	return errs
}

// Changes returns the changes to the store that carry out the request.
func (r MissedChanges) Changes(d Desired) (changes []Change) {
	for _, m := range r.Forget {
		if _, known := d.Missed[m.ID()]; known {
			changes = append(changes, Change{Kind: KindMissedChange, Key: m.ID()})
		}
	}
	for _, m := range r.Remember {
		changes = append(changes, Change{Kind: KindMissedChange, Key: m.ID(), Value: m})
	}
	return changes
}

// Validate reports everything that is wrong with the changes to remember.
func (r MissedChanges) Validate() (errs FieldErrors) {
	const maxETag, maxOwners = 64, 64
	invalidOwner := func(id string) bool { return id == "" || ValidateID(id) != nil }

	for i, m := range r.Remember {
		at := fmt.Sprintf("/remember/%d/", i)
		if bad := misnamed(m.Director); bad != "" {
			errs.add(at+"director", "%s", bad)
		}

		_, notServer := ParseServerKey(m.Key)
		switch bad := misnamed(m.Key); {
		case m.Kind.info() == nil:
			errs.add(at+"kind", "%q is not a kind of object: use one such as %s", string(m.Kind), string(KindRealServer))
		case m.Kind == KindRealServer && notServer != nil:
			errs.add(at+"key", "%s", notServer)
		case m.Kind != KindRealServer && bad != "":
			errs.add(at+"key", "%s", bad)
		}

		if len(m.ETag) > maxETag {
			errs.add(at+"etag", "it is longer than %d bytes: use the object's ETag", maxETag)
		}
		if len(m.Owners) > maxOwners || slices.ContainsFunc(m.Owners, invalidOwner) {
			errs.add(at+"owners", "send at most %d values of the Terraform-Owner header", maxOwners)
		}
	}
	return errs
}
