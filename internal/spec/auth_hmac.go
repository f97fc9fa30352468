package spec

import (
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// AuthHMAC authenticates adverts with a trailer that is compatible with auth_hmac of keepalived 2.4.2 and later.
type AuthHMAC struct {
	Keys       map[string]*HMACKey `json:"keys" doc:"accepted keys by ID, 1 to 255; the secret of an ID cannot change"`
	ActiveKey  int                 `json:"active_key" minimum:"1" maximum:"255" doc:"ID of the key that signs adverts"`
	Mode       HMACMode            `json:"mode" enum:"enforce,permissive,receive_only" required:"false" default:"enforce" doc:"enforce signs and drops unauthenticated adverts; permissive signs and only reports them; receive_only does not sign"`
	AntiReplay AntiReplay          `json:"anti_replay" enum:"time,monotonic" required:"false" default:"time" doc:"time requires a recent timestamp and a growing sequence number; monotonic only the sequence number"`
	TimeWindow Duration            `json:"time_window,omitzero" required:"false" doc:"largest accepted clock difference, 1s to 300s in whole seconds; defaults to three advertisement intervals, and at least 5s"`
}

// HMACKey is a key of AuthHMAC. Its ID serves as the version of its secret.
type HMACKey struct {
	Secret Secret `json:"secret_wo,omitempty" required:"false" doc:"32 to 64 bytes, as text or as hex: followed by hexadecimal digits; write-only"`
}

// HMACMode specifies whether adverts are signed, and whether unauthenticated ones are dropped.
type HMACMode string

// The modes.
const (
	HMACEnforce     HMACMode = "enforce"
	HMACPermissive  HMACMode = "permissive"
	HMACReceiveOnly HMACMode = "receive_only"
)

// AntiReplay specifies how replayed adverts are detected.
type AntiReplay string

// The methods.
const (
	AntiReplayTime      AntiReplay = "time"
	AntiReplayMonotonic AntiReplay = "monotonic"
)

// HMACTrailerLen is the number of bytes that a signature adds to an advert.
const HMACTrailerLen = 28

const (
	minHMACKey, maxHMACKey = 32, 64
	hexKeyPrefix           = "hex:"
	minDefaultTimeWindow   = 5 * time.Second
	maxTimeWindow          = 300 * time.Second
)

// DefaultAuthHMAC returns the defaults, without keys.
func DefaultAuthHMAC() AuthHMAC { return AuthHMAC{Mode: HMACEnforce, AntiReplay: AntiReplayTime} }

// UnmarshalJSONFrom fills in the defaults.
func (a *AuthHMAC) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain AuthHMAC
	*a = DefaultAuthHMAC()
	return json.UnmarshalDecode(dec, (*plain)(a))
}

// Bytes returns the key material, or nil if its hexadecimal form is invalid.
func (k *HMACKey) Bytes() []byte {
	digits, isHex := strings.CutPrefix(string(k.Secret), hexKeyPrefix)
	if !isHex {
		return []byte(k.Secret)
	}
	key, err := hex.DecodeString(digits)
	if err != nil {
		return nil
	}
	return key
}

// hasSecret reports whether the secret is present. k may be nil.
func (k *HMACKey) hasSecret() bool { return k != nil && k.Secret != "" }

// Signs reports whether adverts are sent with a signature. a may be nil.
func (a *AuthHMAC) Signs() bool { return a != nil && a.Mode != HMACReceiveOnly }

// Enforces reports whether unauthenticated adverts are dropped. a may be nil.
func (a *AuthHMAC) Enforces() bool { return a != nil && a.Mode == HMACEnforce }

// Window returns the largest accepted clock difference at an advertisement interval, or 0 if clocks are not compared.
func (a *AuthHMAC) Window(interval time.Duration) time.Duration {
	switch {
	case a.AntiReplay == AntiReplayMonotonic:
		return 0
	case a.TimeWindow != 0:
		return a.TimeWindow.Std()
	}
	return min(max(3*interval.Truncate(time.Second), minDefaultTimeWindow), maxTimeWindow)
}

// Same reports whether two settings are equal apart from the secrets, which the key IDs identify. Both may be nil.
func (a *AuthHMAC) Same(o *AuthHMAC) bool {
	if a == nil || o == nil {
		return a == o
	}

	sameKeys := a.ActiveKey == o.ActiveKey && maps.EqualFunc(a.Keys, o.Keys, func(_, _ *HMACKey) bool { return true })
	sameReplayProtection := a.AntiReplay == o.AntiReplay && a.TimeWindow == o.TimeWindow
	return a.Mode == o.Mode && sameKeys && sameReplayProtection
}

// accepts reports whether a router with these settings accepts the adverts of one with the others.
func (a *AuthHMAC) accepts(o *AuthHMAC) bool {
	// The other modes accept unsigned adverts, so dropping badly signed ones would protect nothing.
	if !a.Enforces() {
		return true
	}
	return o.Signs() && a.Keys[strconv.Itoa(o.ActiveKey)] != nil
}

func hmacSecretPointer(id string) string { return pointer("/auth_hmac/keys", id) + "/secret_wo" }

// IsHMACSecret reports whether the JSON pointer of a secret is that of a key in auth_hmac.
func IsHMACSecret(at string) bool { return strings.HasPrefix(at, "/auth_hmac/keys/") }

// validate never includes a secret in an error.
func (a *AuthHMAC) validate(errs *FieldErrors) {
	if a == nil {
		return
	}

	errs.oneOf("/auth_hmac/mode", string(a.Mode), []string{string(HMACEnforce), string(HMACPermissive), string(HMACReceiveOnly)})
	errs.oneOf("/auth_hmac/anti_replay", string(a.AntiReplay), []string{string(AntiReplayTime), string(AntiReplayMonotonic)})
	switch d := a.TimeWindow.Std(); {
	case d < 0 || d > maxTimeWindow || d%time.Second != 0:
		errs.add("/auth_hmac/time_window", "%s is out of range: use whole seconds from 1s to 300s", d)
	case d != 0 && a.AntiReplay == AntiReplayMonotonic:
		errs.add("/auth_hmac/time_window", `anti_replay = "monotonic" does not compare clocks: remove one of them`)
	}

	switch {
	case len(a.Keys) == 0:
		errs.add("/auth_hmac/keys", "at least one key is required")
	case a.Keys[strconv.Itoa(a.ActiveKey)] == nil:
		errs.add("/auth_hmac/active_key", "there is no key %d: use an ID from keys", a.ActiveKey)
	}

	for _, id := range slices.Sorted(maps.Keys(a.Keys)) {
		n, err := strconv.Atoi(id)
		canonical := err == nil && strconv.Itoa(n) == id
		if !canonical || n < 1 || n > 255 {
			errs.add(pointer("/auth_hmac/keys", id), "a key ID is a number from 1 to 255, without leading zeros")
			continue
		}

		switch key, at := a.Keys[id], hmacSecretPointer(id); {
		case !key.hasSecret():
			errs.add(at, "key %s requires a secret: generate one with openssl rand -hex 32", id)
		case key.Bytes() == nil:
			errs.add(at, "%s must be followed by an even number of hexadecimal digits", hexKeyPrefix)
		case len(key.Bytes()) < minHMACKey || len(key.Bytes()) > maxHMACKey:
			errs.add(at, "the key has %d bytes: use %d to %d", len(key.Bytes()), minHMACKey, maxHMACKey)
		}
	}
}

// replacedKeys reports IDs whose secret differs from the stored one. Directors are changed one after the other, and
// would reject each other's adverts in between.
func (a *AuthHMAC) replacedKeys(stored *AuthHMAC) (errs FieldErrors) {
	if a == nil || stored == nil {
		return nil
	}

	for _, id := range slices.Sorted(maps.Keys(a.Keys)) {
		key, old := a.Keys[id], stored.Keys[id]
		if key.hasSecret() && old.hasSecret() && !slices.Equal(key.Bytes(), old.Bytes()) {
			errs.add(hmacSecretPointer(id), "key %s already has a different secret, and replacing it would cause a split brain: "+
				"give the new secret a new ID", id)
		}
	}
	return errs
}

func (a *AuthHMAC) secrets() (all []secretField) {
	if a == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(a.Keys)) {
		if key := a.Keys[id]; key != nil {
			// The version is constant, because a new secret has a new ID instead.
			all = append(all, secretField{at: hmacSecretPointer(id), value: &key.Secret, version: 1})
		}
	}
	return all
}
