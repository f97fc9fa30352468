package spec

import (
	"fmt"
	"time"
)

// A certificate gets a warning when it expires within certificateWarning, and within a certificateShare of its lifetime. The
// second condition exempts short-lived certificates, which are renewed automatically long before their last quarter.
const (
	certificateWarning = 30 * 24 * time.Hour
	certificateShare   = 4
)

// Certificate is a certificate of the API's listener.
type Certificate struct {
	File   string    `json:"file" doc:"the PEM file on the director"`
	Begins time.Time `json:"begins"`
	Ends   time.Time `json:"ends" doc:"when it expires"`
}

// EndsSoon describes the expiry of a certificate that has expired or expires soon. Otherwise it returns "".
func EndsSoon(begins, ends, now time.Time) string {
	day := ends.UTC().Format(time.DateOnly)
	switch {
	case !now.Before(ends):
		return "expired on " + day
	case ends.Sub(now) <= min(certificateWarning, ends.Sub(begins)/certificateShare):
		return "expires on " + day
	}
	return ""
}

// RenewCertificate is the fix for an expiring certificate.
const RenewCertificate = "renew it, with lvs-agent renew if lvs-agent init created it"

// CertificateWarnings reports the certificates that have expired or expire soon.
func CertificateWarnings(certificates []Certificate, now time.Time) (all Warnings) {
	for _, c := range certificates {
		if when := EndsSoon(c.Begins, c.Ends, now); when != "" {
			all = append(all, Warning{
				Code: WarningCertificateEnds, Object: Subject{Name: c.File}, Fix: RenewCertificate,
				Message: fmt.Sprintf("the certificate %s %s, and clients reject it from then on", c.File, when),
			})
		}
	}
	return all
}
