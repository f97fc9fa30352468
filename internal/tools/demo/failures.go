package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	advertisement  = time.Second
	backupPriority = 100
	// takeoverTime is Active_Down_Interval: 3 × Advertisement_Interval + Skew_Time (RFC 9568 §6.1).
	takeoverTime = 3*advertisement + advertisement*(256-backupPriority)/256
	maxOutage    = takeoverTime * 13 / 10
)

func (d *demo) restart(ctx context.Context) (string, error) {
	table, tableErr := d.settle(ctx)
	stored, storedErr := specs(ctx, d.D2)
	if err := errors.Join(tableErr, storedErr); err != nil {
		return "", err
	}

	if err := d.RestartBackup(ctx); err != nil {
		return "", err
	}
	if err := lab.Await(ctx, func() error { return wantHealthyServers(ctx, d.D2) }); err != nil {
		return "", err
	}

	writes, err := writesOf(ctx, d.D2)
	if err == nil && writes != "0" {
		err = fmt.Errorf("the restarted agent wrote to the kernel %s times", writes)
	}
	return "table and specs as before, nothing written to the kernel",
		errors.Join(err, d.wantBackupTable(ctx, table), d.wantBackupSpecs(ctx, stored))
}

func (d *demo) failover(ctx context.Context) (string, error) {
	table, err := d.settle(ctx)
	if err := errors.Join(err, d.awaitResponses(ctx, 1)); err != nil {
		return "", err
	}

	stalled := d.stalls.start()
	d.Probe.Reset()
	if err := d.D1.Crash(); err != nil {
		return "", err
	}
	if err := lab.Await(ctx, func() error { return wantVIP("d2", d.D2, true) }); err != nil {
		return "", err
	}
	if err := d.awaitResponses(ctx, 5); err != nil {
		return "", err
	}

	gap := d.Probe.Gap().Round(time.Millisecond)
	result := fmt.Sprintf("d2 took over; the client's largest gap was %s, and VRRP waits up to %s", gap, takeoverTime.Round(time.Millisecond))
	if stalled() > 0 {
		result += fmt.Sprintf("; the host stalled the client for %s", stalled())
	}
	if gap-stalled() > maxOutage {
		return "", fmt.Errorf("the outage exceeded %s: %s", maxOutage.Round(time.Millisecond), result)
	}
	return result, lab.Await(ctx, func() error { return d.wantBackupTable(ctx, table) })
}

func (d *demo) comeBack(ctx context.Context) (string, error) {
	if err := d.D1.Boot(ctx); err != nil {
		return "", err
	}
	_, err := d.settle(ctx)
	return "d1 resumed from its disk, holds the VIP again, and has the same table as d2", err
}
