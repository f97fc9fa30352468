package doctortest

import (
	"net"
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

func (p *pair) vipExposes(t *testing.T) {
	testmark.Long(t)
	var ssh net.Listener
	if err := p.D1.Host.Do(func() (err error) {
		ssh, err = (&net.ListenConfig{}).Listen(t.Context(), "tcp", ":22")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ssh.Close() }()

	if got := adviceOf(p.examine(t, p.D1)); got != "local_clients vip_exposes vip_exposes" { // one for each instance
		t.Errorf("with a program on all addresses, the advice is %q", got)
	}
}

// resetUnsupported compares the advice with what ss achieves, because the guests' kernels differ.
func (p *pair) resetUnsupported(t *testing.T) {
	testmark.Long(t)
	listener, err := p.D1.Host.Listen(t.Context(), "tcp4", "127.0.0.1:7777")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()

	left, err := p.D1.Host.Output(t.Context(), "sh", "-c", "ss --kill -ltn sport = 7777 >/dev/null 2>&1; ss -ltn")
	if err != nil {
		t.Fatal(err)
	}
	unsupported := strings.Contains(left, ":7777")
	t.Logf("the kernel cannot reset connections: %t", unsupported)

	put(t, p.D1, "vrrp-instances/proxy", `{"virtual_router_id":61,"interface":"eth0","virtual_addresses":["192.0.2.111/32"],"drain_timeout":"0s"}`)
	defer p.D1.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/proxy", "")

	report := p.examine(t, p.D1)
	if got := adviceOf(report); strings.Contains(got, "reset_unsupported") != unsupported {
		t.Errorf("the advice is %q", got)
	}
	for _, u := range report.Unseen {
		if u.Name == "reset_unsupported" {
			t.Errorf("not checked: %s", u.Reason)
		}
	}
}
