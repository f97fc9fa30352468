package ipvs

import (
	"context"
	"errors"
	"fmt"
	"syscall"
)

// Commands beside those of the table, IPVS_CMD_*.
const (
	commandStartDaemon = 9
	commandStopDaemon  = 10
	commandGetDaemons  = 11
	commandSetTimeouts = 12
	commandGetTimeouts = 13
)

// Settings is what the kernel's IPVS has beside its table, one for each network namespace.
type Settings struct {
	// Master and Backup are the sync daemons; nil while one does not run.
	Master, Backup *SyncDaemon
	Timeouts       Timeouts
}

// Settings reads what there is beside the table. Where the kernel may, it loads IPVS for that.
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
	// There are two at most, which come in one piece: one that is missing does not run.
	_, err := c.dump(ctx, commandGetDaemons, nil, func() { s.Master, s.Backup = nil, nil }, func(message []byte) error {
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

// slot returns where a daemon of that state is.
func (s *Settings) slot(state SyncState) **SyncDaemon {
	if state == SyncMaster {
		return &s.Master
	}
	return &s.Backup
}

// StartDaemon starts a sync daemon. One of that state that runs already is an error that wraps
// syscall.EEXIST: the kernel has one of each.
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

// StopDaemon stops a sync daemon as it was read. One that does not run any more is stopped.
func (k *Kernel) StopDaemon(ctx context.Context, d SyncDaemon) error {
	err := k.change(ctx, commandStopDaemon, d.encode)
	if err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("stop the %s sync daemon: %w", d.State, err)
	}
	return nil
}

// change sends a command that is answered by an acknowledgement alone.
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
