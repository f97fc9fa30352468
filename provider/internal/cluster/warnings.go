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
	say := func(summary, text string) { c.warnOnce(diags, summary, text) }
	c.warnOfUndetermined(diags)
	for _, text := range versionWarnings(directors) {
		say("Directors Have Different Versions", text)
	}
	for _, d := range directors {
		for _, text := range d.warnings() {
			say("Director Has A Warning", fmt.Sprintf("director %s: %s", d.Name, text))
		}
		if !d.Determined() {
			continue
		}
		if own := d.Client.Certificate(); own != nil {
			if when := spec.EndsSoon(own.NotBefore, own.NotAfter, time.Now()); when != "" {
				say("Client Certificate Ends",
					fmt.Sprintf("The provider's client certificate %s, and directors refuse it from then on: renew "+
						"it, with lvs-agent renew if lvs-agent init made it.", when))
			}
		}
	}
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
func versionWarnings(directors []*Director) (all []string) {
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
			all = append(all, fmt.Sprintf("Director %s runs lvs-agent %s, and %s %s: upgrade the older one, which "+
				"interrupts nothing.", d.Name, read.Version, name, version))
		}
	}
	return all
}

// warnings returns the warnings of the last snapshot, if there is one.
func (d *Director) warnings() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.read == nil {
		return nil
	}
	return d.read.Warnings
}
