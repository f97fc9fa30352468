package daemon

import (
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serversOnEth1 is a network on which eth1 leads to every server.
type serversOnEth1 struct{ host.Network }

func (serversOnEth1) IsLocal(netip.Addr) bool       { return false }
func (serversOnEth1) InterfaceTo(netip.Addr) string { return "eth1" }

// withEth1 adds the forwarding of that interface to the sysctls of a host.
type withEth1 struct {
	ipvssettings.Machine
	forwarding atomic.Int64
}

const eth1Forwarding = "net.ipv4.conf.eth1.forwarding"

func (m *withEth1) Sysctl(key string) (int, error) {
	if key == eth1Forwarding {
		return int(m.forwarding.Load()), nil
	}
	return m.Machine.Sysctl(key)
}

func (m *withEth1) SetSysctl(key string, value int) error {
	if key == eth1Forwarding {
		m.forwarding.Store(int64(value))
		return nil
	}
	return m.Machine.SetSysctl(key, value)
}

func TestTrialAndStatusAgreeOnForwarding(t *testing.T) {
	t.Parallel()
	recommendedNAT := func(v *spec.VirtualServer) { v.ForwardingMethod, v.Recommended = spec.NAT, true }

	for name, tt := range map[string]struct {
		hostForwards, wasDerived bool
		want                     string
	}{
		"off":                           {want: "now"},
		"the host's interface forwards": {hostForwards: true},
		"also after it was derived":     {hostForwards: true, wasDerived: true},
		"only the agent has enabled it": {wasDerived: true, want: "after a reboot"},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := startAgent(t, store.InMemory(), func(_ *servingAgent, h *host.Host) {
				machine := &withEth1{Machine: h.Settings.Machine}
				if tt.hostForwards {
					machine.forwarding.Store(1)
				}
				h.Network, h.Settings.Machine, h.Forwards = serversOnEth1{h.Network}, machine, true
			})

			first := putService()
			if tt.wasDerived {
				first = putService(recommendedNAT)
			}
			a.accepts(first, putServer(oldA), putServer(oldB))
			a.awaitServing(oldA, oldB)
			time.Sleep(time.Minute)

			plain := putService(usingNAT)
			if reason := a.send(plain); strings.Contains(reason, "IP forwarding") != (tt.want != "") {
				t.Errorf("%s: the trial's result is %q", name, reason)
			}

			a.request(http.MethodPut, plain, unverified)
			var got string
			for _, server := range a.reporter.Status(t.Context()).Unforwarded {
				got += map[bool]string{false: "now", true: "after a reboot"}[server.AfterReboot]
			}
			if got != tt.want {
				t.Errorf("%s: status reports an outage %q, want %q", name, got, tt.want)
			}
		})
	}
}
