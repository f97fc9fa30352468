package detour

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
)

// The kernel loads these modules on demand.
const forwardModule, socketsModule = "nft_fwd_netdev", "tcp_diag"

// MissingModules returns the kernel modules that drains need and that are not installed.
func MissingModules() []string {
	return slices.DeleteFunc([]string{forwardModule, socketsModule}, func(module string) bool { return kmod.Check(module) == nil })
}

// explain turns the errors with which a kernel rejects an unknown request into ErrUnsupported.
func explain(err error, feature, module string) error {
	unknown := []error{unix.EOPNOTSUPP, unix.EAFNOSUPPORT, unix.EPROTONOSUPPORT, unix.ENOENT}
	isUnknown := slices.ContainsFunc(unknown, func(target error) bool { return errors.Is(err, target) })
	if !isUnknown || errors.Is(err, ErrUnsupported) {
		return err
	}
	return fmt.Errorf("%w (%s): %w", ErrUnsupported, feature, kmod.Explain(err, module))
}
