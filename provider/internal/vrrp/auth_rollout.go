package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// authStages returns the two settings that take a director from one auth_hmac to another. With accept, it sends as before
// and accepts the old and the new adverts. With send, it sends the new ones. If all directors complete a stage before any
// starts the next, each accepts all others throughout. The secrets of old keys are omitted, so the director keeps them.
func authStages(from, to *spec.AuthHMAC) (accept, send *spec.AuthHMAC) {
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
		a := *cmp.Or(from, to)
		a.Keys, a.ActiveKey = keys, cmp.Or(sender, &a).ActiveKey
		switch {
		case !sender.Signs():
			a.Mode = spec.HMACReceiveOnly
		case !from.Enforces() || !to.Enforces():
			a.Mode = spec.HMACPermissive
		}
		return &a
	}
	return sendingAs(from), sendingAs(to)
}

// changesAuth reports whether a director that keeps the instance gets different auth_hmac settings.
func changesAuth(c rollout.Change[spec.VRRPInstance], before map[string]spec.VRRPInstance) bool {
	return slices.ContainsFunc(c.Keep, func(d *cluster.Director) bool {
		was, exists := before[d.Name]
		return exists && !was.AuthHMAC.Same(c.Want(d.Name).AuthHMAC)
	})
}

// planAuthRollout changes auth_hmac in stages, each of which can last indefinitely. The first stage also makes all other
// changes. New members join in the last stage, because they lack the old keys.
func planAuthRollout(ctx context.Context, c rollout.Change[spec.VRRPInstance], before map[string]spec.VRRPInstance) rollout.Plan {
	if len(c.Skipped) > 0 {
		return rejectAuthChange(c, slices.Sorted(maps.Keys(c.Skipped)))
	}
	accepting, sending := map[string]spec.VRRPInstance{}, map[string]spec.VRRPInstance{}
	first := c
	first.Keep, first.Want = nil, func(director string) spec.VRRPInstance { return accepting[director] }
	for _, d := range c.Keep {
		if was, exists := before[d.Name]; exists {
			accept, send := c.Want(d.Name), c.Want(d.Name)
			accept.AuthHMAC, send.AuthHMAC = authStages(was.AuthHMAC, send.AuthHMAC)
			accepting[d.Name], sending[d.Name] = accept, send
			first.Keep = append(first.Keep, d)
		} else if _, err := d.Snapshot(ctx); err != nil { // it is not known to be a new member
			return rejectAuthChange(c, []string{d.Name})
		}
	}
	plan := planInOrder(ctx, first, before)
	acceptNewKey, sendNewKey := c.Interim(accepting), c.Interim(sending)
	for i := range plan.Steps {
		plan.Steps[i].Interim = acceptNewKey
	}
	plan.Steps = append(plan.Steps, rollout.Step{Directors: first.Keep, Interim: sendNewKey})
	for _, batch := range rollout.ActiveLast(c.ByTraffic(ctx, carriesInstance)) {
		plan.Steps = append(plan.Steps, rollout.Step{Directors: batch, Before: func(ctx context.Context, d *cluster.Director) error {
			if v, exists := sending[d.Name]; exists && !v.AuthHMAC.Enforces() && c.Want(d.Name).AuthHMAC.Enforces() && c.Cluster.Verify {
				return awaitAuthenticated(ctx, d, c.ID.Key, 4*v.AdvertisementInterval.Std()+time.Second)
			}
			return nil
		}})
	}
	return plan
}

// rejectAuthChange returns a plan that fails before it writes. A director that is only unreachable for Terraform would
// keep the old keys.
func rejectAuthChange(c rollout.Change[spec.VRRPInstance], unreachable []string) rollout.Plan {
	return rollout.Plan{Steps: []rollout.Step{{Directors: c.Keep, Before: func(context.Context, *cluster.Director) error {
		return fmt.Errorf("auth_hmac was not changed, because %s cannot get the change, which could cause a split brain: "+
			"apply when every member is reachable, or remove a member that is gone for good",
			diagnostic.JoinNames(unreachable))
	}}}}
}

// awaitAuthenticated waits until a backup has authenticated an advert of the active router. It fails if the backup would
// drop those adverts in enforce mode, for example because of clock skew.
func awaitAuthenticated(ctx context.Context, d *cluster.Director, name string, limit time.Duration) error {
	var last *spec.VRRPInstanceStatus
	var failure error
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); {
		object, err := d.Client.VRRPInstances().Get(ctx, name)
		if err != nil {
			return err
		}
		switch s := object.Status; {
		case s.State != spec.InstanceBackup || s.ActiveRouter == "":
			return nil
		case last == nil:
			last = &s
		case hmacMismatches(s) > hmacMismatches(*last):
			failure = fmt.Errorf("auth_hmac is not enforced yet, because the adverts of %s do not pass authentication here (%s)",
				s.ActiveRouter, cmp.Or(strings.Join(s.Warnings, "; "), "they are not signed: configure the same key on that router"))
			last = &s
		case s.AdvertsReceived > last.AdvertsReceived+1: // the mismatch of the first may have been counted before last
			return nil
		}
		if !goroutine.Sleep(ctx, electionPoll) {
			return ctx.Err()
		}
	}
	return failure
}
