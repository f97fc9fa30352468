package spec

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// MaxAdditionalPorts is the number of ports and ranges that a virtual server may list.
const MaxAdditionalPorts = 64

// PortRange is the ports from First to Last, inclusive.
type PortRange struct{ First, Last uint16 }

// AllPorts is what a virtual server with port 0 competes for.
func AllPorts() PortRange { return PortRange{1, math.MaxUint16} }

// String returns "443" or "30000-31000".
func (r PortRange) String() string {
	if r.First == r.Last {
		return strconv.Itoa(int(r.First))
	}
	return fmt.Sprintf("%d-%d", r.First, r.Last)
}

// Contains reports whether a port is in the range.
func (r PortRange) Contains(port uint16) bool { return r.First <= port && port <= r.Last }

func (r PortRange) intersection(other PortRange) (_ PortRange, overlaps bool) {
	both := PortRange{max(r.First, other.First), min(r.Last, other.Last)}
	return both, both.First <= both.Last
}

// parsePortRange accepts only the form that String returns, so that equal ranges have equal text.
func parsePortRange(text string) (_ PortRange, ok bool) {
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}

	// Text that does not parse also differs from its formatted result, so the errors are redundant.
	first, _ := strconv.ParseUint(from, 10, 16)
	last, _ := strconv.ParseUint(to, 10, 16)
	r := PortRange{uint16(first), uint16(last)}
	return r, 0 < first && first <= last && r.String() == text
}

// HasAdditionalPorts reports whether the agent marks the packets of the service, to join several ports into one.
func (v *VirtualServer) HasAdditionalPorts() bool { return len(v.AdditionalPorts) > 0 }

// takesAllPorts reports whether the service has port 0 as a wildcard, which requires persistence.
func (v *VirtualServer) takesAllPorts() bool { return v.Port == 0 && v.Persistence != nil }

// Ports returns the port and the additional ports, sorted and without overlaps. It is empty for port 0 and for a
// firewall mark.
func (v *VirtualServer) Ports() (ports []PortRange) {
	for _, text := range v.AdditionalPorts {
		if r, ok := parsePortRange(text); ok {
			ports = append(ports, r)
		}
	}

	if own := uint16(v.Port); own != 0 && !slices.ContainsFunc(ports, func(r PortRange) bool { return r.Contains(own) }) {
		ports = append(ports, PortRange{own, own})
	}
	slices.SortFunc(ports, func(a, b PortRange) int { return cmp.Compare(a.First, b.First) })
	return ports
}

// SharesServerPort reports whether two nat services reach a common port of a host, given the ports of their real servers there.
func (v *VirtualServer) SharesServerPort(port uint16, other *VirtualServer, otherPort uint16) bool {
	theirs := other.serverPorts(otherPort)
	for _, a := range v.serverPorts(port) {
		for _, b := range theirs {
			if _, overlaps := a.intersection(b); overlaps {
				return true
			}
		}
	}
	return false
}

// serverPorts returns the ports on which a real server gets connections. Port 0 preserves the destination port, which is unknown
// for a firewall mark.
func (v *VirtualServer) serverPorts(port uint16) []PortRange {
	switch {
	case port != 0:
		return []PortRange{{port, port}}
	case v.FirewallMark == 0 && v.takesAllPorts():
		return []PortRange{AllPorts()}
	}
	return v.Ports()
}

// SharedPorts returns the first ports that both services claim.
func (v *VirtualServer) SharedPorts(other *VirtualServer) (_ PortRange, overlaps bool) {
	if v.Address != other.Address || v.Protocol != other.Protocol {
		return PortRange{}, false
	}

	theirs := other.Ports()
	for _, a := range v.Ports() {
		for _, b := range theirs {
			if both, overlaps := a.intersection(b); overlaps {
				return both, true
			}
		}
	}
	return PortRange{}, false
}

// The two kinds of firewall marks that the agent sets.
const (
	// ServiceMarks begins the marks of services with additional ports.
	ServiceMarks uint32 = 0x8000_0000
	// SourceMarks begins the marks that select a source NAT address.
	SourceMarks uint32 = 0xc000_0000
)

// ManagedMark derives a firewall mark of one kind from a key. All directors, of any version, must get the same result.
// Two bits stay clear because kube-proxy drops or masquerades packets that have them.
func ManagedMark(kind uint32, key string) uint32 {
	const free = 0x3fff_3fff
	sum := sha256.Sum256([]byte(key))
	return kind | binary.BigEndian.Uint32(sum[:])&free
}

// Mark returns the firewall mark by which the kernel knows the service, or 0. It does not depend on the name or on which
// additional ports there are, so editing those keeps connections and persistence.
func (v *VirtualServer) Mark() uint32 {
	if v.HasAdditionalPorts() && v.FirewallMark == 0 {
		return ManagedMark(ServiceMarks, v.listener())
	}
	return uint32(v.FirewallMark)
}

func (v *VirtualServer) listener() string {
	return string(v.Protocol) + ":" + netip.AddrPortFrom(v.Address, uint16(v.Port)).String()
}

func (v *VirtualServer) validateAdditionalPorts() (errs FieldErrors) {
	switch {
	case !v.HasAdditionalPorts():
		return nil
	case len(v.AdditionalPorts) > MaxAdditionalPorts:
		errs.add("", "%d entries are too many: use at most %d, and join ports into ranges", len(v.AdditionalPorts), MaxAdditionalPorts)
		return errs
	case v.FirewallMark != 0:
		errs.add("", "with firewall_mark, your firewall rules select the ports: remove one of the two")
	case v.takesAllPorts():
		errs.add("", "port 0 already means every port: set port to one of the ports")
	}

	var seen []PortRange
	for _, text := range v.AdditionalPorts {
		r, ok := parsePortRange(text)
		if !ok {
			errs.add("", "%q is not a port or an ascending range within 1 to 65535: write 443 or \"30000-31000\", without spaces", text)
			continue
		}
		for _, other := range seen {
			if _, overlaps := r.intersection(other); overlaps {
				errs.add("", "%s overlaps %s: list each port once", r, other)
			}
		}
		seen = append(seen, r)
	}
	return errs
}

// PortConflict reports that two services with different endpoints cannot both exist, because of additional ports.
// other describes the second service.
func (v *VirtualServer) PortConflict(with *VirtualServer, other string) (errs FieldErrors) {
	involvesAdditionalPorts := v.HasAdditionalPorts() || with.HasAdditionalPorts()
	if !involvesAdditionalPorts || v.Endpoint() == with.Endpoint() {
		return nil
	}

	at := "/port"
	if v.HasAdditionalPorts() {
		at = "/additional_ports"
	}
	if ports, overlaps := v.SharedPorts(with); overlaps {
		errs.add(at, "%s port %s of %s also belongs to %s: a port has one owner, so remove it from one of them first",
			v.Protocol, ports, v.Address, other)
	} else if v.Mark() == with.Mark() && v.AddressFamily() == with.AddressFamily() {
		errs.add(at, "%s has the same firewall mark, %d: change its mark, or choose another of the ports as port", other, v.Mark())
	}
	return errs
}

// portConflicts compares a service with all others, also in the forms that stages keep running.
func (d Desired) portConflicts(name string, v *VirtualServer) (errs FieldErrors) {
	compare := func(other string, o *VirtualServer) {
		involvesAdditionalPorts := v.HasAdditionalPorts() || o.HasAdditionalPorts()
		if other != name && involvesAdditionalPorts {
			errs = append(errs, v.PortConflict(o, fmt.Sprintf("virtual server %q", other))...)
		}
	}

	for other := range d.VirtualServers {
		o := d.VirtualServers[other]
		compare(other, &o)
	}
	for other, stage := range d.Stages {
		compare(other, &stage.Service)
	}

	slices.SortFunc(errs, func(a, b FieldError) int { return cmp.Compare(a.Detail, b.Detail) })
	return slices.Compact(errs)
}

// ServiceIndex finds the virtual server that takes the packets to an address and port. It omits those with a
// firewall_mark, whose addresses are not known.
type ServiceIndex struct {
	exact  map[serviceAddress]string
	ranges map[serviceAddress][]namedRange
}

type serviceAddress struct {
	protocol Protocol
	at       netip.AddrPort
}

type namedRange struct {
	PortRange
	name string
}

// IndexServices returns the index of the virtual servers.
func (d Desired) IndexServices() ServiceIndex {
	index := ServiceIndex{map[serviceAddress]string{}, map[serviceAddress][]namedRange{}}
	for name, v := range d.VirtualServers {
		switch {
		case v.FirewallMark != 0:
		case v.HasAdditionalPorts():
			key := serviceAddress{v.Protocol, netip.AddrPortFrom(v.Address, 0)}
			for _, r := range v.Ports() {
				index.ranges[key] = append(index.ranges[key], namedRange{r, name})
			}
		default:
			index.exact[serviceAddress{v.Protocol, netip.AddrPortFrom(v.Address, uint16(v.Port))}] = name
		}
	}
	return index
}

// Find returns the name of the virtual server.
func (index ServiceIndex) Find(protocol Protocol, at netip.AddrPort) (name string, found bool) {
	if name, found = index.exact[serviceAddress{protocol, at}]; found {
		return name, true
	}

	anyPort := serviceAddress{protocol, netip.AddrPortFrom(at.Addr(), 0)}
	for _, r := range index.ranges[anyPort] {
		if r.Contains(at.Port()) {
			return r.name, true
		}
	}

	name, found = index.exact[anyPort]
	return name, found
}
