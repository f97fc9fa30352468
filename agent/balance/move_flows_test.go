package balance

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestADrainedServerLeavesOnlyIfItsFlowsMove(t *testing.T) {
	t.Parallel()
	key := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(a)}
	inService := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Protocol = spec.UDP })
	drained := inService
	drained.Drains = spec.Servers[spec.Drain]{"web": {key.Address: {Since: time.Now()}}}

	for name, tt := range map[string]struct {
		prepare func(*expiryHost)
		moves   bool
	}{
		"the sysctl is on":             {func(h *expiryHost) { h.isOn = true }, true},
		"it may be set for a moment":   {func(*expiryHost) {}, true},
		"it is configured off":         {func(h *expiryHost) { h.isConfigured = true }, false},
		"the other server has failed":  {func(h *expiryHost) { h.check(spec.Unhealthy, b) }, false},
		"the server is not in a drain": {func(h *expiryHost) { h.SetDesired(inService); h.check(spec.Healthy) }, false},
	} {
		h := newExpiryHost(t)
		hasServer := func() (has bool) {
			h.check(spec.Healthy)
			h.table.Edit(func(table ipvs.Table) { _, has = table[KeyOf(drained.VirtualServers["web"])].Destinations[key.Address] })
			return has
		}
		h.SetDesired(drained)
		h.check(spec.Healthy, a, b)
		tt.prepare(h)

		err := h.MoveFlows(t.Context(), key)
		_, stay := errors.AsType[spec.FlowsStayError](err)
		if expired := slices.Contains(h.expired, a); stay == tt.moves || expired != tt.moves || hasServer() == tt.moves {
			t.Errorf("%s: %v, expired %v, in the table: %t", name, err, h.expired, hasServer())
		}

		if h.SetDesired(inService); !hasServer() {
			t.Errorf("%s: the server does not return after its drain", name)
		}
	}
}

func TestSourceHashingGetsItsServerBackOnceTheFlowsHaveMoved(t *testing.T) {
	t.Parallel()
	key := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(a)}
	drained := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Protocol, v.Scheduler = spec.UDP, "sh" })
	drained.Drains = spec.Servers[spec.Drain]{"web": {key.Address: {Since: time.Now()}}}

	h := newExpiryHost(t)
	h.SetDesired(drained)
	h.check(spec.Healthy, a, b)
	if err := h.MoveFlows(t.Context(), key); err != nil || !slices.Contains(h.expired, a) {
		t.Fatalf("expired %v: %v", h.expired, err)
	}

	h.table.Edit(func(table ipvs.Table) {
		if server, has := table[KeyOf(drained.VirtualServers["web"])].Destinations[key.Address]; !has || server.Weight != 0 {
			t.Errorf("in the table: %t, %+v", has, server)
		}
	})
}
