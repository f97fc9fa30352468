package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Creation records which request created an object, by its idempotency key. So a repetition of that request succeeds,
// and another request does not. It is stored under CreationKey.
type Creation struct {
	IdempotencyKey string    `json:"idempotency_key"`
	At             time.Time `json:"at"`
}

const (
	// CreationLasts is how long a creation is remembered. Repetitions come within seconds, or after a network failure.
	CreationLasts = time.Hour
	// MaxCreations bounds how many creations are remembered.
	MaxCreations = 4096
	// MaxIdempotencyKey bounds an idempotency key, in bytes.
	MaxIdempotencyKey = 255
)

// CreationKey is the key of an object's Creation, in Desired.Creations and as that of a Change.
func CreationKey(kind Kind, key string) string { return string(kind) + " " + key }

// ValidateIdempotencyKey reports what is wrong with one; it may be empty.
func ValidateIdempotencyKey(key string) error {
	if len(key) > MaxIdempotencyKey || strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r > '~' }) {
		return fmt.Errorf("it is longer than %d bytes or has characters other than visible ASCII: use a random key, such as a UUID",
			MaxIdempotencyKey)
	}
	return nil
}

// CreatedBy reports whether a recent request with that idempotency key created the object.
func (d Desired) CreatedBy(kind Kind, key, idempotencyKey string, now time.Time) bool {
	c, known := d.Creations[CreationKey(kind, key)]
	sameRequest := known && idempotencyKey != "" && c.IdempotencyKey == idempotencyKey
	return sameRequest && now.Sub(c.At) < CreationLasts
}

// Create returns the changes that record which request creates an object. Without an idempotency key there are none.
// When there are MaxCreations, the older half is deleted.
func (d Desired) Create(kind Kind, key, idempotencyKey string, now time.Time) (changes []Change) {
	if idempotencyKey == "" {
		return nil
	}

	if len(d.Creations) >= MaxCreations {
		byAge := slices.SortedFunc(maps.Keys(d.Creations), func(a, b string) int {
			return cmp.Or(d.Creations[a].At.Compare(d.Creations[b].At), cmp.Compare(a, b))
		})
		for _, old := range byAge[:MaxCreations/2] {
			changes = append(changes, Change{Kind: KindCreation, Key: old})
		}
	}

	return append(changes, Change{Kind: KindCreation, Key: CreationKey(kind, key), Value: Creation{IdempotencyKey: idempotencyKey, At: now}})
}

// ForgetCreations returns the changes that delete the creations of objects which the other changes delete.
func (d Desired) ForgetCreations(others []Change) (changes []Change) {
	for _, c := range others {
		key := CreationKey(c.Kind, c.Key)
		if _, known := d.Creations[key]; known && c.Value == nil {
			changes = append(changes, Change{Kind: KindCreation, Key: key})
		}
	}
	return changes
}
