package keepalived

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// placeholderKey takes the place of each secret in a spec, so that comparing or writing the spec cannot reveal one.
var placeholderKey = spec.Secret(strings.Repeat("x", 32))

func hmacWord(all *index) keyword[*instance] {
	type word = keyword[*instance]
	inside := words(all, "auth_hmac",
		word{name: "key", take: readKey},
		word{name: "active_key", take: number(bounds{low: 1, high: 255}, func(v *instance, n int) { v.AuthHMAC.ActiveKey = n })},
		word{name: "time_window", take: wholeSeconds(bounds{low: 1, high: 300}, func(v *instance, d spec.Duration) { v.AuthHMAC.TimeWindow = d })},
		word{name: "anti_replay", take: oneOf([]string{"time", "monotonic"}, func(v *instance, name string) {
			v.AuthHMAC.AntiReplay = spec.AntiReplay(name)
		})},
		word{name: "mode", take: oneOf([]string{"enforce", "permissive", "receive-only"}, func(v *instance, name string) {
			v.AuthHMAC.Mode = spec.HMACMode(strings.ReplaceAll(name, "-", "_"))
		})},
	)

	return word{name: "auth_hmac", take: func(v *instance, s *statement) {
		if v.AuthHMAC == nil {
			v.AuthHMAC = new(spec.DefaultAuthHMAC())
			v.keys = map[string]*statement{}
			v.AuthHMAC.Keys = map[string]*spec.HMACKey{}
		}
		inside.read(all, v, s.body)
	}}
}

// oneOf returns a parser for an enumerated value.
func oneOf(names []string, set func(v *instance, name string)) func(*instance, *statement) {
	return value(func(v *instance, s *statement, name string) {
		if !slices.Contains(names, name) {
			v.todo(s, "keepalived ignores it: the value must be one of %s", strings.Join(names, ", "))
			return
		}
		replace(v, s)
		set(v, name)
	})
}

func readKey(v *instance, s *statement) {
	n, rest := leadingInteger(s.word(1))
	id := itoa(n)
	size := len((&spec.HMACKey{Secret: spec.Secret(s.word(2))}).Bytes())
	validSize := size >= 32 && size <= 64
	inFile := strings.HasPrefix(s.word(2), "file:")

	switch {
	case n < 1 || n > 255 || rest != "":
		v.todo(s, "keepalived ignores it: a key needs an ID from 1 to 255")
	case !validSize && !inFile:
		v.todo(s, "keepalived ignores it: a key has 32 to 64 bytes")
	case v.keys[id] != nil:
		v.todo(s, "keepalived ignores it: key %s is already defined", id)
	default:
		v.keys[id] = s
		v.AuthHMAC.Keys[id] = &spec.HMACKey{Secret: placeholderKey}
	}
}

func (v *instance) completeHMAC(strict bool) {
	a, at := v.AuthHMAC, v.at.find("auth_hmac")
	switch {
	case a == nil:
		return
	case a.Keys[itoa(a.ActiveKey)] == nil:
		v.AuthHMAC, v.keys = nil, nil
		v.todo(at, "omitted, as in keepalived: active_key names no valid key, so adverts are not authenticated")
		return
	case strict && a.Mode != spec.HMACEnforce:
		a.Mode = spec.HMACEnforce
		v.note(at, "the mode is enforce, as in keepalived's strict mode")
	}

	if a.AntiReplay == spec.AntiReplayMonotonic && a.TimeWindow != 0 {
		a.TimeWindow = 0
		v.note(at, "time_window has no effect with anti_replay monotonic")
	}

	v.note(at, "keepalived before 2.4.2 rejects the agent's signed adverts: upgrade it first, or remove auth_hmac on all directors")
	if v.password != nil {
		v.note(v.password, "keepalived sends no password with auth_hmac")
		v.password, v.authAt = nil, nil
	}
}

// compareKeys reports keys that have one ID and different secrets.
func (r *router) compareKeys(first, m member) {
	for _, id := range slices.Sorted(maps.Keys(m.keys)) {
		if other := first.keys[id]; other != nil && other.word(2) != m.keys[id].word(2) {
			r.todo(m.keys[id], "%s and %s differ in key %s, so they may reject each other's adverts: set the correct one", first.director, m.director, id)
		}
	}
}

// hmac returns the attribute auth_hmac, with a variable for each secret.
func (w *writer) hmac(r *router) object {
	keys := object{}
	for _, id := range slices.Sorted(maps.Keys(r.AuthHMAC.Keys)) {
		s := r.members[0].keys[id]
		description := fmt.Sprintf("Key %s of auth_hmac in %s, with its prefix hex: if it has one.", id, w.place(s.at))
		if file, is := strings.CutPrefix(s.word(2), "file:"); is {
			description = fmt.Sprintf("Key %s of auth_hmac: the contents of %s, without the final newline.", id, file)
		}
		secret := w.declare(variable{name: r.label + "_hmac_key_" + id, description: description, secret: true})
		keys.set(id, object{{"secret_wo", secret}})
	}

	fields := w.without(fieldsOf(r.AuthHMAC), fieldsOf(spec.DefaultAuthHMAC()))
	fields.set("keys", keys)
	return fields
}
