package doctor

import (
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/forwarding"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/onlink"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Director is the input of a diagnosis: the state of a director at one moment. Do not reuse it for a second pass.
type Director struct {
	// Desired is the desired state, and Status the observed state, including the host facts. Both are empty if the agent
	// does not respond.
	Desired spec.Desired
	Status  spec.Status
	// StateDir is the agent's state directory.
	StateDir string

	// Only causes that are not Free use the remaining fields.

	// Down is the reason that the agent does not respond, and Unstartable the reason that it would fail to start. Both are
	// nil for a healthy agent.
	Down, Unstartable error
	// Own is the snapshot that Desired is from. Like Now, it is nil if the agent does not respond.
	Own *spec.Snapshot
	// Serving is the agent's verdict on the cluster's services. It is nil without an agent.
	Serving *spec.Serving
	// Now reads the status again.
	Now func(context.Context) (*spec.Status, error)
	// Partners fetches the other directors' snapshots. The error names those that cannot be reached, and why.
	Partners func(context.Context) ([]*spec.Snapshot, error)
	// PartnerEndpoints has the other directors' API endpoints, and Listen is the address of this director's API.
	PartnerEndpoints spec.Partners
	Listen           string
	// Run runs a system program that lists firewall rules, and returns its output. The error is fs.ErrNotExist if the
	// program is not installed.
	Run func(ctx context.Context, program string, arguments ...string) ([]byte, error)
	// Scripts is how the agent runs check scripts and hooks.
	Scripts idiom.Host

	// found holds the findings of earlier causes.
	found spec.Warnings
	// These are slow and shared by several causes, so each runs once, on first use.
	adverts      func() (adverts, error)
	holders      func() ([]onlink.Holder, error)
	serverProbes func() ([]forwarding.Probe, error)
	firewall     func() (*survey, error)
	scripts      func() *scriptReview
}

// prepare initializes the shared probes for one pass.
func (d *Director) prepare(ctx context.Context) *Director {
	d.adverts = sync.OnceValues(func() (adverts, error) { return d.captureAdverts(ctx) })
	d.holders = sync.OnceValues(func() ([]onlink.Holder, error) {
		return onlink.Director{Desired: d.Desired, Interfaces: d.Status.Facts.Interfaces, Running: d.Status.VRRPInstances}.Holders(ctx)
	})
	d.serverProbes = sync.OnceValues(func() ([]forwarding.Probe, error) {
		return d.forwarder().ProbeServers(ctx, func() []netip.Addr { return d.partnerAddresses(ctx) })
	})
	d.firewall = sync.OnceValues(func() (*survey, error) { return d.surveyFirewall(ctx) })
	d.scripts = sync.OnceValue(func() *scriptReview { return d.reviewScripts(ctx) })
	return d
}

// forwarder returns the input of the forwarding probes.
func (d *Director) forwarder() forwarding.Director {
	return forwarding.Director{
		Desired:     d.Desired,
		Interfaces:  d.Status.Facts.Interfaces,
		Health:      d.Status.VirtualServers,
		Translating: d.translates(),
	}
}

// translates reports whether a service has source NAT, or had it since the boot.
func (d *Director) translates() bool {
	return d.Status.IPVSSettings.ImplicitConntrack || len(d.Desired.SourceNATServices()) > 0
}

// partnerAddresses returns those of the other directors.
func (d *Director) partnerAddresses(ctx context.Context) (all []netip.Addr) {
	partners, _ := d.Partners(ctx) // the cause partner_differs reports those that cannot be read
	for _, s := range partners {
		all = append(all, s.Addresses...)
	}
	return all
}

// hasFound reports whether an earlier cause has found a problem with one of the codes.
func (d *Director) hasFound(codes ...spec.WarningCode) bool {
	return slices.ContainsFunc(d.found, func(w spec.Warning) bool { return slices.Contains(codes, w.Code) })
}

// active reports whether an instance is active here.
func (d *Director) active(instance string) bool {
	return d.Status.VRRPInstances[instance].State == spec.InstanceActive
}

// firstServer returns the key of the first real server that matches. It is on a hot path, and there may be many servers.
func (d *Director) firstServer(fits func(spec.ServerKey, *spec.VirtualServer, spec.ForwardingMethod) bool) (first spec.ServerKey, ok bool) {
	var service spec.VirtualServer // it escapes, so one variable serves all iterations
	for name, servers := range d.Desired.RealServers {
		service = d.Desired.VirtualServers[name]
		for address, v := range servers {
			key := spec.ServerKey{VirtualServer: name, Address: address}
			sortsFirst := !ok || key.Compare(first) < 0
			if sortsFirst && fits(key, &service, v.Method(&service)) {
				first, ok = key, true
			}
		}
	}
	return first, ok
}

// carriers returns the virtual addresses by interface. It omits virtual MAC interfaces, which the agent creates and
// configures itself.
func (d *Director) carriers() map[string][]netip.Prefix {
	all := map[string][]netip.Prefix{}
	for _, v := range d.Desired.VRRPInstances {
		for iface, addresses := range v.AddressesOn() {
			onVirtualMAC := v.VirtualMAC && iface == v.Interface
			if len(addresses) > 0 && !onVirtualMAC {
				all[iface] = append(all[iface], addresses...)
			}
		}
	}
	return all
}

// interfaceSetting returns the effective value of an IPv4 sysctl: the greater of the interface's value and that of "all".
// It skips a missing interface, which the instance's status reports.
func interfaceSetting(iface, name string) (greatest int, err error) {
	for _, of := range []string{"all", iface} {
		value, err := sysctl.IPv4Conf(of, name).Int()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return 0, err
		}
		greatest = max(greatest, value)
	}
	return greatest, nil
}

// persistently returns the commands that persistently set IPv4 sysctls for an interface and for "all".
func persistently(iface string, settings ...string) string {
	var all []string
	for _, s := range settings {
		for _, of := range []string{"all", strings.ReplaceAll(iface, ".", "/")} {
			all = append(all, "net.ipv4.conf."+of+"."+s)
		}
	}
	return sysctlFix(all...)
}

// sysctlFix returns the fix that sets kernel parameters, each given as NAME=VALUE.
func sysctlFix(settings ...string) string {
	return spec.FixByRunning("persist the change in /etc/sysctl.d, and run", "sysctl -w "+strings.Join(settings, " "))
}
