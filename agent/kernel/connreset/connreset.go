// Package connreset resets the TCP connections of a fenced real server, so that clients stop waiting for its response.
//
// A valid reset needs a sequence number that IPVS does not record. So the director sends the client a stray SYN-ACK
// from the VIP, and the client responds with an ACK (RFC 5961, section 4). IPVS has expired the connection by then, so
// that ACK causes an ordinary reset. A connection that still works is not affected.
//
// A stray ACK would have the same effect on the client, but conntrack would consider it invalid on the way, and would
// create an entry for it on the director.
package connreset

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
)

const (
	// readBudget limits how long reading the connection table can delay a removal. It is checked once per readBatch entries.
	readBudget = 50 * time.Millisecond
	readBatch  = 64
	// sendTimeout limits one round for one VIP.
	sendTimeout = time.Second
)

// pauses precede the rounds. The kernel expires connections asynchronously, packets can be lost, and with sloppy_tcp
// the reset comes from the next server, which may not be in service yet.
var pauses = []time.Duration{100 * time.Millisecond, time.Second, 3 * time.Second, 10 * time.Second}

// clients has the clients of each service.
type clients map[netip.AddrPort][]netip.AddrPort

// Resetter resets connections in the background until it is closed.
type Resetter struct {
	log    *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	rounds sync.WaitGroup
}

// New returns a Resetter for this network namespace.
func New(log *slog.Logger) *Resetter {
	ctx, cancel := context.WithCancel(context.Background())
	return &Resetter{log: log, ctx: ctx, cancel: cancel}
}

// Close cancels the remaining rounds.
func (r *Resetter) Close() {
	r.cancel()
	r.rounds.Wait()
}

// Prepare records the connections of servers that are about to be removed, because the kernel deletes them with the
// server. Call reset after the removal; it does not block.
func (r *Resetter) Prepare(removals []ipvs.Op) (reset func()) {
	found, complete := find(conntable.All(), removals, time.Now().Add(readBudget))
	return func() {
		if !complete {
			r.log.Warn("the connection table is too large to reset all connections of a fenced server",
				"remedy", "enable TCP keepalive on the clients")
		}
		for service, all := range found {
			r.rounds.Go(func() { r.reset(service, all) })
		}
	}
}

// find returns the clients with an established connection to a removed server.
func find(table iter.Seq[conntable.Entry], removals []ipvs.Op, deadline time.Time) (_ clients, complete bool) {
	type destination struct{ service, server netip.AddrPort }
	removed := map[destination]bool{}
	for _, op := range removals {
		removed[destination{op.Service.Address, op.Server}] = true
	}

	found, read := clients{}, 0
	for e := range table {
		read++
		if read%readBatch == 0 && time.Now().After(deadline) {
			return found, false
		}

		established := e.Protocol == "TCP" && e.State == "ESTABLISHED" && !e.IsTemplate()
		if established && removed[destination{e.Virtual, e.Server}] {
			found[e.Virtual] = append(found[e.Virtual], e.Client)
		}
	}
	return found, true
}

func (r *Resetter) reset(service netip.AddrPort, all []netip.AddrPort) {
	var err error
	for _, pause := range pauses {
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(pause):
			err = challenge(service, all)
		}
	}

	if err != nil {
		r.log.Warn("failed to reset connections of a fenced server", "address", service.String(), "error", err)
	}
}

// challenge sends each client a SYN-ACK, unless this director does not have the VIP. It returns the last error.
func challenge(service netip.AddrPort, all []netip.AddrPort) error {
	network := "ip4:tcp"
	if service.Addr().Is6() {
		network = "ip6:tcp"
	}

	socket, err := net.ListenIP(network, &net.IPAddr{IP: service.Addr().AsSlice()})
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		return nil
	}
	if err != nil {
		return err
	}

	err = socket.SetWriteDeadline(time.Now().Add(sendTimeout))
	for _, client := range all {
		if _, failed := socket.WriteToIP(vipprobe.SYNACK(service, client), &net.IPAddr{IP: client.Addr().AsSlice()}); failed != nil {
			err = failed
		}
	}
	return errors.Join(err, socket.Close())
}
