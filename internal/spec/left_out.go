package spec

import (
	"crypto/rand"
	"maps"
	"path"
	"slices"
)

// secretField is a secret in a spec, and the version that goes with it.
type secretField struct {
	// at is its JSON pointer.
	at      string
	value   *Secret
	version int
}

// confidential is a spec that has secrets. It lists only secrets that are used: an instance of VRRP version 3 sends no
// password.
type confidential interface{ secrets() []secretField }

// LeftOut lists the secrets that a request omits. API responses never contain secrets, so clients cannot send them back. The
// director keeps a secret as long as its version stays the same.
type LeftOut []secretField

// SecretsLeftOut returns the secrets that v, a pointer to a spec, omits.
func SecretsLeftOut(v any) (left LeftOut) {
	if c, ok := v.(confidential); ok {
		for _, s := range c.secrets() {
			if *s.value == "" {
				left = append(left, s)
			}
		}
	}
	return left
}

// SecretFate is the outcome for a secret that a request omits.
type SecretFate string

// The outcomes.
const (
	SecretKept    SecretFate = "kept"
	SecretRemoved SecretFate = "removed" // its version has changed
	SecretNone    SecretFate = "none"    // there is nothing to keep
)

// Keep copies the secrets from before, a pointer to the spec that the director has, or nil. It returns the outcome for each
// secret, by pointer. If strict is true, it also returns errors for versions whose secret the director does not have.
func (l LeftOut) Keep(before any, strict bool) (fates map[string]SecretFate, missing FieldErrors) {
	had := secretsByPointer(before)
	fates = make(map[string]SecretFate, len(l))
	for _, s := range l {
		was, exists := had[s.at]
		*s.value = ""

		switch {
		case !exists && s.version != 0 && strict:
			missing.add(s.at, "this director has no stored %[1]s to keep: "+
				"set %[1]s. If no director should have one, remove its version instead", path.Base(s.at))
		case !exists || *was.value == "":
			fates[s.at] = SecretNone
		case was.version == s.version:
			*s.value = *was.value
			fates[s.at] = SecretKept
		default:
			fates[s.at] = SecretRemoved
		}
	}
	return fates, missing
}

// ReplaceSecrets discards the secrets in v, so that no later result depends on whether they match the stored ones. Each
// becomes the secret at the same place in stored, or else random text.
func ReplaceSecrets[Spec any](v, stored *Spec) {
	had := secretsByPointer(stored)
	for at, s := range secretsByPointer(v) {
		switch was, exists := had[at]; {
		case *s.value == "":
		case exists && *was.value != "":
			*s.value = *was.value
		default:
			*s.value = Secret(rand.Text())
		}
	}
}

func secretsByPointer(v any) map[string]secretField {
	all := map[string]secretField{}
	if c, ok := v.(confidential); ok {
		for _, s := range c.secrets() {
			all[s.at] = s
		}
	}
	return all
}

// Removals warns about the secrets that a request removes by omitting them.
func Removals(fates map[string]SecretFate) (all Warnings) {
	for _, at := range slices.Sorted(maps.Keys(fates)) {
		if fates[at] == SecretRemoved {
			all = append(all, Warning{
				Code: WarningSecretRemoved, Pointer: at, Message: "it is not set, so the director removes it",
				Fix: "set " + path.Base(at) + " unless that is intended",
			})
		}
	}
	return all
}

// under moves secrets below a prefix.
func under(prefix string, secrets []secretField) []secretField {
	for i := range secrets {
		secrets[i].at = prefix + secrets[i].at
	}
	return secrets
}

// versioned lists a secret that counts as used only with a version. The version shows responses and the Terraform state that
// the secret exists, and removing it removes the secret.
func versioned(at string, value *Secret, version int) []secretField {
	if version == 0 && *value == "" {
		return nil
	}
	return []secretField{{at, value, version}}
}

// versionedSecret reports such a secret without its version, and the reverse.
func (e *FieldErrors) versionedSecret(at string, value Secret, version int) {
	switch name := path.Base(at); {
	case value != "" && version == 0:
		e.add(at+"_version", "%[1]s needs a version other than 0: set %[1]s_version = 1, and raise it with each new value", name)
	case value == "" && version != 0:
		e.add(at, "%[1]s is required, because none is stored under this version: set it, or remove %[1]s_version", name)
	}
}
