package link

import (
	"errors"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// preferOwnSource puts a local route before the kernel's, if that one makes a VIP the source of connections to itself.
// The kernel's route stays, because the kernel deletes it only if it is unchanged.
func (d kernelDevice) preferOwnSource(r spec.VirtualRoute, route *netlink.Route) error {
	vip := r.Destination.Addr()
	current, err := d.handle.RouteGet(vip.AsSlice())
	if err != nil || len(current) == 0 || !current[0].Src.Equal(vip.AsSlice()) {
		return err
	}

	all, err := d.addresses(r.Interface)
	own := slices.IndexFunc(all, func(a address) bool {
		globalIPv4 := a.prefix.Addr().Is4() && a.scope == unix.RT_SCOPE_UNIVERSE
		isVIP := a.prefix.Addr() == vip || a.marked
		return globalIPv4 && !isVIP
	})
	if own < 0 {
		return err
	}

	// Without NLM_F_APPEND, the kernel puts the route before its own.
	route.Src = all[own].prefix.Addr().AsSlice()
	err = d.handle.RouteAddEcmp(route)
	if errors.Is(err, unix.EEXIST) {
		return nil
	}
	return err
}
