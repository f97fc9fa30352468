package membgp

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type bfdSession struct {
	path
	up      atomic.Bool
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// StartBFD implements bgp.Network.
func (p *Process) StartBFD(v spec.BGPPeer, _ bool, lost func()) error {
	path := p.pathTo(v)
	theirs := path.peering.BFD
	if theirs == nil || !path.peering.accepts(path.source) || v.Multihop > 1 {
		return nil // no router responds
	}
	ctx, cancel := context.WithCancel(context.Background())
	s, interval := &bfdSession{path: path, cancel: cancel}, max(v.BFD.Interval, theirs.Interval).Std()
	missed := 0
	s.running.Go(func() {
		repeat(ctx, interval, func() {
			if missed++; s.sends() && s.receives() {
				missed = 0
				s.up.Store(true)
			} else if missed >= theirs.Multiplier && s.up.Swap(false) {
				lost()
			}
			s.promise(time.Duration(v.BFD.Multiplier) * interval)
		})
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bfd[v.Router()] = s
	return nil
}

// promise makes the router expect the next packet within some time, or none if that is 0.
func (s *bfdSession) promise(within time.Duration) {
	if s.process.killed.Load() || !s.up.Load() || !s.sends() {
		return
	}
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	switch n := s.router.neighbors[s.endpoints]; {
	case n == nil:
	case within == 0:
		n.bfdTimer.Stop()
	default:
		n.bfdTimer.Reset(within)
	}
}

// BFDUp implements bgp.Network.
func (p *Process) BFDUp(router netip.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.bfd[router]
	return s != nil && s.up.Load()
}

// StopBFD implements bgp.Network.
func (p *Process) StopBFD(router netip.Addr, silence time.Duration) {
	p.mu.Lock()
	s := p.bfd[router]
	delete(p.bfd, router)
	p.mu.Unlock()
	if s != nil {
		s.cancel()
		s.running.Wait()
		s.promise(silence)
	}
}
