package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// listening is the type of sockdiag.Listening.
type listening func() ([]netip.AddrPort, error)

func vipExposes(list listening) Cause {
	return Cause{
		Name:    "vip_exposes",
		Symptom: "Advice: a VIP with virtual servers also leads to programs on the director, such as SSH",
		Remedy:  "Set `accept_mode = false`, or close those ports in the firewall",
		Advises: true,
		find:    func(_ context.Context, d *Director) (spec.Warnings, error) { return findExposedPorts(d, list) },
	}
}

func findExposedPorts(d *Director, list listening) (all spec.Warnings, _ error) {
	if len(d.Desired.VirtualServers) == 0 {
		return nil, nil
	}

	listeners, err := list()
	if err != nil {
		return nil, fmt.Errorf("list the open ports: %w", err)
	}
	rules, err := d.firewall()
	if err != nil {
		return nil, err
	}

	services, isBalanced := d.Desired.IndexServices(), map[netip.Addr]bool{}
	for _, v := range d.Desired.VirtualServers {
		isBalanced[v.Address] = true
	}

	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		instance := d.Desired.VRRPInstances[name]
		if instance.DropsPacketsToVIPs() {
			continue
		}

		// The first VIP represents the others, because the fix is the same.
		for _, vip := range instance.VIPs() {
			if !isBalanced[vip] {
				continue
			}

			ports := slices.DeleteFunc(portsOn(vip, listeners), func(port uint16) bool {
				at := netip.AddrPortFrom(vip, port)
				_, isService := services.Find(spec.TCP, at)
				isIntended := slices.Contains(d.Desired.ServicePortsOf(name), spec.ServicePort{Protocol: spec.TCP, Port: int(port)})
				isClosed := port == spec.SSHPort && slices.Contains(instance.With(d.Status.VRRPInstances[name].Derived).WithoutSSH, vip)
				return isService || isIntended || isClosed || rules.dropsSYNs(instance.Interface, at)
			})
			if len(ports) > 0 {
				all = append(all, d.exposure(name, vip, ports))
				break
			}
		}
	}
	return all, nil
}

// portsOn returns the sorted ports that accept connections to an address.
func portsOn(vip netip.Addr, listeners []netip.AddrPort) (ports []uint16) {
	for _, at := range listeners {
		// An IPv6 socket on all addresses accepts IPv4 too, by default.
		isWildcard := at.Addr().IsUnspecified() && (vip.Is4() || at.Addr().Is6())
		if isWildcard || at.Addr().Unmap() == vip {
			ports = append(ports, at.Port())
		}
	}

	slices.Sort(ports)
	return slices.Compact(ports)
}

// dropsSYNs reports whether the firewall keeps clients from a port.
func (s *survey) dropsSYNs(iface string, to netip.AddrPort) bool {
	if s.Host == nil {
		return false
	}

	return len(s.Blocks(firewall.Packet{
		Path: firewall.Input, In: iface, Protocol: firewall.TCP, State: firewall.New, Flags: firewall.SYN,
		From: firewall.Anywhere(to.Addr()), To: firewall.At(to.Addr(), firewall.Port(to.Port())),
	})) > 0
}

func (d *Director) exposure(name string, vip netip.Addr, ports []uint16) spec.Warning {
	var numbers []string
	for _, port := range ports {
		numbers = append(numbers, strconv.Itoa(int(port)))
	}

	w := spec.Warning{
		Object:  spec.KindVRRPInstance.Named(name),
		Message: fmt.Sprintf("besides its virtual servers, %s leads to these TCP ports of the active director: %s", vip, strings.Join(numbers, ", ")),
		Fix:     "unless clients need them there, close them for that address in the firewall",
	}

	instance := d.Desired.VRRPInstances[name]
	hasAcceptMode := instance.Version != spec.VRRPv2 && instance.Priority != spec.OwnerPriority
	if hasAcceptMode && len(d.Desired.ServicePortsOf(name)) == 0 {
		w.Fix = "if only virtual servers use the VIPs of this instance, and nothing pings them, set accept_mode = false in lvs_vrrp_instance"
	}
	return w
}
