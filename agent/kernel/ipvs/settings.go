package ipvs

import (
	"context"
	"errors"
	"fmt"
	"syscall"
)

// Commands for sync daemons and timeouts, IPVS_CMD_*.
const (
	commandStartDaemon = 9
	commandStopDaemon  = 10
	commandGetDaemons  = 11
	commandSetTimeouts = 12
	commandGetTimeouts = 13
)

// Settings holds the IPVS sync daemons and timeouts of a network namespace.
type Settings struct {
	// Master and Backup are the sync daemons; nil while one does not run.
	Master, Backup *SyncDaemon
	Timeouts       Timeouts
}

// Settings reads the sync daemons and timeouts. The kernel loads the IPVS module if it can.
func (k *Kernel) Settings(ctx context.Context) (s Settings, err error) {
	err = k.read(ctx, func(ctx context.Context) error {
		s, err = k.socket.readDaemons(ctx)
		return err
	})
	if err == nil {
		s.Timeouts, err = k.timeouts(ctx)
	}
	if err != nil {
		return Settings{}, fmt.Errorf("read the settings of IPVS: %w", err)
	}
	return s, nil
}

func (c *socket) readDaemons(ctx context.Context) (Settings, error) {
	var s Settings
	restart := func() { s.Master, s.Backup = nil, nil }

	// There are at most two daemons, so the dump has one part and is complete.
	_, err := c.dump(ctx, commandGetDaemons, nil, restart, func(message []byte) error {
		d, err := decodeSyncDaemon(message)
		if err != nil {
			return err
		}
		*s.slot(d.State) = &d
		return nil
	})
	if err != nil {
		return Settings{}, fmt.Errorf("sync daemons: %w", err)
	}
	return s, nil
}

// slot returns the field for a daemon of that state.
func (s *Settings) slot(state SyncState) **SyncDaemon {
	if state == SyncMaster {
		return &s.Master
	}
	return &s.Backup
}

// StartDaemon starts a sync daemon. The kernel allows one for each state, so a second one fails with an error that wraps
// syscall.EEXIST.
func (k *Kernel) StartDaemon(ctx context.Context, d SyncDaemon) error {
	err := k.change(ctx, commandStartDaemon, d.encode)
	switch {
	case errors.Is(err, syscall.ENODEV):
		return fmt.Errorf("start the %s sync daemon: %s does not exist: %w", d.State, d.Interface, err)
	case errors.Is(err, syscall.EINVAL):
		return fmt.Errorf("start the %s sync daemon: %w: the kernel does not support it with destinations whose address family differs from their service's", d.State, err)
	case err != nil:
		return fmt.Errorf("start the %s sync daemon: %w", d.State, err)
	}
	return nil
}

// StopDaemon stops a sync daemon as it was read. It succeeds if the daemon is no longer running.
func (k *Kernel) StopDaemon(ctx context.Context, d SyncDaemon) error {
	err := k.change(ctx, commandStopDaemon, d.encode)
	if err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("stop the %s sync daemon: %w", d.State, err)
	}
	return nil
}

// change sends a command whose only reply is an acknowledgment.
func (k *Kernel) change(ctx context.Context, command uint8, attributes func(*encoder)) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	return k.withSocket(ctx, func(ctx context.Context) error {
		r := k.socket.NewRequest()
		r.Add(k.socket.family, 0, generic(command, familyVersion, attributes))

		// Stopping a daemon whose thread has not run yet succeeds with EINTR, for which netlink sends no reply at all.
		// So the acknowledgment is requested for a message after the command.
		r.Add(syscall.NLMSG_NOOP, 0, func(b []byte) []byte { return b })

		results, err := k.socket.Batch(ctx, r)
		return errors.Join(append(results, err)...)
	})
}
