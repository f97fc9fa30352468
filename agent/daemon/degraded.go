package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// ErrRestored is returned by Run when the state of a degraded agent was restored. Call New again.
var ErrRestored = errors.New("the state was restored")

// statePollInterval is how often a degraded agent checks whether its state was restored.
const statePollInterval = time.Second

// openState opens the state. If the file is damaged, it is set aside and the agent is degraded: it serves requests, and
// leaves the kernel unchanged. Starting with an empty state would remove all services.
func openState(c config.Config, log *slog.Logger) (*store.Store, error) {
	if c.Dataplane == config.DataplaneMemory {
		return store.InMemory(), nil
	}

	s, err := store.Open(statePath(c))
	if err == nil {
		for _, warning := range s.Warnings() {
			log.Error("the state file was modified or damaged", "reason", warning)
		}
		return s, nil
	}

	damaged, ok := errors.AsType[*store.DamagedError](err)
	if !ok {
		return nil, err
	}
	if err := damaged.SetAside(); err != nil {
		return nil, err
	}

	log.Error("the director is degraded: it leaves the kernel unchanged, stays out of elections and rejects changes", "error", damaged)
	return store.NewDegraded(damaged), nil
}

func statePath(c config.Config) string { return filepath.Join(c.StateDir, stateFile) }

// StateLayout returns the layout version of a director's state file. An agent may be running.
func StateLayout(c config.Config) (uint64, error) { return store.LayoutOf(statePath(c)) }

// runDegraded serves requests until the context is done or the state is restored. In the latter case it returns
// ErrRestored.
func (a *Agent) runDegraded(ctx context.Context) error {
	api, serving := errgroup.WithContext(ctx)
	api.Go(func() error { a.sys.Listeners.Run(serving); return nil })
	api.Go(func() error {
		for goroutine.Sleep(serving, statePollInterval) {
			if _, err := os.Stat(statePath(a.sys.Config)); err == nil {
				return ErrRestored
			}
		}
		return nil
	})
	api.Go(func() error { a.upgrader.listenForCommands(serving); return nil })

	close(a.started)
	return api.Wait()
}

// Restore replaces the state with a backup. The agent must be stopped or degraded. It returns where the old state is kept.
func Restore(c config.Config, backup string) (before string, err error) {
	if err := keepsState(c); err != nil {
		return "", err
	}
	// A director may hold more than a limit that was lowered later, and its backup must remain usable.
	return store.Restore(statePath(c), backup, max(c.Limits.Objects, config.DefaultObjects))
}

// RestoreEmpty replaces the state with an empty one.
func RestoreEmpty(c config.Config) (before string, err error) {
	if err := keepsState(c); err != nil {
		return "", err
	}
	return store.RestoreEmpty(statePath(c))
}

func keepsState(c config.Config) error {
	if c.Dataplane == config.DataplaneMemory {
		return fmt.Errorf("dataplane is %q: the agent stores no state", c.Dataplane)
	}
	return nil
}
