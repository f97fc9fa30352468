package client

import (
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	drainPollInterval   = 500 * time.Millisecond
	drainReportInterval = 5 * time.Second
)

// InstanceDrain is the latest drain of a VRRP instance on one director.
type InstanceDrain struct {
	Instance string
	spec.VIPDrain
}

// String describes the progress or the outcome of the drain.
func (d InstanceDrain) String() string {
	switch d.Phase {
	case spec.VIPDraining:
		left := max(0, time.Until(d.Deadline)).Round(time.Second)
		return fmt.Sprintf("%s is draining: %s open, %s until the timeout", d.Instance, spec.Count(d.Connections, "connection"), left)
	case spec.VIPDrained:
		if d.Reset > 0 {
			return fmt.Sprintf("the last drain of %s completed: %s from the successor itself reset", d.Instance, spec.Count(d.Reset, "connection"))
		}
		return fmt.Sprintf("the last drain of %s completed: no connection was reset", d.Instance)
	case spec.VIPDrainTimedOut:
		return fmt.Sprintf("the last drain of %s reached drain_timeout: %s reset", d.Instance, spec.Count(d.Reset, "connection"))
	case spec.VIPDrainAborted:
		return fmt.Sprintf("the last drain of %s was aborted (%s): %s reset", d.Instance, spec.Printable(d.Reason), spec.Count(d.Reset, "connection"))
	default:
		return d.Instance + " has no drain to wait for: it sets no drain_timeout, or its VIPs have not left since the agent started"
	}
}

// DescribeMove reports whether the successor has been seen to serve.
func DescribeMove(m spec.Move) string {
	text := "the last move is " + string(m.Phase)
	if m.Detail != "" {
		text += ": " + m.Detail
	}
	return spec.Printable(text)
}

// AwaitVIPDrain waits until a VRRP instance and its sync group have no connections from before a move left on the director.
// It reports the progress of each drain periodically, and its outcome once.
func (c *Client) AwaitVIPDrain(ctx context.Context, name string, report func(InstanceDrain)) error {
	s, err := c.Snapshot(ctx)
	if err != nil {
		return err
	}

	for _, instance := range drainingWith(s, name) {
		if err := awaitDrain(ctx, c.VRRPInstances().Get, instance, report); err != nil {
			return err
		}
	}
	return nil
}

// drainingWith returns an instance, and the other members of its sync group that have a drain timeout.
func drainingWith(s *spec.Snapshot, name string) []string {
	names := []string{name}
	for _, other := range s.SyncGroupMembers(s.VRRPInstances[name].Spec.SyncGroup) {
		if other != name && s.VRRPInstances[other].Spec.DrainTimeout != nil {
			names = append(names, other)
		}
	}
	return names
}

type instanceObject = spec.Object[spec.VRRPInstance, spec.VRRPInstanceStatus]

// awaitDrain needs no timeout of its own, because the agent ends every drain.
func awaitDrain(ctx context.Context, get func(context.Context, string) (*instanceObject, error), name string, report func(InstanceDrain)) error {
	var reported time.Time
	for {
		instance, err := get(ctx, name)
		if err != nil {
			return err
		}

		// The caller is probably about to stop the host, which is safe only while the VIPs are elsewhere.
		drain := InstanceDrain{name, instance.Status.Drain}
		switch {
		case instance.Status.State == spec.InstanceActive:
			return fmt.Errorf("%s is active on this director again: run lvs-agent status --cluster to see why", name)
		case drain.Phase == "" && !reported.IsZero():
			return fmt.Errorf("the agent no longer reports the drain of %s, so it has probably restarted and undone the failover", name)
		case drain.Phase != spec.VIPDraining:
			report(drain)
			return nil
		case time.Since(reported) >= drainReportInterval:
			reported = time.Now()
			report(drain)
		}

		if !goroutine.Sleep(ctx, drainPollInterval) {
			return context.Cause(ctx)
		}
	}
}
