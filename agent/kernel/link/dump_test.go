package link

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"
)

func TestRetryInterrupted_RequestsAnInterruptedListAgain(t *testing.T) {
	t.Parallel()
	other := errors.New("no buffer space available")
	tests := map[string]struct {
		interruptions int
		err           error
		calls         int
	}{
		"not at all":   {0, nil, 1},
		"once":         {1, nil, 2},
		"always":       {1000, netlink.ErrDumpInterrupted, dumpAttempts}, // the caller gets the error
		"other errors": {0, other, 1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			calls := 0
			got, err := retryInterrupted(func() (int, error) {
				calls++
				if calls <= test.interruptions {
					return calls, fmt.Errorf("list: %w", netlink.ErrDumpInterrupted)
				}
				return calls, test.err
			})
			if got != test.calls || calls != test.calls || !errors.Is(err, test.err) {
				t.Errorf("result %d of %d calls, error %v; want that of %d, %v", got, calls, err, test.calls, test.err)
			}
		})
	}
}

// interrupted is a host whose lists of addresses are always interrupted.
type interrupted struct{ *memoryDevice }

func (interrupted) addresses(string) ([]address, error) {
	return nil, fmt.Errorf("list: %w", netlink.ErrDumpInterrupted)
}

func TestOwnAddresses_FindsAddressesMissingInAnInterruptedList(t *testing.T) {
	t.Parallel()
	d := &memoryDevice{interfaces: map[string]*memoryInterface{}}
	own, virtual := netip.MustParsePrefix("192.0.2.11/24"), netip.MustParsePrefix("192.0.2.100/24")
	d.interfaceNamed("eth0").own = own
	c, err := readClaims(interrupted{d}, &MemoryLedger{})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Claim("eth0", []netip.Prefix{own}); err == nil {
		t.Error("the machine's own address was claimed, and would be removed with the role")
	}
	if err := c.ClaimForOwner("eth0", []netip.Prefix{own, virtual}); err != nil {
		t.Error(err)
	}
	added, err := c.Ensure("eth0", []netip.Prefix{own, virtual})
	if err != nil || len(added) != 1 || added[0] != virtual {
		t.Errorf("put %v, error %v; want %s alone", added, err, virtual)
	}
}
