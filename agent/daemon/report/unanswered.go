package report

import (
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/metric"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addUnanswered reports the real servers whose clients get no response. It leaves Path and NotForwarded alone, because
// elections and applies act on those.
func (v *serviceView) addUnanswered(name string, s *spec.VirtualServerStatus) {
	finding, found := v.RealServers.Findings()[name]
	if !found {
		return
	}

	first := finding.First()
	subject := "real server " + first.String()
	if len(finding.Servers) > 1 {
		subject = fmt.Sprintf("%d real servers, such as %s", len(finding.Servers), first)
	}

	w := finding.Servers[first]
	w.Code, w.Object = spec.WarningClientsUnanswered, spec.KindVirtualServer.Named(name)
	w.Message = "clients cannot connect to " + subject + ": " + w.Message
	if finding.All {
		s.Unanswered = w.Message
	}
	warn(s, w)
}

func emitUnanswered(e metric.Emitter, service, server, reason string) {
	e.Gauge("lvs_real_server_unanswered", "1 while the clients of a real server that is in service cannot connect to it. Absent otherwise.",
		1, "virtual_server", service, "real_server", server, "reason", reason)
}
