package spec

import (
	"cmp"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// PlanIntent is what one Terraform plan intends for an existing object. Terraform passes nothing between the destroy
// and the create that make up a move, so the plan leaves its intent on the director: docs/decisions/ownership.md.
type PlanIntent struct {
	Plan      string `json:"plan" doc:"random ID of the plan; the API never returns it"`
	Run       string `json:"run,omitempty" doc:"hash of the Terraform process that made the plan, or plan_id- and a hash of the provider's plan_id"`
	Workspace string `json:"workspace,omitempty" doc:"hash of its working directory and workspace"`

	Destroys bool   `json:"destroys,omitzero" doc:"the plan destroys the resource that owns the object"`
	Owner    string `json:"owner,omitempty" doc:"ID of that resource"`

	Keeps   bool        `json:"keeps,omitzero" doc:"another resource of the plan manages the object afterward"`
	Creates Fingerprint `json:"creates,omitempty" doc:"hashes of that resource's attributes, if the plan creates it; with edit, the hash of the virtual server after the update; without keeps and edit, the hash of an object that this one no longer refers to afterward"`
	To      string      `json:"to,omitempty" doc:"ID of that resource, if it is in the state already; with edit, that of a resource with unknown values, whose update may do less"`
	Ungroup bool        `json:"ungroup,omitzero" doc:"the object is a group, and that resource is a single real server"`

	Manages Management `json:"manages,omitempty" enum:"import,state" doc:"a resource is importing the object, or has it in its state, so it is not unmanaged"`

	Edit *PlannedEdit `json:"edit,omitzero" doc:"what the plan changes about a virtual server, its real servers and its VIP"`
	VIP  *PlannedVIP  `json:"vip,omitzero" doc:"what the plan does with one address of a VRRP instance or an anycast address"`
}

// PlanNoteRequest asks a director to store a PlanNote.
type PlanNoteRequest struct {
	Kind Kind   `json:"kind"`
	Key  string `json:"key" doc:"name of the object; web/192.0.2.21:80 for a real server"`
	PlanIntent
}

// PlanNoteResponse is the response to a PlanNoteRequest.
type PlanNoteResponse struct {
	Transferred bool `json:"transferred" doc:"a plan from this workspace transfers the object to the resource in creates"`
}

// PlanNote is a stored PlanIntent. It is not part of the desired state: only the apply of its plan reads it.
type PlanNote struct {
	PlanIntent
	At time.Time `json:"at"`
	// Caller names the credential that sent the note, and is empty for the notes of older agents. It is stored in the
	// note's ID, from which PlanNotes.Of restores it.
	Caller string `json:"-"`
	// ReadOnly marks a note whose caller lacks the rights to carry it out.
	ReadOnly bool `json:"read_only,omitzero"`
	// Unbound marks a stored note of a provider before 0.3.0, which describes neither its workspace nor the resource that its plan
	// creates. No request adds one, and no apply infers its plan from one. It may still be a Claim.
	Unbound bool `json:"unbound,omitzero"`
}

const (
	// PlanNoteLasts is the minimum lifetime of a note while its object exists.
	PlanNoteLasts = 7 * 24 * time.Hour
	// MaxPlanNotes limits the notes of each credential.
	MaxPlanNotes = 20_000
	// MaxPlansPerObject limits the plans of each credential with notes about one object, since writes search them.
	MaxPlansPerObject = 2500
	// AnyPlan replaces a plan ID that Terraform does not pass on to the apply.
	AnyPlan = "*"
	// NamedRunPrefix starts a run ID that is derived from the provider's plan_id. The ID of a process is too short to have it.
	NamedRunPrefix = "plan_id-"
)

// IsNamedRun reports whether a run ID identifies one plan and its apply, instead of a Terraform process.
func IsNamedRun(run string) bool { return strings.HasPrefix(run, NamedRunPrefix) }

// Fingerprint describes a planned resource: one hash for each attribute whose value is known, separated by spaces.
type Fingerprint string

// The limit is not part of the regexp, because a counted repetition takes time and memory to compile at every start.
const maxFingerprintLength = 768

var fingerprintRegexp = regexp.MustCompile(`^[A-Za-z0-9_ -]*$`)

// Matches reports whether applied is the resource that f describes. It may have values that the plan did not know.
func (f Fingerprint) Matches(applied Fingerprint) bool {
	planned, known := strings.Fields(string(f)), strings.Fields(string(applied))
	return len(planned) > 0 && !slices.ContainsFunc(planned, func(hash string) bool { return !slices.Contains(known, hash) })
}

// Validate reports every invalid field.
func (p PlanIntent) Validate() (errs FieldErrors) {
	if p.Plan == "" {
		errs.add("/plan", "the ID of the plan is required")
	}

	ids := map[string]string{"/plan": p.Plan, "/run": p.Run, "/workspace": p.Workspace, "/owner": p.Owner, "/to": p.To}
	for _, at := range slices.Sorted(maps.Keys(ids)) {
		if err := ValidateID(ids[at]); err != nil {
			errs.add(at, "%s", err)
		}
	}

	if len(p.Creates) > maxFingerprintLength || !fingerprintRegexp.MatchString(string(p.Creates)) {
		errs.add("/creates", "send at most 768 characters: base64url hashes, separated by spaces")
	}
	if p.Manages != "" {
		errs.oneOf("/manages", string(p.Manages), []string{string(ManagedByImport), string(ManagedInState)})
	}
	return slices.Concat(errs, p.Edit.validate().Under("/edit"), p.VIP.validate().Under("/vip"))
}

// Expired reports whether the note is older than PlanNoteLasts.
func (n PlanNote) Expired(now time.Time) bool { return now.Sub(n.At) >= PlanNoteLasts }

// Current reports whether no other resource has taken the object since the plan.
func (n PlanNote) Current(is Ownership) bool { return is.Owner == "" || is.Owner == n.Owner }

// Put returns the change that stores the note for an OwnershipKey. A repeated note replaces itself and no other.
func (n PlanNote) Put(object string) Change {
	return Change{Kind: KindPlanNote, Key: planNoteKey(object, n.id()), Value: n}
}

// id returns a hash of the note's content, followed by its caller.
func (n PlanNote) id() string {
	n.At = time.Time{}
	hash := strings.Trim(ETag(n), `"`)
	if n.Caller == "" {
		return hash
	}
	return hash + " " + n.Caller
}

// PlanNotes holds all notes, by the OwnershipKey of their object and then by their own ID.
type PlanNotes map[string]map[string]PlanNote

func planNoteKey(object, id string) string { return object + "#" + id }

func splitPlanNoteKey(key string) (object, id string) {
	object, id, _ = strings.Cut(key, "#")
	return object, id
}

// about yields the notes for an OwnershipKey by ID, with their callers.
func (p PlanNotes) about(object string) iter.Seq2[string, PlanNote] {
	return func(yield func(string, PlanNote) bool) {
		for id, n := range p[object] {
			_, n.Caller, _ = strings.Cut(id, " ")
			if !yield(id, n) {
				return
			}
		}
	}
}

// Of returns the notes about an object that match, oldest first.
func (p PlanNotes) Of(kind Kind, key string, match func(PlanNote) bool) (notes []PlanNote) {
	for _, n := range p.about(OwnershipKey(kind, key)) {
		if match(n) {
			notes = append(notes, n)
		}
	}

	slices.SortFunc(notes, func(a, b PlanNote) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Plan, b.Plan), cmp.Compare(a.To, b.To))
	})
	return notes
}

// AddPlanNote returns the changes that store a note, or false if its caller has used up its quota. Only expired notes
// are ever removed: those whose object has changed owners, the caller's simple edits, and its other notes to make room.
func (d Desired) AddPlanNote(kind Kind, key string, n PlanNote) (changes []Change, ok bool) {
	target := OwnershipKey(kind, key)
	if _, repeated := d.PlanNotes[target][n.id()]; repeated {
		return []Change{n.Put(target)}, true
	}
	if d.PlanNotes.otherPlans(target, n) >= MaxPlansPerObject {
		return nil, false
	}

	var expired []Change
	live := 0
	for object := range d.PlanNotes {
		for id, other := range d.PlanNotes.about(object) {
			// Read-only notes and the others neither count against nor remove each other, so that readers cannot use up the
			// room of writers.
			if other.ReadOnly != n.ReadOnly {
				continue
			}

			own := other.Caller == n.Caller
			if !other.Expired(n.At) {
				if own {
					live++
				}
				continue
			}

			changedOwners := !other.Current(d.OwnershipOf(parseOwnershipKey(object)))
			ownSimpleEdit := own && other.Edit != nil && !other.Edit.Compound
			switch {
			case changedOwners || ownSimpleEdit:
				changes = append(changes, Change{Kind: KindPlanNote, Key: planNoteKey(object, id)})
			case own:
				expired = append(expired, Change{Kind: KindPlanNote, Key: planNoteKey(object, id)})
			}
		}
	}

	// A live note is never evicted, because a saved plan may still depend on it.
	if live >= MaxPlanNotes {
		return nil, false
	}
	if live+len(expired) >= MaxPlanNotes {
		changes = append(changes, expired...)
	}
	return append(changes, n.Put(target)), true
}

// otherPlans counts the other plans of a note's caller that have live notes for an OwnershipKey.
func (p PlanNotes) otherPlans(object string, n PlanNote) int {
	plans := map[string]bool{}
	for _, other := range p.about(object) {
		if other.Caller == n.Caller && other.Plan != n.Plan && !other.Expired(n.At) {
			plans[other.Plan] = true
		}
	}
	return len(plans)
}

// forgetPlanNotes returns the changes that delete all notes about an object.
func (d Desired) forgetPlanNotes(kind Kind, key string) []Change {
	return d.DeletePlanNotes(kind, key, func(PlanNote) bool { return true })
}

// DeletePlanNotes returns the changes that delete the matching notes about an object.
func (d Desired) DeletePlanNotes(kind Kind, key string, match func(PlanNote) bool) (changes []Change) {
	object := OwnershipKey(kind, key)
	for id, n := range d.PlanNotes.about(object) {
		if match(n) {
			changes = append(changes, Change{Kind: KindPlanNote, Key: planNoteKey(object, id)})
		}
	}
	return changes
}

// DeleteAll returns the changes that delete the matching notes about any object.
func (p PlanNotes) DeleteAll(match func(PlanNote) bool) (changes []Change) {
	for object := range p {
		for id, n := range p.about(object) {
			if match(n) {
				changes = append(changes, Change{Kind: KindPlanNote, Key: planNoteKey(object, id)})
			}
		}
	}
	return changes
}

// renamePlanNotes returns the changes that move the notes about an object to its new key.
func (d Desired) renamePlanNotes(kind Kind, before, after string) []Change {
	changes := d.forgetPlanNotes(kind, before)
	for _, n := range d.PlanNotes.about(OwnershipKey(kind, before)) {
		changes = append(changes, n.Put(OwnershipKey(kind, after)))
	}
	return changes
}
