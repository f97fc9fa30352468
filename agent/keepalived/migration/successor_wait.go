package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// ReadyTimeout covers the first checks of a successor that Terraform has just configured.
	ReadyTimeout = 15 * time.Second
	// HookTimeout covers its backup hooks, some of which sleep for 100 seconds while a database synchronizes.
	HookTimeout = 2 * time.Minute
)

// SuccessorAPI reads the agent that takes over from keepalived.
type SuccessorAPI interface {
	Snapshot(context.Context) (*spec.Snapshot, error)
	Status(context.Context) (*spec.Status, error)
}

// Takeover is the move of keepalived's VIPs to a successor.
type Takeover struct {
	Successor SuccessorAPI
	// Managed is keepalived's configuration, and Held are the VIPs that it holds.
	Managed spec.Desired
	Held    []netip.Addr
	// Progress gets a line for each hook that is waited for.
	Progress io.Writer
}

// AwaitReady returns nil as soon as the successor can take over without a delay. It waits up to hookTimeout if the only
// obstacle is a BusyHookError, and otherwise up to ReadyTimeout.
func (t Takeover) AwaitReady(ctx context.Context, hookTimeout time.Duration) error {
	began := time.Now()
	var announced spec.HookID

	for {
		snapshot, err := t.Successor.Snapshot(ctx)
		if err != nil {
			return err
		}
		obstacle := t.check(ctx, snapshot)
		if obstacle == nil {
			return nil
		}

		name := spec.Printable(snapshot.Name)
		limit, advice := ReadyTimeout, "see lvs-agent status there"
		if busy, ok := errors.AsType[*BusyHookError](obstacle); ok {
			limit, advice = hookTimeout, "hooks run in order, so try again when it has exited, or shorten it"
			if busy.Hook != announced {
				announced = busy.Hook
				fmt.Fprintf(t.Progress, "Waiting up to %s for %s, because %v.\n", spec.Duration(limit), name, busy)
			}
		}

		if time.Since(began) >= limit || !goroutine.Sleep(ctx, time.Second) {
			return fmt.Errorf("%s cannot take over, because %w: %s", name, obstacle, advice)
		}
	}
}

func (t Takeover) check(ctx context.Context, snapshot *spec.Snapshot) error {
	if err := CheckSuccessor(snapshot, t.Managed, t.Held); err != nil {
		return err
	}

	// The hooks are read last, because becoming a backup starts them.
	status, err := t.Successor.Status(ctx)
	if err != nil {
		return fmt.Errorf("its hooks cannot be read: %w", err)
	}
	return checkHooks(snapshot.Desired(), status.Hooks, t.Held)
}
