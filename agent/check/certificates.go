package check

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

// expiry describes a server's certificate that a check rejects soon, or already.
type expiry struct {
	notAfter    time.Time
	minValidity time.Duration
	// ca names the CA if that expires instead of the server's own certificate.
	ca string
}

// rejectedFrom returns when the check starts to fail.
func (e *expiry) rejectedFrom() time.Time { return e.notAfter.Add(-e.minValidity) }

// before reports whether e is rejected sooner than other. A nil expiry is never rejected.
func (e *expiry) before(other *expiry) bool {
	if e == nil {
		return false
	}
	return other == nil || e.rejectedFrom().Before(other.rejectedFrom())
}

// imminentExpiry returns nil unless the certificate needs a warning.
func imminentExpiry(c *x509.Certificate, check spec.TLSCheck, now time.Time) *expiry {
	if !check.Verify && check.MinValidity == 0 {
		return nil // the check ignores the dates
	}

	e := &expiry{notAfter: c.NotAfter, minValidity: check.MinValidity.Std()}
	lifetime := c.NotAfter.Sub(c.NotBefore)
	notice := min(certificateNotice, lifetime/noticeShare)
	if e.rejectedFrom().Sub(now) > notice {
		return nil
	}
	return e
}

// imminentCAExpiry returns nil unless a CA of a server's verified chains needs a warning. min_validity does not apply to CAs.
func imminentCAExpiry(chains [][]*x509.Certificate, now time.Time) *expiry {
	ca := pemfile.LimitingCA(chains)
	if ca == nil || spec.EndsSoon(ca.NotBefore, ca.NotAfter, now) == "" {
		return nil
	}
	return &expiry{notAfter: ca.NotAfter, ca: ca.Subject.String()}
}

// expiryTrace collects the earliest expiry from the concurrent handshakes of a round.
type expiryTrace struct {
	mu       sync.Mutex
	earliest *expiry
}

// traceExpiry adds a certificate to the notes of the round. A nil one needs no warning.
func traceExpiry(ctx context.Context, e *expiry) {
	trace := &notesOf(ctx).expiry
	trace.mu.Lock()
	defer trace.mu.Unlock()
	if e.before(trace.earliest) {
		trace.earliest = e
	}
}

func (t *expiryTrace) result() *expiry {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.earliest
}
