package balance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check reports why this host cannot support the service: its kernel has no IPVS, or lacks the scheduler or persistence
// engine. It loads no module.
func (b *Balancer) Check(ctx context.Context, v spec.VirtualServer) spec.FieldErrors {
	if _, err := b.kernel.Info(ctx); err != nil {
		if errors.Is(err, ipvs.ErrUnavailable) {
			err = fmt.Errorf("%w; if modprobe finds no module, %s", err, kmod.InstallAdvice())
		}
		return spec.FieldErrors{{Detail: "this director cannot balance: " + err.Error()}}
	}

	modules, err := b.modules()
	if err != nil {
		b.log.Warn("cannot determine the IPVS features of this kernel", "error", err)
		return nil
	}

	var errs spec.FieldErrors
	if !modules.Has(v.Scheduler) {
		errs = append(errs, spec.FieldError{Pointer: "/scheduler", Detail: fmt.Sprintf(
			"the kernel of this director has no scheduler %q: use one of %s, or install its module ip_vs_%s",
			v.Scheduler, strings.Join(Schedulers(modules), ", "), v.Scheduler)})
	}

	if p := v.Persistence; p != nil && p.Engine != "" && !modules.Has("pe_"+p.Engine) {
		errs = append(errs, spec.FieldError{Pointer: "/persistence/engine", Detail: fmt.Sprintf(
			"the kernel of this director has no persistence engine %q: omit it, or install its module ip_vs_pe_%s",
			p.Engine, p.Engine)})
	}
	return errs
}

// Schedulers returns the schedulers that are valid in a spec and available in the kernel, or nil if that is unknown.
func Schedulers(modules ipvs.Modules) []string {
	if modules == nil {
		return nil
	}
	return slices.DeleteFunc(spec.Schedulers(), func(name string) bool { return !modules.Has(name) })
}
