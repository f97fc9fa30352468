package vrrp

import (
	"strconv"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// interoperate reports whether each of two routers accepts the other's adverts, by keepalived's stricter rules.
func interoperate(a, b *spec.AuthHMAC) bool {
	accepts := func(receiver, sender *spec.AuthHMAC) bool {
		if !sender.Signs() {
			return !receiver.Enforces()
		}
		return receiver != nil && receiver.Keys[strconv.Itoa(sender.ActiveKey)] != nil
	}
	return accepts(a, b) && accepts(b, a)
}

// A killed apply can leave any two settings that interoperate, and the next apply can have any target.
func TestInterimAuth_NeverSeparatesTwoDirectors(t *testing.T) {
	t.Parallel()
	all := []*spec.AuthHMAC{nil}
	for _, mode := range []spec.HMACMode{spec.HMACEnforce, spec.HMACPermissive, spec.HMACReceiveOnly} {
		for active := 1; active <= 3; active++ {
			for other := 1; other <= 3; other++ {
				all = append(all, &spec.AuthHMAC{
					Mode: mode, ActiveKey: active, Keys: map[string]*spec.HMACKey{strconv.Itoa(active): {}, strconv.Itoa(other): {}},
				})
			}
		}
	}
	path := func(from, to *spec.AuthHMAC) [4]*spec.AuthHMAC {
		accept, send := interimAuth(from, to)
		if from.Enforces() && to.Enforces() && (!accept.Enforces() || !send.Enforces()) {
			t.Fatalf("a rotation from %+v to %+v suspends the protection", from, to)
		}
		return [...]*spec.AuthHMAC{from, accept, send, to}
	}
	for _, a := range all {
		for _, b := range all {
			for _, to := range all {
				pa, pb := path(a, to), path(b, to)
				for i := 1; i < len(pa) && interoperate(a, b); i++ {
					if !interoperate(pa[i], pb[i-1]) || !interoperate(pa[i], pb[i]) {
						t.Fatalf("from %+v and %+v to %+v: phase %d separates them", a, b, to, i)
					}
				}
			}
		}
	}
}
