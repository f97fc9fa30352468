package agent

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/stranger"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
)

func (a *Agent) newStrangerWatcher() *stranger.Watcher {
	s := a.sys
	network, _ := s.Host.Neighbors.(stranger.Network) // the memory dataplane has none

	return stranger.New(stranger.Config{
		Network:       network,
		States:        s.Engine.States,
		Reannounce:    s.Engine.Reannounce,
		HasActivePeer: s.Host.HasActivePeer,
		Changed:       a.invalidateSnapshot,
		Log:           s.Log,
		OnPartner: func(ctx context.Context, vip netip.Addr) bool {
			for _, partner := range a.directors.Others(ctx, peers.Recent) {
				if serving.Manages(partner, vip) {
					return true
				}
			}
			return false
		},
	})
}
