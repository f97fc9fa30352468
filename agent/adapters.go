package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Each type in this file adapts a part of the agent to an interface that another part declares.

// drains has the balancer delete drains from the store whose servers are gone.
type drains struct {
	store *store.Store
	// unapplied is signaled if a destroyed virtual server was deleted with its last drain.
	unapplied chan<- struct{}
}

func (d drains) End(ended map[spec.ServerKey]spec.Drain) error {
	var emptied []spec.Change
	_, err := d.store.Update(func(desired spec.Desired) ([]spec.Change, error) {
		var changes []spec.Change
		for key, gone := range ended {
			if is, ok := desired.Drains.Get(key); ok && is.Removes() && is.Since.Equal(gone.Since) {
				changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String()})
			}
		}
		emptied = desired.DeleteEmptied(changes)
		return append(changes, emptied...), nil
	})
	if err == nil && len(emptied) > 0 {
		select {
		case d.unapplied <- struct{}{}:
		default:
		}
	}
	return err
}

// presence tells the checker which virtual addresses are in service elsewhere: those of instances that are not
// active here.
type presence struct {
	store  *store.Store
	engine func() *vrrp.Engine // made after the checker
}

func (p presence) Inactive() map[netip.Addr]bool {
	elsewhere := map[netip.Addr]bool{}
	states := p.engine().States()
	for name, v := range staging.Effective(p.store.Desired()).VRRPInstances {
		for _, vip := range v.VIPs() {
			inactive, shared := elsewhere[vip]
			elsewhere[vip] = states[name] != spec.InstanceActive && (inactive || !shared)
		}
	}
	maps.DeleteFunc(elsewhere, func(_ netip.Addr, inactive bool) bool { return !inactive })
	return elsewhere
}

// roles tells connection sync which instances are active. Without an engine none is. An instance that virtual servers
// follow counts as active while they are in the kernel's table: the sync daemons change after the addresses do, which do
// not wait for them.
type roles struct {
	store    *store.Store
	engine   *vrrp.Engine
	balancer *balance.Balancer
}

func (r roles) Role(instance string) ipvssettings.Role {
	if r.engine == nil {
		return ipvssettings.RoleInactive
	}
	v, exists := r.engine.InstanceStatus(instance)
	if active, known, followed := r.balancer.Role(instance); exists && followed && known {
		return map[bool]ipvssettings.Role{true: ipvssettings.RoleActive, false: ipvssettings.RoleInactive}[active]
	}
	switch {
	case !exists && !r.follows(instance):
		return ipvssettings.RoleUnknown // the instance got another name, and the settings are about to
	case exists && v.State == spec.InstanceActive:
		return ipvssettings.RoleActive
	case exists && v.State == spec.InstanceInitialize:
		return ipvssettings.RoleUnknown
	}
	return ipvssettings.RoleInactive
}

// follows reports whether connection sync is to follow this instance.
func (r roles) follows(instance string) bool {
	settings := r.store.Desired().IPVSSettings
	return settings == nil || settings.ConnectionSync == nil || settings.ConnectionSync.Follow == instance
}

// routers gives the API the failover and the hold of VRRP instances, with its own errors.
type routers struct{ *Agent }

func (r routers) Failover(ctx context.Context, name string) error {
	if reason := r.gate.AwaitSuccessor(ctx, name); reason != "" {
		return &httpapi.Conflict{Reason: fmt.Sprintf("no other director is ready for VRRP instance %q, so it stays active here (%s); "+
			"to hand it over anyway, stop the agent", name, reason)}
	}
	defer r.prepareHandover(ctx, func(instance string) bool { return instance == name })()
	if err := ctx.Err(); err != nil {
		return err
	}
	return asConflict(r.engine.Failover(ctx, name), name)
}

func (r routers) EndFailover(name string) error { return asConflict(r.engine.EndFailover(name), name) }

func (r routers) Hold(name string, atMost time.Duration) error {
	return asConflict(r.engine.Hold(name, atMost), name)
}

func (r routers) EndHold(name string) { r.engine.EndHold(name) }

func asConflict(err error, name string) error {
	switch {
	case errors.Is(err, vrrp.ErrNobodyTookOver):
		return &httpapi.Conflict{Reason: fmt.Sprintf("no director took over VRRP instance %q: no adverts arrived from another router, so it is active here again; check that another director has the instance and receives this director's adverts", name)}
	case errors.Is(err, vrrp.ErrActive):
		return &httpapi.Conflict{Reason: fmt.Sprintf("VRRP instance %q is active here, so it cannot be held back: hold the others and change this director last", name)}
	case errors.Is(err, vrrp.ErrNotRunning):
		return &httpapi.Conflict{Reason: fmt.Sprintf("VRRP instance %q is not running: try again", name)}
	}
	return err
}
