package detour

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
)

// The kernel loads these modules on demand.
const forwardModule, socketsModule = "nft_fwd_netdev", "tcp_diag"

// CheckModules returns an error if a kernel module that drains need is not installed.
func CheckModules() error { return cmp.Or(kmod.Check(forwardModule), kmod.Check(socketsModule)) }

// explain turns the errors with which a kernel rejects an unknown request into ErrUnsupported.
func explain(err error, feature, module string) error {
	unknown := []error{unix.EOPNOTSUPP, unix.EAFNOSUPPORT, unix.EPROTONOSUPPORT, unix.ENOENT}
	isUnknown := slices.ContainsFunc(unknown, func(target error) bool { return errors.Is(err, target) })
	if !isUnknown || errors.Is(err, ErrUnsupported) {
		return err
	}
	return fmt.Errorf("%w (%s): %w", ErrUnsupported, feature, kmod.Explain(err, module))
}
