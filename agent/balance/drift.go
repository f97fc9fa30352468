package balance

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fieldPresent is the drift field for a whole service or server that is missing or unexpected.
const fieldPresent = "present"

// differences lists, field by field and in order, how the actual table differs from the desired one. It ignores foreign
// services. names maps services to virtual servers; a service without a name is identified by its key.
func differences(actual, desired ipvs.Table, names map[ipvs.ServiceKey]string) []spec.Drift {
	var differ []ipvs.ServiceKey
	for key, ours := range desired {
		if is, exists := actual[key]; !exists || !is.Equal(ours) {
			differ = append(differ, key)
		}
	}
	slices.SortFunc(differ, ipvs.ServiceKey.Compare)

	found := []spec.Drift{}
	for _, key := range differ {
		d := fields{found: &found, drift: spec.Drift{Kind: spec.KindVirtualServer, Name: names[key]}}
		if d.drift.Name == "" {
			d.drift.Name = key.String()
		}

		service, exists := actual[key]
		if !exists {
			d.present(exists, true)
			continue
		}
		d.options(service.Options, desired[key].Options)
		d.servers(service, desired[key])
	}

	return found
}

// differing returns, in order, the addresses of the destinations that differ between two services.
func differing(a, b ipvs.Service) (servers []netip.AddrPort) {
	for server, d := range a.Destinations {
		if other, exists := b.Destinations[server]; !exists || other != d {
			servers = append(servers, server)
		}
	}
	for server := range b.Destinations {
		if _, exists := a.Destinations[server]; !exists {
			servers = append(servers, server)
		}
	}
	slices.SortFunc(servers, netip.AddrPort.Compare)
	return servers
}

// fields compares the fields of one service or server.
type fields struct {
	drift spec.Drift
	found *[]spec.Drift
}

func (d fields) field(name, actual, want string) {
	if actual == want {
		return
	}
	d.drift.Field, d.drift.Actual, d.drift.Want = name, actual, want
	*d.found = append(*d.found, d.drift)
}

func (d fields) present(actual, want bool) {
	d.field(fieldPresent, strconv.FormatBool(actual), strconv.FormatBool(want))
}

func (d fields) number(name string, actual, want uint32) {
	d.field(name, strconv.FormatUint(uint64(actual), 10), strconv.FormatUint(uint64(want), 10))
}

func (d fields) options(actual, want ipvs.Options) {
	d.field("scheduler", actual.Scheduler, want.Scheduler)
	d.field("scheduler_flags", flagNames(actual), flagNames(want))
	d.field("one_packet", onePacket(actual), onePacket(want))
	d.field("persistence", persistence(actual.Persistence), persistence(want.Persistence))
}

func (d fields) servers(actual, want ipvs.Service) {
	d.drift.Kind = spec.KindRealServer
	for _, address := range differing(actual, want) {
		d.drift.Server = address.String()
		actualServer, exists := actual.Destinations[address]
		wantedServer, wanted := want.Destinations[address]

		if exists != wanted {
			d.present(exists, wanted)
			continue
		}
		d.destination(actualServer, wantedServer)
	}
}

func (d fields) destination(actual, want ipvs.Destination) {
	d.field("forwarding_method", actual.Forwarding.String(), want.Forwarding.String())
	d.field("tunnel", tunnelText(actual), tunnelText(want))
	d.number("weight", actual.Weight, want.Weight)
	d.number("upper_threshold", actual.UpperThreshold, want.UpperThreshold)
	d.number("lower_threshold", actual.LowerThreshold, want.LowerThreshold)
}

const none = "none"

func flagNames(o ipvs.Options) string {
	if names := o.SchedulerFlags(); len(names) > 0 {
		return strings.Join(names, ",")
	}
	return none
}

func onePacket(o ipvs.Options) string { return strconv.FormatBool(o.Flags&ipvs.OnePacket != 0) }

// persistence returns none, 300s/24 or 300s/32 sip.
func persistence(p ipvs.Persistence) string {
	if p == (ipvs.Persistence{}) {
		return none
	}
	return strings.TrimSpace(fmt.Sprintf("%ds/%d %s", p.Timeout, p.PrefixLength, p.Engine))
}

// tunnelText returns none, ipip, gre checksum or gue 6080 remote_checksum.
func tunnelText(d ipvs.Destination) string {
	if d.Forwarding != ipvs.Tunnel {
		return none
	}
	text := d.Tunnel.Type.String()
	if d.Tunnel.Port != 0 {
		text += " " + strconv.Itoa(int(d.Tunnel.Port))
	}
	if d.Tunnel.Checksum != ipvs.NoChecksum {
		text += " " + d.Tunnel.Checksum.String()
	}
	return text
}

// keepForeign returns the table to write under the policy drift.Report. It is a three-way merge: it applies the desired
// changes since lastApplied, and keeps the actual value of everything else. All three tables hold our services only.
func keepForeign(lastApplied, actual, desired ipvs.Table) ipvs.Table {
	goal := make(ipvs.Table, len(desired))
	for key, service := range desired {
		was, known := lastApplied[key]
		is, exists := actual[key]
		switch {
		case !known:
			goal[key] = service
		case exists:
			goal[key] = keepForeignInService(was, is, service)
		}
		// Otherwise the service was deleted externally, so there is nothing to change in it.
	}
	return goal
}

func keepForeignInService(lastApplied, actual, desired ipvs.Service) ipvs.Service {
	goal := ipvs.Service{Options: desired.Options, Destinations: map[netip.AddrPort]ipvs.Destination{}}
	if lastApplied.Options == desired.Options {
		goal.Options = actual.Options
	}
	if !lastApplied.Equal(desired) {
		goal.Placement = desired.Placement
	}

	servers := maps.Clone(actual.Destinations)
	maps.Copy(servers, desired.Destinations)
	for server := range servers {
		was, known := lastApplied.Destinations[server]
		destination, wanted := desired.Destinations[server]
		is, exists := actual.Destinations[server]

		unchanged := known == wanted && was == destination
		switch {
		case unchanged && exists:
			goal.Destinations[server] = is
		case !unchanged && wanted:
			goal.Destinations[server] = destination
		}
	}
	return goal
}

// appliedPart returns the last applied state of a service after a partial failure: the desired value where the kernel has
// it, and otherwise the previous one.
func appliedPart(before, actual, desired ipvs.Service) ipvs.Service {
	applied := ipvs.Service{Options: before.Options, Destinations: map[netip.AddrPort]ipvs.Destination{}}
	if actual.Options == desired.Options {
		applied.Options = desired.Options
	}

	servers := maps.Clone(before.Destinations)
	maps.Copy(servers, desired.Destinations)
	for server := range servers {
		was, known := before.Destinations[server]
		is, exists := actual.Destinations[server]
		destination, wanted := desired.Destinations[server]

		written := exists == wanted && is == destination
		if written {
			was, known = destination, wanted
		}
		if known {
			applied.Destinations[server] = was
		}
	}
	return applied
}
