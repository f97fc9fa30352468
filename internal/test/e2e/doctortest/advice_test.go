package doctortest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func adviceOf(r doctor.Report) string {
	var names []string
	for _, f := range r.Advice {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

// localClients follows the advice, after which a program on the active director reaches the service.
func (p *pair) localClients(t *testing.T) {
	testmark.Long(t)
	connects := func() bool {
		_, err := p.D1.Host.Output(t.Context(), "curl", "--silent", "--noproxy", "*", "--max-time", "2", "http://192.0.2.100")
		return err == nil
	}
	if connects() {
		t.Error("the advice is wrong: d1 reaches its VIP")
	}
	put(t, p.D1, "ipvs-settings", `{"sysctls":{"accept_local":true}}`)
	defer p.D1.MustCall(t, http.MethodDelete, "/v1/ipvs-settings", "")
	lab.Eventually(t, "d1 reaches its VIP", connects)
	if got := adviceOf(p.examine(t, p.D1)); got != "" {
		t.Errorf("the advice is still %q", got)
	}
}
