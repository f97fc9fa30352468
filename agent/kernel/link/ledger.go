package link

import (
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ClaimedAddress is an address that the agent may add to an interface and remove from it.
type ClaimedAddress struct {
	Interface string       `json:"interface"`
	Prefix    netip.Prefix `json:"prefix"`
}

// Ledger durably records the addresses that the agent owns.
type Ledger = LedgerOf[ClaimedAddress]

// LedgerOf durably records the kernel objects of one kind that the agent owns.
type LedgerOf[T comparable] interface {
	// Entries returns all entries.
	Entries() ([]T, error)
	// Record adds entries. Existing ones are not written again.
	Record(entries ...T) error
	// Forget removes entries.
	Forget(entries ...T) error
}

// Ledgers record what the agent changes in the kernel. They are written when the agent is configured, long before a
// takeover, so that no takeover waits for the disk.
type Ledgers struct {
	// Addresses may be added to interfaces and removed from them.
	Addresses Ledger
	// Links are interfaces that the agent creates.
	Links LedgerOf[spec.VirtualLink]
	// Settings are sysctls that the agent has to restore.
	Settings LedgerOf[Setting]
}

// MemoryLedger is a Ledger in memory. The zero value is empty.
type MemoryLedger = MemoryLedgerOf[ClaimedAddress]

// MemoryLedgerOf is a LedgerOf in memory. The zero value is empty.
type MemoryLedgerOf[T comparable] struct {
	mu      sync.Mutex
	entries []T
}

// Entries implements LedgerOf.
func (l *MemoryLedgerOf[T]) Entries() ([]T, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.entries), nil
}

// Record implements LedgerOf.
func (l *MemoryLedgerOf[T]) Record(entries ...T) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range entries {
		if !slices.Contains(l.entries, e) {
			l.entries = append(l.entries, e)
		}
	}
	return nil
}

// Forget implements LedgerOf.
func (l *MemoryLedgerOf[T]) Forget(entries ...T) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = sets.Difference(l.entries, entries)
	return nil
}
