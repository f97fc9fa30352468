package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func conntrackFull() Cause {
	return Cause{
		Name:    "conntrack_full",
		Symptom: "New connections fail intermittently, and the kernel logs `nf_conntrack: table full`",
		Remedy:  "Raise `net.netfilter.nf_conntrack_max`",
		Free:    true,
		find:    findConntrackFull,
	}
}

func findConntrackFull(context.Context, *Director) (spec.Warnings, error) {
	most, err := sysctl.Named("net.netfilter.nf_conntrack_max").Int()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the firewall tracks no connections
	}

	used, errUsed := sysctl.Named("net.netfilter.nf_conntrack_count").Int()
	if err := errors.Join(err, errUsed); err != nil || used < most-most/10 {
		return nil, err
	}

	return spec.Warnings{{
		Object:  spec.Subject{Name: "net.netfilter.nf_conntrack_max"},
		Message: fmt.Sprintf("the limit is %d, and the table is more than 90%% full: at the limit, the kernel drops new connections", most),
		Fix:     sysctlFix(fmt.Sprintf("net.netfilter.nf_conntrack_max=%d", 2*most)),
	}}, nil
}
