package bgp

import (
	"context"

	"github.com/osrg/gobgp/v4/api"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/bfd"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// startBFD starts BFD with a peer that has it, and resets the BGP session when BFD fails. The caller holds setting.
func (s *Server) startBFD(v spec.BGPPeer) {
	if v.BFD == nil {
		return
	}
	speaker := s.speaker
	err := s.bfd.Start(bfd.Config{
		Router: v.Router(), Source: v.Source(), Hops: v.Multihop,
		Interval: v.BFD.Interval.Std(), Multiplier: uint8(v.BFD.Multiplier), // #nosec G115 -- validated
		Resume: s.succeeds && v.GracefulRestart > 0,
		Lost: func() {
			s.setting.Lock()
			defer s.setting.Unlock()
			s.mu.Lock()
			established := s.sessions[v.Router()].Established
			s.mu.Unlock()
			if established && s.speaker == speaker {
				// It fails only if the peer has been deleted.
				_ = speaker.ResetPeer(context.Background(), &api.ResetPeerRequest{Address: v.Router().String(), Communication: "BFD down"})
			}
		},
	})
	if err != nil { // BGP works without it, and the status reports that BFD is down
		s.log.Warn("cannot start BFD", "address", v.Router(), "error", err)
	}
}

// stopBFD ends all BFD sessions. In a graceful restart they stay up on the routers for as long as the routes do.
func (s *Server) stopBFD(graceful bool) {
	for address, v := range s.watched {
		if !graceful {
			v.GracefulRestart = 0
		}
		s.bfd.Stop(address, v.GracefulRestart.Std())
	}
	clear(s.watched)
}

// setBFD makes the BFD sessions those of the peers. The caller holds setting.
func (s *Server) setBFD(peers map[string]spec.BGPPeer) {
	for address, was := range s.watched {
		if is, stays := peers[address.String()]; !stays || !is.SameSession(was) {
			s.bfd.Stop(address, 0)
			delete(s.watched, address)
		}
	}
	for _, v := range peers {
		if _, started := s.watched[v.Router()]; !started {
			s.watched[v.Router()] = v
			s.startBFD(v)
		}
	}
}
