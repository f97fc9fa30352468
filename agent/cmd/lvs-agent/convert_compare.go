package main

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// defaultKeepalivedFile is the default path of keepalived's configuration.
const defaultKeepalivedFile = "/etc/keepalived/keepalived.conf"

// comparison is what --compare prints.
type comparison struct {
	*keepalived.Comparison
	// Unseen is what could not be compared, and why.
	Unseen []string `json:"unseen"`
}

// compare compares the converted configuration with the state of this host.
func compare(cmd *cobra.Command, args []string, asJSON bool) error {
	if len(args) == 0 {
		args = []string{defaultKeepalivedFile}
	}
	files := inputs(args)
	if files[0].Director == "" {
		files[0].Director = migration.HostID()
	}
	if running, err := migration.Find(); err == nil {
		files[0].ScriptUser = running.Input.ScriptUser
	}

	expected, err := keepalived.Expect(files)
	if err != nil {
		return err
	}
	machine, unseen := readHostState(cmd.Context(), expected)
	c := comparison{expected.Compare(machine), unseen}

	if asJSON {
		err = json.MarshalWrite(cmd.OutOrStdout(), c, jsontext.Multiline(true))
	} else {
		printComparison(cmd.OutOrStdout(), c)
	}

	switch {
	case err != nil:
		return err
	case c.Differ():
		return exitNeedsReview
	case len(unseen) > 0:
		return errors.New("the comparison is incomplete")
	}
	return nil
}

func printComparison(w io.Writer, c comparison) {
	if !c.Differ() && len(c.Scripts) == 0 {
		fmt.Fprintf(w, "No difference on %s.\n", c.Director)
	}
	printRemarks(w, c.Differences, true, "Differs:")
	printRemarks(w, c.Scripts, true, "Scripts that need review:")
	printRemarks(w, c.Differences, false, "Temporary differences:")
	if len(c.Unseen) > 0 {
		fmt.Fprintln(w, "Not compared:")
	}
	for _, one := range c.Unseen {
		fmt.Fprintln(w, "  "+one)
	}
}

// readHostState reads the host's state without changing it, and lists what it could not read.
func readHostState(ctx context.Context, expected *keepalived.Expected) (m keepalived.Machine, unseen []string) {
	cannot := func(what string, err error) {
		if err == nil {
			return
		}
		if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.EACCES) {
			err = errors.New("reading this requires root")
		}
		unseen = append(unseen, what+": "+err.Error())
	}

	if !doctor.Runs("keepalived") {
		cannot("keepalived", errors.New("not running on this host, so the comparison uses the state that it left behind"))
	}

	settings, _ := config.Load(defaultConfigFile) // before init, scripts have the grants that it will write
	m.Scripts = scriptHost(ctx, settings)

	var err error
	m.Services, err = readServices(ctx)
	cannot("the kernel's IPVS table", err)

	facts, err := link.Facts()
	if err != nil {
		cannot("addresses and adverts", err)
		return m, unseen
	}
	m.Addresses = map[string][]netip.Prefix{}
	for name, one := range facts.Interfaces {
		m.Addresses[name] = one.Addresses
	}

	m.Routes, err = link.RoutesOf(keepalivedRouteProtocol)
	cannot("routes", err)

	// Skip missing interfaces. The comparison reports that they have no adverts.
	there := slices.DeleteFunc(expected.Interfaces(), func(name string) bool { return m.Addresses[name] == nil })
	m.Adverts, err = captureAdverts(ctx, expected, there)
	cannot("VRRP adverts", err)

	return m, unseen
}

// keepalivedRouteProtocol is keepalived's route protocol number (rt_protos in iproute2).
const keepalivedRouteProtocol = 18

// readServices reads the kernel's IPVS table. If IPVS is not loaded, it returns nothing and does not load it.
func readServices(ctx context.Context) ([]keepalived.KernelService, error) {
	all := []keepalived.KernelService{}
	if _, err := os.Stat("/proc/net/ip_vs"); errors.Is(err, os.ErrNotExist) {
		return all, nil
	}

	kernel := ipvs.NewKernel(ipvs.KernelConfig{})
	table, _, err := kernel.Read(ctx)
	if err := errors.Join(err, kernel.Close()); err != nil {
		return nil, err
	}

	for _, key := range table.Keys() {
		all = append(all, kernelService(key, table[key]))
	}
	return all, nil
}

// kernelService converts a kernel service to API types.
func kernelService(key ipvs.ServiceKey, s ipvs.Service) keepalived.KernelService {
	v := keepalived.KernelService{RealServers: map[netip.AddrPort]spec.RealServer{}}
	v.Scheduler = s.Scheduler
	v.SchedulerFlags = s.SchedulerFlags()
	v.OnePacket = s.Flags&ipvs.OnePacket != 0

	if key.FirewallMark != 0 {
		v.FirewallMark = int64(key.FirewallMark)
		v.Family = spec.Family(key.MarkFamily.String())
	} else {
		v.Protocol = spec.Protocol(key.Protocol.String())
		v.Address = key.Address.Addr()
		v.Port = int(key.Address.Port())
	}

	if p := s.Persistence; p != (ipvs.Persistence{}) {
		v.Persistence = &spec.Persistence{Timeout: spec.Duration(time.Duration(p.Timeout) * time.Second), Engine: p.Engine}

		// The API omits the default, which is a single host.
		hostBits := 128
		if key.Family() == ipvs.IPv4 {
			hostBits = 32
		}
		if int(p.PrefixLength) != hostBits {
			v.Persistence.PrefixLength = int(p.PrefixLength)
		}
	}

	for address, d := range s.Destinations {
		r := spec.RealServer{
			Weight: int(d.Weight), ForwardingMethod: spec.ForwardingMethod(d.Forwarding.String()),
			UpperThreshold: int(d.UpperThreshold), LowerThreshold: int(d.LowerThreshold),
		}
		if d.Forwarding == ipvs.Tunnel {
			r.Tunnel = &spec.TunnelOptions{
				Type: spec.TunnelType(d.Tunnel.Type.String()), Port: int(d.Tunnel.Port), Checksum: spec.TunnelChecksum(d.Tunnel.Checksum.String()),
			}
		}
		v.RealServers[address] = r
	}
	return v
}

// captureAdverts captures adverts until every instance has had time to send one.
func captureAdverts(ctx context.Context, expected *keepalived.Expected, interfaces []string) ([]keepalived.Advert, error) {
	ctx, cancel := context.WithTimeout(ctx, expected.Patience())
	defer cancel()

	type result struct {
		keepalived.Advert
		err error
	}
	results := make(chan result)
	for _, name := range interfaces {
		observer, err := vrrp.Observe(name)
		if err != nil {
			return nil, err
		}
		defer func() { _ = observer.Close() }()

		go func() {
			for ctx.Err() == nil {
				a, err := observer.Next(ctx)
				select {
				case results <- result{advertOn(name, a), err}:
				case <-ctx.Done():
				}
			}
		}()
	}

	all := []keepalived.Advert{}
	// A second active router would advertise within one interval.
	enough := time.After(expected.Interval())
	for waited := len(interfaces) == 0; !waited || !expected.Heard(all); {
		select {
		case r := <-results:
			if r.err != nil && ctx.Err() == nil {
				return nil, r.err
			}
			if r.err == nil && !slices.ContainsFunc(all, r.Equal) {
				all = append(all, r.Advert)
			}
		case <-enough:
			waited = true
		case <-ctx.Done():
			return all, nil
		}
	}
	return all, nil
}

func advertOn(name string, a vrrp.ObservedAdvert) keepalived.Advert {
	return keepalived.Advert{
		Interface: name, Source: a.Source, Destination: a.Destination, Sent: a.Sent,
		Version: int(a.Version), RouterID: int(a.VirtualRouterID), Priority: int(a.Priority), Interval: a.Interval,
		Addresses: a.Addresses, Password: spec.Secret(a.Password()), PseudoHeader: a.PseudoHeader,
	}
}
