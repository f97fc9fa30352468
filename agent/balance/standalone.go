package balance

import (
	"log/slog"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Standalone returns a complete Config for a Balancer without the rest of a director, such as one that only releases the
// services of a stopped agent. It stores nothing but the ledger.
func Standalone(k Kernel, checks Checks, ledger Ledger, log *slog.Logger) Config {
	return Config{
		Kernel: k, Checks: checks, Ledger: ledger, Log: log,

		Adoptions: unstored[ipvs.ServiceKey]{},
		Places:    unstored[Place]{},
		Drains:    unstoredDrains{},
		Observer:  unobserved{},

		Weights:          func(spec.ServerKey) (int, bool) { return 0, false },
		Full:             func(spec.ServerKey) bool { return false },
		Refuted:          func(spec.ServerKey) bool { return false },
		Verdicts:         func(string) map[netip.AddrPort]Verdict { return nil },
		Barred:           func(string) string { return "" },
		Modules:          func() (ipvs.Modules, error) { return nil, nil },
		EndsConnections:  func() bool { return false },
		ExpiresTemplates: func() bool { return false },
		ProbeTemplates:   func(spec.ServerKey) uint64 { return 0 },
		Flows:            func(spec.ServerKey) (uint64, bool) { return 0, false },
		PrepareReset:     func([]ipvs.Op) func() { return func() {} },
		MayChangeExpiry:  func() bool { return true },
		Expiring:         func(remove func()) { remove() },
		Preserving:       func(reorder func()) error { reorder(); return nil },
		Publish:          func(...spec.Event) {},
	}
}

// unstored is a Ledger or Places that stays empty.
type unstored[T ipvs.ServiceKey | Place] struct{}

func (unstored[T]) Entries() ([]T, error) { return nil, nil }
func (unstored[T]) Record(...T) error     { return nil }
func (unstored[T]) Forget(...T) error     { return nil }
func (unstored[T]) Set(...T) error        { return nil }

type unstoredDrains struct{}

func (unstoredDrains) End(map[spec.ServerKey]spec.Drain) error { return nil }

type unobserved struct{}

func (unobserved) Removing([]ipvs.Op, bool)               {}
func (unobserved) Observed([]ipvs.ServiceKey, ipvs.Table) {}
