package listener

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Certificates returns the validity of each file with which the director serves its API or reads its partners.
func Certificates(c config.Config) []spec.Certificate {
	all := TLSFiles(c).Certificates()

	reader, ca := c.PartnerFiles()
	for _, found := range (httpserver.TLSFiles{Cert: reader, Key: reader, ClientCA: ca}).Certificates() {
		// The file is the label of a metric, so it may appear only once.
		if !slices.ContainsFunc(all, func(listed spec.Certificate) bool { return listed.File == found.File }) {
			all = append(all, found)
		}
	}
	return all
}
