package daemon

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var _ func(context.Context, config.Config, string, *slog.Logger, *handover.Predecessor) (*Agent, error) = Succeed

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	a := withTable(t, ipvs.NewFake())
	web := spec.DefaultVirtualServer()
	web.Address, web.Port, web.ForwardingMethod = netip.MustParseAddr("192.0.2.100"), 80, spec.NAT
	a.sys.Balancer.Set(spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": web},
		RealServers: spec.Servers[spec.RealServer]{"web": {
			netip.MustParseAddrPort("192.0.2.21:80"): {}, netip.MustParseAddrPort("192.0.2.22:80"): {},
		}},
	})
	if got := a.Seen(t.Context(), spec.KindRealServer, "web/192.0.2.21:80"); len(got.VirtualServers["web"].RealServers) != 2 || got.Name != "" {
		t.Errorf("Seen returned %+v, want only the virtual server with both real servers", got)
	}
	if got := a.Seen(t.Context(), spec.KindCheckScript, "any"); got.Name != a.sys.Config.Name {
		t.Errorf("Seen returned %+v, want the whole status", got)
	}

	c := config.Config{Dataplane: config.DataplaneKernel, StateDir: t.TempDir()}
	if _, err := BeginAnew(c); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(statePath(c)); err != nil {
		t.Error(err)
	}
}
