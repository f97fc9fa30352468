package link

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// KernelKeepsMarks reports whether the kernel is known to record that an agent has added an address. See ifaProto.
func KernelKeepsMarks() bool {
	var name unix.Utsname
	if unix.Uname(&name) != nil {
		return false
	}

	var major, minor int
	_, err := fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &major, &minor)
	return err == nil && slices.Compare([]int{major, minor}, []int{5, 18}) >= 0
}

// Unmarked returns the entries whose address is on its interface without an agent's mark, with any prefix length. Call it
// before NewKernel, which marks such addresses.
func Unmarked(ledger Ledger) ([]ClaimedAddress, error) {
	entries, err := ledger.Entries()
	if err != nil {
		return nil, fmt.Errorf("read the list of managed addresses: %w", err)
	}

	d, err := openKernelDevice(&virtualLinks{})
	if err != nil {
		return nil, err
	}
	defer d.close()

	byInterface := map[string][]ClaimedAddress{}
	for _, claim := range entries {
		byInterface[claim.Interface] = append(byInterface[claim.Interface], claim)
	}

	found := map[ClaimedAddress]bool{}
	for iface, claims := range byInterface {
		present, err := d.addresses(iface)
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", iface, err)
		}
		for _, claim := range claims {
			if slices.ContainsFunc(present, func(a address) bool { return !a.marked && a.prefix.Addr() == claim.Prefix.Addr() }) {
				found[claim] = true
			}
		}
	}
	return sorted(found), nil
}
