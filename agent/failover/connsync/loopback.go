package connsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// probeInterval is how often the agent tests that the host's firewall passes the master daemon's messages. Nothing else would
// show their loss.
const probeInterval = 10 * time.Second

var errLoopbackFiltered = errors.New("this host's firewall drops multicast on the loopback interface")

// loopback is the Network between the agent and the daemons of derived sync. An ordinary UDP socket gets the master's messages
// there, so no packet socket has to see the clients' traffic.
type loopback struct {
	// sockets is the backup daemon's group, with only a feeder. master has only a member, which Listen reads.
	*sockets
	master *sockets
}

func openLoopback() (Network, error) {
	master, backup := ipvs.LoopbackDaemons()
	l := &loopback{sockets: &sockets{group: groupOf(backup)}, master: &sockets{group: groupOf(master)}}

	iface, err := net.InterfaceByName(master.Interface)
	if err != nil {
		return nil, err
	}
	l.index, l.master.index = iface.Index, iface.Index

	var errs [2]error
	l.master.member, errs[0] = openSocket(unix.AF_INET, unix.SOCK_DGRAM, func(fd int) error {
		return errors.Join(l.master.join(fd), unix.SetNonblock(fd, false)) // for receiveBatches
	})
	l.feeder, errs[1] = openSocket(unix.AF_INET, unix.SOCK_DGRAM, l.prepareFeeder)
	err = cmp.Or(errs[:]...)
	if err == nil {
		err = l.awaitProbe()
	}
	if err != nil {
		_ = l.Close() // some are not open
		return nil, fmt.Errorf("connect to the kernel's sync daemons: %w", err)
	}

	go loadXFRM()
	return l, nil
}

func groupOf(d ipvs.SyncDaemon) group {
	return group{iface: d.Interface, address: d.Group, port: int(d.Port), ttl: int(d.TTL), syncID: d.ID}
}

// probe sends an empty message on the master daemon's way.
func (l *loopback) probe() error { return l.master.sendFrom(l.feeder, nil) }

// awaitProbe leaves what has arrived for Listen.
func (l *loopback) awaitProbe() error {
	if err := l.probe(); err != nil {
		return err
	}

	const timeoutMilliseconds = 1000
	sockets := []unix.PollFd{{Fd: int32(l.master.member.Fd()), Events: unix.POLLIN}}
	for {
		ready, err := unix.Poll(sockets, timeoutMilliseconds)
		switch {
		case errors.Is(err, unix.EINTR):
		case err == nil && ready == 0:
			return errLoopbackFiltered
		default:
			return err
		}
	}
}

// Listen implements Network.
func (l *loopback) Listen(ctx context.Context, handle func([]byte, Arrival)) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var heard atomic.Bool
	go func() {
		for sleep(ctx, probeInterval) {
			if !heard.Swap(false) || l.probe() != nil {
				fail(errLoopbackFiltered)
			}
		}
	}()

	master, backup := ipvs.LoopbackDaemons()
	merged := merger{syncID: master.ID, limit: int(backup.MaxLength), emit: func(message []byte) { handle(message, Sent) }}
	err := receiveBatches(ctx, int(l.master.member.Fd()), merged.limit, merged.add, func() {
		heard.Store(true)
		merged.flush()
	})
	return cmp.Or(context.Cause(ctx), err)
}

// Send implements Network. It reaches only the backup daemon.
func (l *loopback) Send(message []byte) error { return l.sendFrom(l.feeder, message) }

// Load implements Network.
func (l *loopback) Load() (Load, error) {
	sent, _, errMaster := l.master.udpLoad()
	_, daemon, errBackup := l.udpLoad()
	return Load{Sent: sent, Daemon: daemon}, errors.Join(errMaster, errBackup)
}

// Close implements Network.
func (l *loopback) Close() error { return errors.Join(l.master.member.Close(), l.feeder.Close()) }
