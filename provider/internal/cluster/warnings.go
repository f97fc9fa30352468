package cluster

import (
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// AddDirectorWarnings passes on the warnings of the directors, as far as their snapshots were read. Each is reported
// once by this provider instance.
func (c *Cluster) AddDirectorWarnings(diags *diag.Diagnostics, directors []*Director) {
	c.warnOfUndetermined(diags)
	for _, w := range versionWarnings(directors) {
		c.warnOnce(diags, "Directors Have Different Versions", w.String()+".")
	}

	for _, d := range directors {
		for _, w := range d.warnings().WithoutNotices() {
			if isMomentaryInApply(w.Code) && c.HasWritten() {
				continue
			}
			c.warnOnce(diags, "Director Reports a Warning", fmt.Sprintf("director %s: %s", d.Name, w.Paragraph()))
		}
		for _, w := range d.clientCertificateWarnings() {
			c.warnOnce(diags, "Client Certificate Expires", w.String()+".")
		}
		for _, w := range d.caWarnings() {
			c.warnOnce(diags, "CA Certificate Expires", w.String()+".")
		}
	}
}

// isMomentaryInApply reports whether a correct apply causes a warning for a moment. Its deletes report the references that stay
// missing. Derived sync starts and ends on one director after the other, and the next plan reports a problem that lasts.
func isMomentaryInApply(code spec.WarningCode) bool {
	return code == spec.WarningMissingReference || code == spec.WarningSyncImpaired
}

// clientCertificateWarnings warns if the certificate that the provider presents to the director expires soon.
func (d *Director) clientCertificateWarnings() spec.Warnings {
	if !d.Determined() || d.Client.Certificate() == nil {
		return nil
	}

	own := d.Client.Certificate()
	when := spec.EndsSoon(own.NotBefore, own.NotAfter, time.Now())
	if when == "" {
		return nil
	}

	return spec.Warnings{{
		Code:    spec.WarningClientCertificateEnds,
		Fix:     "run lvs-agent renew on the host with client.pem and the CA key, or request a new one from its issuer, and give it to the provider",
		Message: fmt.Sprintf("The provider's client certificate %s, and directors reject it after expiry", when),
	}}
}

// caWarnings warns if the provider's copy of the CA expires soon. The directors cannot report that once their own is renewed.
func (d *Director) caWarnings() spec.Warnings {
	if !d.Determined() {
		return nil
	}
	ca := d.Client.CA()
	if ca == nil {
		return nil
	}

	when := spec.EndsSoon(ca.NotBefore, ca.NotAfter, time.Now())
	if when == "" {
		return nil
	}

	return spec.Warnings{{
		Code:    spec.WarningProviderCAExpires,
		Message: fmt.Sprintf("The provider verifies the directors with the CA %q, which %s", ca.Subject, when),
		Fix:     `put the renewed CA in ca_cert_file or ca_cert_pem; see "Renew the CA" in the security guide`,
	}}
}

// warnOnce adds a warning unless this provider instance has given it before.
func (c *Cluster) warnOnce(diags *diag.Diagnostics, summary, text string) {
	c.warned.mu.Lock()
	defer c.warned.mu.Unlock()

	if c.warned.texts == nil {
		c.warned.texts = map[string]bool{}
	}
	if !c.warned.texts[summary+text] {
		c.warned.texts[summary+text] = true
		diags.AddWarning(summary, text)
	}
}

// versionWarnings returns a warning for each director whose agent has another version than that of the first one, as far
// as their snapshots were read.
func versionWarnings(directors []*Director) (all spec.Warnings) {
	var name, version string
	for _, d := range directors {
		d.mu.Lock()
		read := d.read
		d.mu.Unlock()

		switch {
		case read == nil:
		case version == "":
			name, version = d.Name, read.Version
		case read.Version != version:
			all = append(all, spec.Warning{
				Code:    spec.WarningVersionMismatch,
				Message: fmt.Sprintf("Director %s runs lvs-agent %s, but %s runs %s", d.Name, read.Version, name, version),
				Fix:     "upgrade the older agent, which does not interrupt traffic",
			})
		}
	}
	return all
}

// warnings returns the warnings of the last snapshot, if there is one.
func (d *Director) warnings() spec.Warnings {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.read == nil {
		return nil
	}
	return d.read.WarningDetails
}
