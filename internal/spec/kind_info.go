package spec

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Kind identifies a kind of object in the store, events, drift reports and logs.
type Kind string

// String returns the kind with spaces: "virtual server".
func (k Kind) String() string { return strings.ReplaceAll(string(k), "_", " ") }

// info returns the kind's row of the table, or nil if it is not an API object.
func (k Kind) info() *KindInfo {
	for _, info := range kinds {
		if info.Kind == k {
			return info
		}
	}
	return nil
}

// storage returns where Desired holds the kind, or nil for an unknown kind.
func (k Kind) storage() storage {
	if info := k.info(); info != nil {
		return info.storage
	}
	return records[k]
}

// KindInfo is a row of the table of kinds: everything about a kind that does not depend on its Go types. It is read-only.
type KindInfo struct {
	Kind Kind
	// Noun names one object in a sentence: "BGP peer".
	Noun string
	// Route is the API path of one object. {name} and {server} are placeholders for the parts of its key.
	Route string
	// Label is the log key and metric label that holds {name}. A singleton has none.
	Label string
	// Renamable objects can be renamed in place.
	Renamable bool
	// InUse returns an error if other objects depend on one, so that it must not be deleted. It may be nil.
	InUse func(d Desired, name string) error

	// counted objects count toward limits.objects.
	counted       bool
	storage       objectStorage
	addToSnapshot func(*Snapshot, Desired, Status)
	etagIn        func(s *Snapshot, key string) string

	// The remaining fields are optional.

	// renameDependents returns the changes to other objects when one is renamed.
	// Problem is the code of a Condition with a problem.
	Problem WarningCode

	renameDependents func(d Desired, before, after string) []Change
	hooks            func(d Desired, name string) map[string]Hook
	conditions       func(Status) map[string]Condition
}

// StoredKinds returns all kinds that a director stores: objects and records.
func StoredKinds() []Kind {
	all := slices.Sorted(maps.Keys(records))
	for _, k := range kinds {
		all = append(all, k.Kind)
	}
	return all
}

// ObjectKinds returns the kinds that the API serves.
func ObjectKinds() []*KindInfo { return slices.Clone(kinds) }

// Keys returns the sorted keys of the kind's stored objects.
func (k *KindInfo) Keys(d Desired) []string {
	keys := k.storage.keys(&d)
	slices.Sort(keys)
	return keys
}

// Condition is the state of an object in the form that the status command, the status page and the verdict share.
type Condition struct {
	State, Reason string
	Since         time.Time
	// Problem is a sentence that names the object and what is wrong with it, or "".
	Problem string
	// Serving is set if the object carries traffic despite its problem.
	Serving bool
}

// Conditions returns the conditions of the kind's objects by name. It returns nil for kinds that have their own views.
func (k *KindInfo) Conditions(s Status) map[string]Condition {
	if k.conditions == nil {
		return nil
	}
	return k.conditions(s)
}

// Descriptor adds typed access to the KindInfo of an API object. Keys are those of Change.
type Descriptor[Spec, State any] struct {
	KindInfo
	ValidateKey func(key string) FieldErrors
	// Validate checks an object by itself, and Fit checks it against the others. Both expect a valid key.
	Validate func(key string, v *Spec) FieldErrors
	Fit      func(d Desired, key string, v Spec) Fit
	// Find, State and InSnapshot look an object up in the desired state, a status and a snapshot.
	Find       func(d Desired, key string) (Spec, bool)
	State      func(s Status, key string) State
	InSnapshot func(s *Snapshot, key string) (Spec, bool)
	// SnapshotKeys returns the keys of the kind's objects in a snapshot, in no particular order.
	SnapshotKeys func(s *Snapshot) []string
}

// snapshotEntry is an Object, or a type that embeds one.
type snapshotEntry[Spec any] interface {
	Desired() Spec
	reportedETag() string
}

// namedKind defines the usual kind, which is a map by name in each of Desired, Status and Snapshot. Entry is its type
// in a snapshot.
type namedKind[Spec, State any, Entry snapshotEntry[Spec]] struct {
	KindInfo
	validate func(*Spec) FieldErrors
	fit      func(d Desired, name string, v Spec) Fit
	desired  byName[Spec]
	status   func(Status) map[string]State
	snapshot func(*Snapshot) *map[string]Entry
	entry    func(Spec, State) Entry
	// condition is optional: see KindInfo.Conditions.
	condition func(state State, name string) Condition
}

func (n namedKind[Spec, State, Entry]) describe() *Descriptor[Spec, State] {
	info := n.KindInfo
	info.counted = true
	info.storage = n.desired
	info.addToSnapshot = n.addEntries
	info.etagIn = func(s *Snapshot, name string) string {
		entry, found := (*n.snapshot(s))[name]
		return etagIfFound(entry.Desired(), entry.reportedETag(), found)
	}
	if n.condition != nil {
		info.conditions = n.allConditions
	}

	return &Descriptor[Spec, State]{
		KindInfo:    info,
		ValidateKey: ValidateName,
		Validate:    func(_ string, v *Spec) FieldErrors { return n.validate(v) },
		Fit:         n.fit,
		Find: func(d Desired, name string) (Spec, bool) {
			v, ok := (*n.desired(&d))[name]
			return v, ok
		},
		State:        func(s Status, name string) State { return n.status(s)[name] },
		InSnapshot:   n.inSnapshot,
		SnapshotKeys: func(s *Snapshot) []string { return slices.Collect(maps.Keys(*n.snapshot(s))) },
	}
}

func (n namedKind[Spec, State, Entry]) inSnapshot(s *Snapshot, name string) (Spec, bool) {
	entry, ok := (*n.snapshot(s))[name]
	return entry.Desired(), ok
}

func (n namedKind[Spec, State, Entry]) addEntries(to *Snapshot, d Desired, s Status) {
	entries := map[string]Entry{}
	states := n.status(s)
	for name, v := range *n.desired(&d) {
		entries[name] = n.entry(v, states[name])
	}
	*n.snapshot(to) = entries
}

func (n namedKind[Spec, State, Entry]) allConditions(s Status) map[string]Condition {
	all := map[string]Condition{}
	for name, state := range n.status(s) {
		all[name] = n.condition(state, name)
	}
	return all
}

// Unresolved returns the references of a stored object to objects that do not exist.
func (d Desired) Unresolved(object Subject) FieldErrors {
	switch v := d.Restoring(object.Kind, object.Name).Value.(type) {
	case VRRPInstance:
		return d.FitVRRPInstance(object.Name, v).Unresolved
	case VirtualServer:
		return d.FitVirtualServer(object.Name, v).Unresolved
	case IPVSSettings:
		return d.FitIPVSSettings(v).Unresolved
	}

	var all FieldErrors
	if service, _, _ := strings.Cut(object.Name, "/"); object.Kind == KindRealServer || object.Kind == KindRealServerGroup {
		for address, server := range d.RealServers[service] {
			if server.HealthCheck != nil {
				all = append(all, d.fitServer(ServerKey{service, address}, server).Unresolved...)
			}
		}
	}
	return all
}
