package vrrp

import (
	"log/slog"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Host is everything that an engine reads or changes on its host: see link.Kernel and link.Memory.
type Host interface {
	Interfaces
	Addresses
	VirtualLinks
	PacketFilter
	Routes
	Rules
}

// Standalone returns a complete Config for an engine without the rest of a director, as in a test. It has no check scripts,
// virtual servers or partners, and nothing observes it.
func Standalone(h Host, n Network) Config {
	return Config{
		Interfaces: h, Addresses: h, VirtualLinks: h, PacketFilter: h, Routes: h, Rules: h, Network: n,

		Scripts:        noResults{},
		Services:       noResults{},
		LastResort:     func(string) bool { return false },
		HasStopped:     func(string) bool { return false },
		FailsInRestart: func(string) bool { return false },
		Fence:          func(spec.VRRPInstance) string { return "" },
		MayFence:       func(spec.VRRPInstance) bool { return false },
		WasFailedOver:  func(spec.VRRPInstance) bool { return false },
		HasPartners:    func() bool { return false },
		PartnerCount:   func() int { return 0 },

		LeavesAfterPause: func(string) bool { return false },

		Changed:      func() {},
		OnElected:    func() {},
		OnPriority:   func() {},
		OnDoubt:      func() {},
		OnSuccession: func() {},
		Roles:        func(map[string]bool) {},
		RoleLinger:   func(string) time.Duration { return 0 },
		OnAcquiring:  func([]Move) {},
		OnReleasing:  func(Move) {},
		Publish:      func(...spec.Event) {},
		Log:          slog.New(slog.DiscardHandler),
	}
}

// noResults knows no check script and no virtual server.
type noResults struct{}

func (noResults) Script(string) (passing, known bool)   { return false, false }
func (noResults) Service(string) (up, known bool)       { return false, false }
func (noResults) Awaited([]netip.Addr) ([]string, bool) { return nil, false }
