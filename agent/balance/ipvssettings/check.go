package ipvssettings

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check reports the settings that this host cannot support.
func (r *Reconciler) Check(ctx context.Context, v spec.IPVSSettings) spec.FieldErrors {
	actual, err := r.read(ctx, &v)
	if err != nil {
		return spec.FieldErrors{{Detail: "IPVS is not available on this director: " + err.Error()}}
	}

	var errs spec.FieldErrors
	for _, f := range requested(&v).fields() {
		if _, present := actual.numbers[f]; !present {
			errs = append(errs, spec.FieldError{Pointer: f.pointer(), Detail: f.missing()})
		}
	}

	wantsIPv6Forwarding := v.Sysctls != nil && v.Sysctls.IPv6Forward != nil && *v.Sysctls.IPv6Forward
	if wantsIPv6Forwarding && actual.numbers[sysctlIPv6Forward] == 0 {
		if err := r.checkAdvertisedRoutes(); err != nil {
			errs = append(errs, spec.FieldError{Pointer: sysctlIPv6Forward.pointer(), Detail: err.Error()})
		}
	}

	if s := v.ConnectionSync; s != nil {
		master := syncDaemons(*s, RoleActive, daemons{}).master
		if _, err := r.syncInterface(*master); err != nil {
			errs = append(errs, spec.FieldError{Pointer: "/connection_sync/interface", Detail: err.Error()})
		}
	}

	return errs
}

// checkAdvertisedRoutes returns an error if enabling forwarding would remove the host's IPv6 default route. That happens
// only with accept_ra = 1. With 0, another process handles router advertisements instead of the kernel.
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

// acceptRAKey returns the sysctl that controls whether an interface accepts router advertisements.
func acceptRAKey(name string) string {
	return "net.ipv6.conf." + strings.ReplaceAll(name, ".", "/") + ".accept_ra"
}

// syncInterface returns the index of a daemon's interface, or an error if the daemon could not reach its peers there. The
// kernel would start it anyway, and only log the problem.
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
