package pairtest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMissingFTPHelperIsReportedUntilItIsLoaded(t *testing.T) {
	testmark.Long(t)
	p := newMaintainedPair(t, `"recommended":true`)
	put(t, p.D1, "/v1/virtual-servers/files", `{"address":"192.0.2.100","port":21,"forwarding_method":"nat"}`)
	namesHelper := func(command string) bool {
		output, _ := p.D1.Command(t.Context(), command) // doctor fails because of its finding
		return strings.Contains(output, "modprobe ip_vs_ftp")
	}
	lab.Eventually(t, "status and doctor name the module", func() bool { return namesHelper("status") && namesHelper("doctor") })

	mustRun(t, p.D1.Host, "modprobe ip_vs_ftp")
	defer mustRun(t, p.D1.Host, "rmmod ip_vs_ftp")
	lab.Eventually(t, "the warning ends", func() bool { return !namesHelper("status") })
}
