package admit

import (
	"context"
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check reports the fields of an object that this host cannot support.
func (a *Admitter) Check(ctx context.Context, object any) spec.FieldErrors {
	switch v := object.(type) {
	case spec.VRRPInstance:
		errs := a.Host.Links.Check(v, a.Store.Desired().VRRPInstances)
		return append(a.Host.Keepalived.Excuse(v, errs), a.checkHooks(v.Notify)...)
	case spec.VirtualServer:
		return slices.Concat(a.Balancer.Check(ctx, v), a.Rules.Check(v), a.checkHooks(v.Notify))
	case spec.RealServerGroup:
		if v.Discovery != nil && v.Discovery.File != "" {
			return a.Host.CheckFile(v.Discovery.File).Under("/discovery")
		}
	case spec.CheckScript:
		return a.checkScript(ctx, v)
	case spec.IPVSSettings:
		return a.Settings.Check(ctx, v)
	case spec.AnycastAddress:
		return a.checkHooks(v.Notify)
	case spec.BGPPeer:
		return a.checkPeer(v)
	}
	return nil
}

// DryRunWarnings reports the fields of an object that this host supports, but probably not well.
func (a *Admitter) DryRunWarnings(object any) spec.Warnings {
	switch v := object.(type) {
	case spec.VirtualServer:
		all := a.Host.Keepalived.Unchecked()
		if v.Clients != nil {
			all = append(all, cutOffWarnings(a.Running(), v, a.Host.Connections())...)
		}
		if v.NeedsFTPHelper(nil) && a.Host.LacksFTPHelper() {
			all = append(all, spec.FTPHelperMissing())
		}
		return all
	case spec.VRRPInstance:
		return append(a.Host.Keepalived.Unchecked(), a.instanceWarnings(v)...)
	}
	return nil
}

func (a *Admitter) instanceWarnings(v spec.VRRPInstance) spec.Warnings {
	all := append(a.Host.IntervalWarnings(v), a.Running().IdleYieldWarnings(v)...)

	interfaces, _ := a.Host.Interfaces() // without addresses, nothing is reported
	if v.Unicasts() {
		all = append(all, v.RoutedPeerWarnings(interfaces[v.Interface].Addresses)...)
	}

	isVIP := func(p netip.Prefix) bool { return a.Running().SourceOf(p.Addr()) != nil }
	hostAddresses := func(iface string) []netip.Prefix {
		return slices.DeleteFunc(slices.Clone(interfaces[iface].Addresses), isVIP)
	}
	if a.Host.Forwards {
		all = append(all, a.Running().OffSubnetWarnings(v, hostAddresses)...)
	}
	all = append(all, a.Running().LeftSubnetWarnings(v, hostAddresses)...)
	return append(all, v.PrefixWarnings(hostAddresses)...)
}

func (a *Admitter) checkScript(ctx context.Context, v spec.CheckScript) spec.FieldErrors {
	switch {
	case v.Unit != "":
		return a.Host.CheckUnits(ctx)
	case v.IsBuiltIn():
		return nil
	case v.Process != "":
		return a.Host.CheckProcess()
	case v.File != "":
		return a.Host.CheckFile(v.File)
	}

	errs := a.Host.CheckCommand(sandbox.Command{Line: v.Command, Content: v.Content})
	for i := range errs {
		errs[i].Detail += probe.SuggestProcess(v.Command)
	}
	return errs
}

// checkHooks reports the hooks whose programs may not run here.
func (a *Admitter) checkHooks(notify map[string]spec.Hook) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, name := range slices.Sorted(maps.Keys(notify)) {
		if v := notify[name]; v.Webhook == nil {
			at := jsontext.Pointer("/notify").AppendToken(name)
			errs = append(errs, a.Host.CheckCommand(sandbox.Command{Line: v.Command}).Under(string(at))...)
		}
	}
	return errs
}

// checkPeer reports an interface or a source address that this host does not have.
func (a *Admitter) checkPeer(v spec.BGPPeer) spec.FieldErrors {
	if errs := v.LacksInterface(); errs != nil {
		return errs
	}

	dependsOnHost := v.SourceAddress.IsValid() || v.Interface != ""
	if !dependsOnHost || !a.Host.Forwards {
		return nil
	}

	interfaces, err := a.Host.Interfaces()
	if err != nil {
		return spec.FieldErrors{{Detail: "cannot read this director's interfaces: " + err.Error()}}
	}

	if _, exists := interfaces[v.Interface]; v.Interface != "" && !exists {
		return spec.FieldErrors{{Pointer: "/interface", Detail: fmt.Sprintf("this director has no interface %q: use one of %s",
			v.Interface, strings.Join(slices.Sorted(maps.Keys(interfaces)), ", "))}}
	}
	if !v.SourceAddress.IsValid() {
		return nil
	}

	var own []netip.Addr
	for _, i := range interfaces {
		for _, p := range i.Addresses {
			if p.Addr() == v.SourceAddress {
				return nil
			}
			own = append(own, p.Addr())
		}
	}

	detail := fmt.Sprintf("%s is not an address of this director, which has %v", v.SourceAddress, own)
	return spec.FieldErrors{{Pointer: "/source_address", Detail: detail}}
}
