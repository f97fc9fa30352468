package ipvssettings

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check reports why this machine cannot have the settings.
func (r *Reconciler) Check(ctx context.Context, v spec.IPVSSettings) spec.FieldErrors {
	actual, err := r.read(ctx, &v)
	if err != nil {
		return spec.FieldErrors{{Detail: "IPVS is not available on this director: " + err.Error()}}
	}
	var errs spec.FieldErrors
	for _, f := range requested(&v).fields() {
		if _, there := actual.numbers[f]; !there {
			errs = append(errs, spec.FieldError{Pointer: f.pointer(), Detail: f.missing()})
		}
	}
	if s := v.Sysctls; s != nil && s.IPv6Forward != nil && *s.IPv6Forward && actual.numbers[sysctlIPv6Forward] == 0 {
		if err := r.checkAdvertisedRoutes(); err != nil {
			errs = append(errs, spec.FieldError{Pointer: sysctlIPv6Forward.pointer(), Detail: err.Error()})
		}
	}
	if s := v.ConnectionSync; s != nil {
		if _, err := r.syncInterface(*syncDaemons(*s, RoleActive, daemons{}).master); err != nil {
			errs = append(errs, spec.FieldError{Pointer: "/connection_sync/interface", Detail: err.Error()})
		}
	}
	return errs
}

// checkAdvertisedRoutes returns an error if the machine would lose its IPv6 default route by forwarding. Only an
// accept_ra of 1 is left at that: with 0 the kernel does not read router advertisements, and somebody else does.
func (r *Reconciler) checkAdvertisedRoutes() error {
	names, err := r.Machine.AdvertisedRoutes()
	if err != nil {
		return err
	}
	for _, name := range names {
		if accepts, err := r.Machine.Sysctl(acceptRAKey(name)); err == nil && accepts == 1 {
			return fmt.Errorf("%s gets its default route from router advertisements, which a forwarding host ignores: set %s = 2 in "+
				"/etc/sysctl.d and with sysctl -w first", name, acceptRAKey(name))
		}
	}
	return nil
}

// acceptRAKey returns the sysctl that says whether an interface heeds router advertisements.
func acceptRAKey(name string) string {
	return "net.ipv6.conf." + strings.ReplaceAll(name, ".", "/") + ".accept_ra"
}

// syncInterface returns the index of a daemon's interface, or why nobody would hear the daemon there: the kernel starts
// it all the same, and says so in its log alone.
func (r *Reconciler) syncInterface(d ipvs.SyncDaemon) (index int, err error) {
	i, err := r.Machine.Interface(d.Interface)
	if err != nil {
		return 0, err
	}
	if !d.Group.Is4() {
		return i.Index, nil
	}
	for _, a := range i.Addresses {
		if a.Is4() {
			return i.Index, nil
		}
	}
	return 0, fmt.Errorf("%s has no IPv4 address to send sync messages to %s from: add one, or use another interface", d.Interface, d.Group)
}
