package probe

import (
	"context"
	"crypto/x509"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A server's certificate gets a warning certificateNotice before the check starts to reject it. For a short-lived
// certificate the notice is 1/noticeShare of its lifetime, so that routine renewal comes first.
const (
	certificateNotice = 14 * 24 * time.Hour
	noticeShare       = 4
)

// Expiry describes a server's certificate that a check rejects soon, or already.
type Expiry struct {
	NotAfter    time.Time
	MinValidity time.Duration
	// CA names the CA if that expires instead of the server's own certificate.
	CA string
}

// RejectedFrom returns when the check starts to fail.
func (e *Expiry) RejectedFrom() time.Time { return e.NotAfter.Add(-e.MinValidity) }

// before reports whether e is rejected sooner than other. A nil expiry is never rejected.
func (e *Expiry) before(other *Expiry) bool {
	if e == nil {
		return false
	}
	return other == nil || e.RejectedFrom().Before(other.RejectedFrom())
}

// imminentExpiry returns nil unless the certificate needs a warning.
func imminentExpiry(c *x509.Certificate, check spec.TLSCheck, now time.Time) *Expiry {
	if !check.Verify && check.MinValidity == 0 {
		return nil // the check ignores the dates
	}

	e := &Expiry{NotAfter: c.NotAfter, MinValidity: check.MinValidity.Std()}
	lifetime := c.NotAfter.Sub(c.NotBefore)
	notice := min(certificateNotice, lifetime/noticeShare)
	if e.RejectedFrom().Sub(now) > notice {
		return nil
	}
	return e
}

// imminentCAExpiry returns nil unless a CA of a server's verified chains needs a warning. min_validity does not apply to CAs.
func imminentCAExpiry(chains [][]*x509.Certificate, now time.Time) *Expiry {
	ca := pemfile.LimitingCA(chains)
	if ca == nil || spec.EndsSoon(ca.NotBefore, ca.NotAfter, now) == "" {
		return nil
	}
	return &Expiry{NotAfter: ca.NotAfter, CA: ca.Subject.String()}
}

// expiryTrace collects the earliest expiry from the concurrent handshakes of a round.
type expiryTrace struct {
	mu       sync.Mutex
	earliest *Expiry
}

// traceExpiry adds a certificate to the notes of the round. A nil one needs no warning.
func traceExpiry(ctx context.Context, e *Expiry) {
	trace := &notesOf(ctx).expiry
	trace.mu.Lock()
	defer trace.mu.Unlock()
	if e.before(trace.earliest) {
		trace.earliest = e
	}
}

func (t *expiryTrace) result() *Expiry {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.earliest
}
