package mobyipvs

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/moby/ipvs"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Service is a virtual service in the kernel's table.
type Service struct {
	Scheduler    string
	Destinations map[netip.AddrPort]Destination
}

// Destination is a real server in the kernel's table.
type Destination struct {
	// Method is empty for a forwarding method that the agent does not use.
	Method spec.ForwardingMethod
	// Weight is the low 16 bits of the weight.
	Weight uint16
}

var (
	protocols = map[spec.Protocol]uint16{spec.TCP: unix.IPPROTO_TCP, spec.UDP: unix.IPPROTO_UDP, spec.SCTP: unix.IPPROTO_SCTP}
	methods   = map[uint32]spec.ForwardingMethod{
		ipvs.ConnFwdMasq: spec.NAT, ipvs.ConnFwdDirectRoute: spec.DirectRouting, ipvs.ConnFwdTunnel: spec.Tunnel,
	}
)

// ReadServices returns those of the services that the kernel has. It queries each by key, because a listing can skip
// entries while any network namespace deletes a service.
func ReadServices(ctx context.Context, namespace string, ids []spec.Identity) (map[spec.Identity]Service, error) {
	table := make(map[spec.Identity]Service, len(ids))
	err := library.call(ctx, namespace, func(h *ipvs.Handle) error {
		for _, id := range ids {
			switch service, err := readService(h, keyOf(id)); {
			case err == nil:
				table[id] = service
			case !errors.Is(err, unix.ESRCH):
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read the IPVS table: %w", err)
	}
	return table, nil
}

func keyOf(id spec.Identity) *ipvs.Service {
	key := &ipvs.Service{
		AddressFamily: unix.AF_INET,
		FWMark:        uint32(id.FirewallMark),
		Protocol:      protocols[id.Protocol],
		Address:       id.Address.AsSlice(),
		Port:          uint16(id.Port),
	}
	if id.Family == spec.IPv6 || id.Address.Is6() {
		key.AddressFamily = unix.AF_INET6
	}
	return key
}

func readService(h *ipvs.Handle, key *ipvs.Service) (Service, error) {
	found, err := h.GetService(key)
	if err != nil {
		return Service{}, err
	}
	destinations, err := h.GetDestinations(key)
	if err != nil {
		return Service{}, err
	}

	s := Service{Scheduler: found.SchedName, Destinations: make(map[netip.AddrPort]Destination, len(destinations))}
	for _, d := range destinations {
		address, _ := netip.AddrFromSlice(d.Address) // 4 or 16 bytes, by the destination's own family
		s.Destinations[netip.AddrPortFrom(address, d.Port)] = Destination{
			Method: methods[d.ConnectionFlags&ipvs.ConnFwdMask], Weight: uint16(d.Weight),
		}
	}
	return s, nil
}
