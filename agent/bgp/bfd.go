package bgp

import (
	"context"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal/session"
)

// bfdPoll is how often the status of an established session picks up the state of BFD. BFD comes up in less time.
const bfdPoll = 4 * time.Second

// errBFDDown resets a session. Its data is a shutdown communication (RFC 9003): a length, then the text.
var errBFDDown error = &session.Notification{
	Code: bgp.BGP_ERROR_CEASE, Subcode: bgp.BGP_ERROR_SUB_ADMINISTRATIVE_RESET, Data: []byte("\x08BFD down"),
}

// startBFD starts BFD if the peer has it. A BFD failure resets the BGP session.
func (n *neighbor) startBFD() {
	v := n.config.Peer
	if v.BFD == nil {
		return
	}

	resume := n.config.Restarting && v.GracefulRestart > 0
	err := n.network.StartBFD(v, resume, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.state.Established {
			n.reset(errBFDDown)
		}
	})
	if err != nil {
		// BGP works without BFD, and the status reports that it is down.
		n.config.Log.Warn("cannot start BFD", "address", v.Router(), "error", err)
	}
}

// watchBFD reports whether an established session lacks its BFD, until ctx is done.
func (n *neighbor) watchBFD(ctx context.Context) {
	v := n.config.Peer
	if v.BFD == nil {
		return
	}

	for wait(ctx, bfdPoll); ctx.Err() == nil; wait(ctx, bfdPoll) {
		state := Session{Established: true}
		if !n.network.BFDUp(v.Router()) {
			state.Reason = whyNoBFD(v)
		}
		n.report(state)
	}
}
