package bench

import (
	"errors"
	"net/netip"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// WriteState writes objects into an agent's state file, as if they had been sent to its API.
func WriteState(file string, d spec.Desired) (err error) {
	s, err := store.Open(file)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	_, err = s.Update(func(spec.Desired) (changes []spec.Change, _ error) {
		for name, v := range d.VirtualServers {
			changes = append(changes, spec.Change{Kind: spec.KindVirtualServer, Key: name, Value: v})
		}
		for key, v := range d.RealServers.All() {
			changes = append(changes, spec.Change{Kind: spec.KindRealServer, Key: key.String(), Value: v})
		}
		return changes, nil
	})
	return err
}

// Services returns virtual servers s1, s2… on ports 1, 2… of a VIP, each with the real servers that Server returns.
func Services(vip netip.Addr, services, servers int) spec.Desired {
	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{}, RealServers: spec.Servers[spec.RealServer]{}}
	for port := 1; port <= services; port++ {
		name, v := "s"+strconv.Itoa(port), spec.DefaultVirtualServer()
		v.Address, v.Port, v.ForwardingMethod = vip, port, spec.DirectRouting
		d.VirtualServers[name] = v
		for n := range servers {
			d.RealServers.Put(spec.ServerKey{VirtualServer: name, Address: Server(port, n)}, spec.RealServer{Weight: 1})
		}
	}
	return d
}

// Server returns the address of a service's real server number n, from 0.
func Server(port, n int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, 2, byte(n + 1)}), uint16(port))
}
