package system

import (
	"context"
	"errors"
	"io"
	"net/http/httptrace"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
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
			request := func(ctx context.Context) error {
				_, err := d.Partners.Election(ctx, name, false)
				return err
			}
			if reachesHost(ctx, request) {
				reached.Store(true)
			}
		})
	}

	requests.Wait()
	return !reached.Load()
}

// reachesHost reports whether a request shows that the network works. An accepted connection is enough, because it waits in the
// socket while the agent starts, upgrades or finishes its last requests.
func reachesHost(ctx context.Context, request func(context.Context) error) bool {
	var connected atomic.Bool
	trace := &httptrace.ClientTrace{TLSHandshakeStart: func() { connected.Store(true) }}

	err := request(httptrace.WithClientTrace(ctx, trace))
	return connected.Load() || !isSilence(err)
}

// isSilence reports whether a request may have failed because of the network. An agent that is stopping responds with an error,
// then closes its connections, and then refuses new ones.
func isSilence(err error) bool {
	signsOfLife := []error{syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF, errors.ErrUnsupported, peers.ErrNoAccess}
	hostResponded := slices.ContainsFunc(signsOfLife, func(sign error) bool { return errors.Is(err, sign) })
	_, agentResponded := errors.AsType[*client.Error](err)
	return err != nil && !hostResponded && !agentResponded
}
