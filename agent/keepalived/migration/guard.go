package migration

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Guard lets a plan pass on a host whose keepalived still runs, rejects its apply there, and reports a keepalived that returns.
type Guard struct {
	read     func() (sighting, error)
	conflict atomic.Pointer[conflict]
	services atomic.Pointer[servicesVerdict]

	mu     sync.Mutex
	readAt time.Time
	seen   sighting
	err    error
}

// NewGuard returns a guard for this host.
func NewGuard() *Guard { return &Guard{read: readSighting} }

// NoKeepalived returns the guard of a fake host, which shares nothing with a keepalived on this one.
func NoKeepalived() *Guard {
	return &Guard{read: func() (sighting, error) { return sighting{}, ErrNotRunning }}
}

// rereadAfter keeps an apply with thousands of objects from listing the processes for each one.
const rereadAfter = 500 * time.Millisecond

// current returns the running keepalived.
func (g *Guard) current() (sighting, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.readAt) > rereadAfter {
		g.seen, g.err = g.read()
		g.readAt = time.Now()
	}
	return g.seen, g.err
}

// MayRun reports whether keepalived runs on this host, or the processes cannot be listed.
func (g *Guard) MayRun() bool {
	_, err := g.current()
	return !errors.Is(err, ErrNotRunning)
}

// Syncs reports whether a keepalived with lvs_sync_daemon still runs. It relies on the last look, which Survey repeats, because
// listing the processes is expensive.
func (g *Guard) Syncs() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	settings := g.seen.managed.IPVSSettings
	return settings != nil && settings.ConnectionSync != nil && g.seen.runs()
}

// Excuse removes the errors that take a VIP of keepalived for the host's own address. Their remedy, to delete the address, would
// cause an outage. errs are from the check of the host's links, which has no other error for a single VIP.
func (g *Guard) Excuse(v spec.VRRPInstance, errs spec.FieldErrors) (kept spec.FieldErrors) {
	for _, e := range errs {
		address, isAboutVIP := vipAt(v, e.Pointer)
		if !isAboutVIP {
			kept = append(kept, e)
			continue
		}

		seen, err := g.current()
		if isFailedRead(err) {
			e.Detail = fmt.Sprintf("this host has %s, which may be a VIP of its running keepalived (%s): on every director, %s",
				address, err, fixForRead(err))
		}
		if !hasVIP(seen.managed, address) {
			kept = append(kept, e)
		}
	}
	return kept
}

func vipAt(v spec.VRRPInstance, pointer string) (_ netip.Addr, found bool) {
	for _, vip := range v.VIPs() {
		if serving.PointerTo(v, vip) == strings.TrimSuffix(pointer, "/address") {
			return vip, true
		}
	}
	return netip.Addr{}, false
}

func hasVIP(d spec.Desired, address netip.Addr) bool {
	for _, v := range d.VRRPInstances {
		if slices.Contains(v.VIPs(), address) {
			return true
		}
	}
	return false
}

// Admit rejects a write that gives the agent a VIP or a service that keepalived manages here. It admits changes to what the agent
// already has, because they may be a repair. If it cannot check, it admits the write with a warning.
func (g *Guard) Admit(object spec.Subject, before spec.Desired, preview Preview) (unchecked spec.Warnings, _ error) {
	if object.Kind != spec.KindVRRPInstance && object.Kind != spec.KindVirtualServer {
		return nil, nil
	}
	seen, err := g.current()
	return uncheckedWarnings(err), rejectShared(seen.managed, object, before, preview)
}

// Preview returns the state that a write would produce, or the error that rejects it.
type Preview func(before spec.Desired) (spec.Desired, error)

// Unchecked returns the warning with which Admit would admit a write.
func (g *Guard) Unchecked() spec.Warnings {
	_, err := g.current()
	return uncheckedWarnings(err)
}

func uncheckedWarnings(err error) spec.Warnings {
	if !isFailedRead(err) {
		return nil
	}
	return spec.Warnings{{
		Code: spec.WarningKeepalivedUnchecked, Fix: fixForRead(err),
		Message: fmt.Sprintf("the agent cannot check whether a running keepalived manages the same VIPs or services (%s)", err),
	}}
}

func isFailedRead(err error) bool { return err != nil && !errors.Is(err, ErrNotRunning) }

func fixForRead(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "let the agent read that file, with chgrp lvs-agent and chmod g+r; after a migration, lvs-agent doctor shows how to stop keepalived"
	}
	return "make sure that lvs-agent convert can read keepalived's configuration at that path"
}

func rejectShared(managed spec.Desired, object spec.Subject, before spec.Desired, preview Preview) error {
	if isEmpty(managed) {
		return nil
	}

	after, err := preview(before)
	if err != nil {
		return err
	}

	if object.Kind == spec.KindVirtualServer {
		service := after.VirtualServers[object.Name]
		if findService(managed, service) != "" && findService(before, service) == "" {
			return stillManaged("/address", service.Endpoint())
		}
		return nil
	}

	for _, vip := range after.VRRPInstances[object.Name].VIPs() {
		if hasVIP(managed, vip) && !hasVIP(before, vip) {
			return stillManaged("/virtual_addresses", vip.String())
		}
	}
	return nil
}

// findService returns the name of the virtual server that has the same endpoint as service, or "".
func findService(d spec.Desired, service spec.VirtualServer) string {
	endpoint := service.Endpoint()
	for name, v := range d.VirtualServers {
		if v.Address == service.Address && v.Endpoint() == endpoint {
			return name
		}
	}
	return ""
}

func stillManaged(pointer, what string) spec.FieldErrors {
	return spec.FieldErrors{{Pointer: pointer, Detail: "keepalived still manages " + what + " on this host: run " +
		"lvs-agent replace-keepalived here first, or skip this director by stopping its agent and setting LVS_ON_UNREACHABLE=warn"}}
}

// CheckPassword rejects the plan of an instance that replaces one of keepalived's with another password. By the time of the apply,
// this host's keepalived has stopped, so only the plan can compare them.
func (g *Guard) CheckPassword(name string, before spec.Desired, preview Preview) error {
	seen, _ := g.current() // the plan shows Unchecked
	if len(seen.managed.VRRPInstances) == 0 {
		return nil
	}
	after, err := preview(before)
	if err != nil {
		return err
	}

	v := after.VRRPInstances[name]
	takesOver := func(vip netip.Addr) bool { return slices.Contains(v.VIPs(), vip) && !hasVIP(before, vip) }
	for _, theirs := range seen.managed.VRRPInstances {
		sameRouter := theirs.VirtualRouterID == v.VirtualRouterID && theirs.Version == v.Version
		if sameRouter && theirs.AuthPass != v.AuthPass && slices.ContainsFunc(theirs.VIPs(), takesOver) {
			return spec.FieldErrors{{Pointer: "/auth_pass", Detail: fmt.Sprintf("the password differs from that of the running "+
				"keepalived, which would cause a split brain: use the one in %s (its first %d bytes, up to any ! or #), "+
				"and change it only after the migration", seen.file, spec.MaxAuthPass)}}
		}
	}
	return nil
}
