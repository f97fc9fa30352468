package system

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/peers"
)

// Alone implements check.Config.Alone.
func (d *Databases) Alone(ctx context.Context) bool {
	partners := d.Partners.Known()
	if len(partners) == 0 {
		return false
	}

	var reached atomic.Bool
	var requests sync.WaitGroup
	for name := range partners {
		requests.Go(func() {
			if _, err := d.Partners.Election(ctx, name, false); !isSilence(err) {
				reached.Store(true)
			}
		})
	}

	requests.Wait()
	return !reached.Load()
}

// isSilence reports whether a request may have failed because of the network, and not of a stopped, old or distrustful agent.
func isSilence(err error) bool {
	rejected := errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, peers.ErrNoAccess)
	return err != nil && !rejected
}
