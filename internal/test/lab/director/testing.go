package director

import (
	"context"
	"net/http"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Director installs the agent on a host for a test. At the end of the test the agent is killed, and its log is shown if
// the test has failed.
func (a Agent) Director(t lab.TB, h *lab.Host, address string) *Director {
	t.Helper()
	own, err := netip.ParseAddr(address)
	if err != nil {
		t.Fatalf("%v", err)
	}
	d, err := a.Install(h, own)
	if err != nil {
		t.Fatalf("%v", err)
	}
	t.Cleanup(func() {
		if err := d.Kill(); err != nil {
			t.Errorf("%v", err)
		}
		if t.Failed() {
			t.Logf("log of %s:\n%s", h.Name(), d.Log())
		}
	})
	return d
}

// MustStart is Start for a test, which fails if the agent is not ready in time.
func (d *Director) MustStart(t lab.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := d.Start(ctx); err != nil {
		t.Fatalf("%v", err)
	}
}

// MustCall is Call for a test, which fails if the request does.
func (d *Director) MustCall(t lab.TB, method, path, body string) (response string) {
	t.Helper()
	status, response, err := d.Call(t.Context(), method, path, body)
	if err != nil || status >= http.StatusMultipleChoices {
		t.Fatalf("%s: %s %s answered %d: %s, %v", d.Host.Name(), method, path, status, response, err)
	}
	return response
}
