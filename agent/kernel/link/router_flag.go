package link

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
)

// The values of accept_ra with which the kernel accepts router advertisements.
const (
	acceptUnlessForwarding = 1
	acceptAlways           = 2
)

// setRouterFlag has the kernel set the R flag in the neighbor advertisements of an interface (RFC 9568 §6.4.3). That is the only
// lasting effect of the interface's forwarding sysctl.
//
// Enabling it on any interface also purges the routes from router advertisements on all others, unless they have accept_ra = 2
// (rt6_purge_dflt_routers). So they get that value meanwhile. For an interface that does not forward, it means the same as 1.
func setRouterFlag(name string) (err error) {
	forwarding := sysctl.IPv6Conf(name, "forwarding")
	now, err := forwarding.Int()
	if hasNoIPv6 := errors.Is(err, fs.ErrNotExist); hasNoIPv6 {
		return nil
	}
	if err != nil || now != 0 {
		return err
	}

	learners, err := interfacesThatLearnRoutes()
	if err != nil {
		return err
	}

	defer func() { err = errors.Join(err, setAcceptRA(learners, acceptUnlessForwarding)) }()
	if err := setAcceptRA(learners, acceptAlways); err != nil {
		return err
	}
	return writeSetting(forwarding, 1)
}

// interfacesThatLearnRoutes returns those whose routes from router advertisements a purge would remove.
func interfacesThatLearnRoutes() (names []string, _ error) {
	all, err := sysctl.IPv6Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the interfaces with IPv6: %w", err)
	}

	for _, name := range all {
		// An interface that has just been removed reads as 0.
		if accepts, _ := sysctl.IPv6Conf(name, "accept_ra").Int(); accepts != acceptUnlessForwarding {
			continue
		}
		if forwards, _ := sysctl.IPv6Conf(name, "forwarding").Int(); forwards == 0 {
			names = append(names, name)
		}
	}
	return names, nil
}

func setAcceptRA(interfaces []string, value int) error {
	var errs []error
	for _, name := range interfaces {
		if err := writeSetting(sysctl.IPv6Conf(name, "accept_ra"), value); !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
