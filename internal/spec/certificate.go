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

// Certificate is the validity of a file with which a director serves its API or reads its partners.
type Certificate struct {
	File   string    `json:"file" doc:"the PEM file on the director"`
	Begins time.Time `json:"begins"`
	Ends   time.Time `json:"ends" doc:"when it expires"`
	CA     bool      `json:"ca,omitzero" required:"false" doc:"whether the file has trusted CAs instead of the director's own certificate"`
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

// The fixes for an expiring certificate and an expiring CA.
const (
	RenewCertificate = `run lvs-agent renew, or install a new bundle or certificate from its issuer; see "Renew certificates" in the security guide`
	RenewCA          = `run lvs-agent ca renew on the host with the CA key, and then renew every director; see "Renew the CA" in the security guide`
)

// CertificateWarnings reports the certificates that have expired or expire soon. Those that expire on the same day share a
// warning, because a director's certificates are issued and renewed together.
func CertificateWarnings(certificates []Certificate, now time.Time) (all Warnings) {
	type expiry struct {
		when string
		ca   bool
	}
	warningFor := map[expiry]int{}

	for _, c := range certificates {
		when := EndsSoon(c.Begins, c.Ends, now)
		if when == "" {
			continue
		}

		if i, found := warningFor[expiry{when, c.CA}]; found {
			all[i].Message += "; the same applies to " + c.File
			continue
		}
		warningFor[expiry{when, c.CA}] = len(all)

		w := Warning{
			Code: WarningCertificateEnds, Object: Subject{Name: c.File}, Fix: RenewCertificate,
			Message: fmt.Sprintf("the certificate %s %s, and is rejected from then on", c.File, when),
		}
		if c.CA {
			w.Message = fmt.Sprintf("the CA in %s %s, and all of its certificates are rejected from then on", c.File, when)
			w.Fix = RenewCA
		}
		all = append(all, w)
	}
	return all
}
