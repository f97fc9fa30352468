package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// interimAuth returns the two settings that take a director from one auth_hmac to another. With accept, it sends as before
// and accepts the old and the new adverts. With send, it sends the new ones. If all directors complete a phase before any
// starts the next, each accepts all others throughout. The secrets of old keys are omitted, so the director keeps them.
func interimAuth(from, to *spec.AuthHMAC) (accept, send *spec.AuthHMAC) {
	if from == nil && to == nil {
		return nil, nil
	}

	keys := map[string]*spec.HMACKey{}
	for _, a := range []*spec.AuthHMAC{from, to} {
		if a != nil {
			maps.Copy(keys, a.Keys)
		}
	}

	sendingAs := func(sender *spec.AuthHMAC) *spec.AuthHMAC {
		interim := *cmp.Or(from, to)
		interim.Keys = keys
		if sender != nil {
			interim.ActiveKey = sender.ActiveKey
		}

		switch {
		case !sender.Signs():
			interim.Mode = spec.HMACReceiveOnly
		case !from.Enforces() || !to.Enforces():
			// Another director may still, or already, send unsigned adverts.
			interim.Mode = spec.HMACPermissive
		}
		return &interim
	}

	return sendingAs(from), sendingAs(to)
}

// changesAuth reports whether a director that keeps the instance gets different auth_hmac settings.
func changesAuth(c instanceChange, before map[string]spec.VRRPInstance) bool {
	return slices.ContainsFunc(c.Keep, func(d *cluster.Director) bool {
		was, exists := before[d.Name]
		return exists && !was.AuthHMAC.Same(c.Want(d.Name).AuthHMAC)
	})
}

// planAuthRollout changes auth_hmac in three phases. Each can last indefinitely, so a killed apply is harmless, whereas a
// hold would expire.
func planAuthRollout(ctx context.Context, c instanceChange, before map[string]spec.VRRPInstance) rollout.Plan {
	if len(c.Skipped) > 0 {
		return rejectAuthChange(c, slices.Sorted(maps.Keys(c.Skipped)))
	}

	var existing []*cluster.Director
	accepting := map[string]spec.VRRPInstance{}
	sending := map[string]spec.VRRPInstance{}
	for _, d := range c.Keep {
		was, exists := before[d.Name]
		if !exists {
			// A director that cannot be read is not known to be a new member.
			if _, err := d.Snapshot(ctx); err != nil {
				return rejectAuthChange(c, []string{d.Name})
			}
			continue
		}

		accept, send := c.Want(d.Name), c.Want(d.Name)
		accept.AuthHMAC, send.AuthHMAC = interimAuth(was.AuthHMAC, send.AuthHMAC)
		accepting[d.Name] = accept
		sending[d.Name] = send
		existing = append(existing, d)
	}

	// First, the existing members accept both the old and the new adverts. This phase also makes all other changes.
	first := c
	first.Keep = existing
	first.Want = func(director string) spec.VRRPInstance { return accepting[director] }
	plan := planInOrder(ctx, first, before)
	acceptNewKey := c.Interim(accepting)
	for i := range plan.Steps {
		plan.Steps[i].Interim = acceptNewKey
	}

	// Second, they send the new adverts.
	plan.Steps = append(plan.Steps, rollout.Step{Directors: existing, Interim: c.Interim(sending)})

	// Third, they drop the old adverts. New members join only now, because they lack the old keys.
	verifyEnforcement := func(ctx context.Context, d *cluster.Director) error {
		interim, exists := sending[d.Name]
		startsEnforcing := exists && !interim.AuthHMAC.Enforces() && c.Want(d.Name).AuthHMAC.Enforces()
		if !startsEnforcing || !c.Cluster.Verify {
			return nil
		}
		return awaitAuthenticated(ctx, d, c.ID.Key, 4*interim.AdvertisementInterval.Std()+time.Second)
	}
	for _, batch := range rollout.ActiveLast(c.ByTraffic(ctx, carriesInstance)) {
		plan.Steps = append(plan.Steps, rollout.Step{Directors: batch, Before: verifyEnforcement})
	}

	return plan
}

// rejectAuthChange returns a plan that fails before it writes. A director that is only unreachable for Terraform would
// keep the old keys.
func rejectAuthChange(c instanceChange, unreachable []string) rollout.Plan {
	reject := func(context.Context, *cluster.Director) error {
		return fmt.Errorf("auth_hmac was not changed, because %s cannot get the change, which could cause a split brain: "+
			"apply when every member is reachable, or remove a member that is gone for good",
			diagnostic.JoinNames(unreachable))
	}
	return rollout.Plan{Steps: []rollout.Step{{Directors: c.Keep, Before: reject}}}
}

// awaitAuthenticated waits until a backup has authenticated an advert of the active router. It fails if the backup would
// drop those adverts in enforce mode, for example because of clock skew.
func awaitAuthenticated(ctx context.Context, d *cluster.Director, name string, limit time.Duration) error {
	var last *spec.VRRPInstanceStatus
	var failure error
	signed := wait.For{
		What:      "an authenticated advert of VRRP instance " + name,
		Directors: []string{d.Name}, Limit: limit, Poll: electionPoll,
	}

	err := signed.Until(ctx, func() (bool, error) {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		if err != nil {
			return false, err
		}

		switch s := object.Status; {
		case s.State != spec.InstanceBackup || s.ActiveRouter == "":
			return true, nil
		case last == nil:
			last = &s
		case hmacMismatches(s) > hmacMismatches(*last):
			failure = fmt.Errorf("auth_hmac is not enforced yet, because the adverts of %s do not pass authentication here (%s)",
				s.ActiveRouter, cmp.Or(strings.Join(s.Warnings, "; "), "they are not signed: configure the same key on that router"))
			last = &s
		case s.AdvertsReceived > last.AdvertsReceived+1:
			// One more advert proves nothing, because the previous status may already have counted its mismatch.
			return true, nil
		}
		return false, nil
	})
	switch {
	case !wait.IsTimeout(err) || ctx.Err() != nil:
		return err
	case failure == nil:
		// Without adverts, there is no evidence that any would be dropped.
		return nil
	}
	return fmt.Errorf("%w: %w", failure, err)
}
