package probe

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const day = 24 * time.Hour

func TestImminentExpiry(t *testing.T) {
	t.Parallel()
	verify, twoWeeks := spec.TLSCheck{Verify: true}, spec.TLSCheck{MinValidity: spec.Duration(14 * day)}
	now := time.Now()
	for name, test := range map[string]struct {
		check          spec.TLSCheck
		lifetime, left time.Duration
		warns          bool
	}{
		"due for routine renewal": {twoWeeks, 90 * day, 30 * day, false},
		"close to min_validity":   {twoWeeks, 90 * day, 27 * day, true},
		"close to expiry":         {verify, 90 * day, 13 * day, true},
		"dates are ignored":       {spec.TLSCheck{}, 90 * day, day, false},
		"short-lived":             {verify, day, 8 * time.Hour, false},
		"short-lived and overdue": {verify, day, 5 * time.Hour, true},
	} {
		c := &x509.Certificate{NotBefore: now.Add(test.left - test.lifetime), NotAfter: now.Add(test.left)}
		if got := imminentExpiry(c, test.check, now) != nil; got != test.warns {
			t.Errorf("%s: warns = %t, want %t", name, got, test.warns)
		}
	}
}

func TestImminentCAExpiry(t *testing.T) {
	t.Parallel()
	now := time.Now()
	lasting := &x509.Certificate{NotAfter: now.Add(300 * day)}
	expiring := &x509.Certificate{NotAfter: now.Add(day)}
	for name, test := range map[string]struct {
		chains [][]*x509.Certificate
		warns  bool
	}{
		"unverified":    {nil, false},
		"only the leaf": {[][]*x509.Certificate{{expiring, lasting}}, false},
		"root":          {[][]*x509.Certificate{{lasting, expiring}}, true},
		"intermediate":  {[][]*x509.Certificate{{lasting, expiring, lasting}}, true},
		"another chain": {[][]*x509.Certificate{{lasting, expiring}, {lasting, lasting}}, false},
	} {
		if got := imminentCAExpiry(test.chains, now) != nil; got != test.warns {
			t.Errorf("%s: warns = %t, want %t", name, got, test.warns)
		}
	}
}
