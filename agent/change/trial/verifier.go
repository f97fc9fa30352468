package trial

import (
	"context"
	"iter"
	"log/slog"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// SiblingWait is how long a client repeats a rejected write that another resource of the same apply may make safe.
const SiblingWait = 10 * time.Second

// Store keeps the desired state.
type Store interface {
	Desired() spec.Desired
	Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
}

// Checks runs health checks and scripts without affecting traffic. *check.Checker implements it.
type Checks interface {
	TryServers(ctx context.Context, d spec.Desired, service string) iter.Seq2[netip.AddrPort, spec.TrialResult]
	RetryServers(ctx context.Context, d spec.Desired, service string) iter.Seq2[netip.AddrPort, spec.TrialResult]
	TryScript(ctx context.Context, d spec.Desired, name string) error
	RunIdle(scripts []string) (idle []string, release func())
	Script(name string) (passing, known bool)
	Scripts() map[string]spec.CheckScriptStatus
}

// Services reports on the virtual servers in effect.
type Services interface {
	ServiceStatus(name string) (spec.VirtualServerStatus, bool)
	Service(name string) (up, known bool)
	// Connections reads the number of connections of each real server from the kernel.
	Connections(ctx context.Context, name string) (map[netip.AddrPort]uint64, error)
}

// Instances reports on the VRRP instances in effect.
type Instances interface {
	InstanceStatus(name string) (spec.VRRPInstanceStatus, bool)
}

// Links reports on network interfaces. Errors explain why one is unusable.
type Links interface {
	Source(iface string, family spec.Family) (index int, primary netip.Addr, err error)
	// SourceWhileDown is Source for an interface that may be down or without carrier.
	SourceWhileDown(iface string, family spec.Family) (index int, primary netip.Addr, err error)
	// Carrier returns the index 0 only for an interface that does not exist.
	Carrier(iface string) (index int, err error)
}

// Verifier admits, stages or rejects the writes of one director. All fields are required.
//
// It is safe for concurrent use. Its own state is only in memory, and each part of that has its own lock. A write takes the
// lock of its sync group before those of virtual servers, and keeps its locks until Admission.Done.
type Verifier struct {
	Store     Store
	Checks    Checks
	Services  Services
	Instances Instances
	Links     Links
	// Unforwardable returns why no real server in a state responds to forwarded packets. It returns nil if one does, or
	// if that cannot be determined.
	Unforwardable func(context.Context, spec.Desired) error
	// UnforwardableForClients is Unforwardable, but does not probe nat servers for the directors' test connections.
	UnforwardableForClients func(context.Context, spec.Desired) error
	// AddressConflict returns which address of the VRRP instances in a state belongs to another host, or nil.
	AddressConflict func(context.Context, spec.Desired) error
	// Forwarding reports whether the host forwards IP packets of a family now, and whether it would with these settings.
	Forwarding func(spec.Family, *spec.IPVSSettings) (now, then bool)
	// DerivesForwarding reports whether the host enables the forwarding for the nat servers of a virtual server by itself.
	DerivesForwarding func(spec.Desired, *spec.VirtualServer) bool
	// ForwardsResponses reports whether the host forwards the responses of all nat servers of a virtual server, also after a reboot.
	ForwardsResponses func(d spec.Desired, service string) bool
	// Dropped returns how the host's firewall would drop all connections of a virtual server in a state, or "".
	Dropped func(d spec.Desired, service string) string
	// IsLocal reports whether the host has an address.
	IsLocal func(netip.Addr) bool
	Log     *slog.Logger

	// locks queues the trials of each virtual server, which would otherwise keep invalidating each other. Writes that only
	// take servers out queue on removalLocks, so that they do not wait for the trials of other writes.
	locks, removalLocks namedLocks
	waits               startupWaits
	// arrived has the stages whose last write has arrived, but which could not serve at that moment. An entry is removed
	// when its stage ends, or when another edit begins.
	arrived nameSet

	// groupLocks queues the writes of each sync group, and builders has the applies that created its members.
	groupLocks namedLocks
	builders   builders
}

// Admit decides about a write. It returns a *spec.Regression if the write would stop traffic.
func (v *Verifier) Admit(ctx context.Context, w Write) (Admission, error) {
	switch w.Kind {
	case spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup:
		name, _, _ := strings.Cut(v.Store.Desired().CurrentKey(w.Kind, w.Key), "/")
		return v.admitService(ctx, w, name)
	case spec.KindCheckScript:
		return v.admitScript(ctx, w)
	case spec.KindVRRPInstance:
		return v.admitTracker(ctx, w, v.admitInstance)
	case spec.KindAnycastAddress:
		return v.admitTracker(ctx, w, v.admitVIPs)
	case spec.KindIPVSSettings:
		return Admission{}, v.admitSettings(w)
	}
	return Admission{}, nil
}

// preview returns the stored state before and after a write.
func (v *Verifier) preview(w Write) (before, after spec.Desired, err error) {
	before = v.Store.Desired()
	after, err = w.Preview(before)
	return before, after, err
}
