package link

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkFeatures reports the attributes of an instance that this kernel or container cannot support.
func checkFeatures(v spec.VRRPInstance) (errs spec.FieldErrors) {
	check := func(pointer string, err error) {
		if err != nil {
			errs = append(errs, spec.FieldError{Pointer: pointer, Detail: err.Error()})
		}
	}
	if v.VirtualMAC {
		check("/virtual_mac", kmod.Check("macvlan"))
		check("/virtual_mac", sysctl.IPv4Conf("all", "arp_ignore").CheckMount())
	}
	if v.DropsPacketsToVIPs() {
		check("/accept_mode", kmod.Check("nf_tables"))
	}
	return errs
}
