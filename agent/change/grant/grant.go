// Package grant decides what a token that is limited to some real servers may change. It is pure.
package grant

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Prefix starts the scope of a limited token: servers:web,api@10.1.0.0/16,10.2.0.0/16. The limits come before the hash, so
// that a truncated line cannot lose them and stay valid.
const Prefix = "servers:"

// Limit permits changes to the real servers of some virtual servers, within some networks.
type Limit struct {
	services []string
	networks []netip.Prefix
}

// New returns the limit for these names and networks. A network may be a single address.
func New(services, networks []string) (*Limit, error) {
	if len(services) == 0 || len(networks) == 0 {
		return nil, errors.New("a limited token needs at least one virtual server and one network")
	}

	for _, name := range services {
		if errs := spec.ValidateName(name); errs != nil {
			return nil, errors.New(errs[0].Detail)
		}
	}

	l := &Limit{services: services}
	for _, text := range networks {
		network, err := parseNetwork(text)
		if err != nil {
			return nil, err
		}
		l.networks = append(l.networks, network)
	}
	return l, nil
}

// parseNetwork parses a prefix without host bits, or a single address.
func parseNetwork(text string) (netip.Prefix, error) {
	network, err := netip.ParsePrefix(text)
	if address, notAddress := netip.ParseAddr(text); notAddress == nil {
		network, err = address.Prefix(address.BitLen())
	}

	switch {
	case err != nil:
		return netip.Prefix{}, fmt.Errorf("%q is not a network: use one such as 10.1.0.0/16", text)
	case network != network.Masked():
		return netip.Prefix{}, fmt.Errorf("%s has host bits: use %s for the network, or %s for the host",
			network, network.Masked(), network.Addr())
	}
	return network, nil
}

// Parse reads what String returns.
func Parse(scope string) (*Limit, error) {
	services, networks, _ := strings.Cut(strings.TrimPrefix(scope, Prefix), "@")
	return New(strings.Split(services, ","), strings.Split(networks, ","))
}

func (l *Limit) String() string {
	return Prefix + strings.Join(l.services, ",") + "@" + l.networkList(",")
}

func (l *Limit) networkList(separator string) string {
	var texts []string
	for _, n := range l.networks {
		texts = append(texts, n.String())
	}
	return strings.Join(texts, separator)
}

// Servers returns how many real servers the limit's virtual servers have.
func (l *Limit) Servers(d spec.Desired) (n int) {
	for _, service := range l.services {
		n += len(d.RealServers[service])
	}
	return n
}

// PermitsWrite checks a real server or a group by itself: its key, and its value if it has one.
func (l *Limit) PermitsWrite(c spec.Change) error {
	service, server, _ := strings.Cut(c.Key, "/")
	if !slices.Contains(l.services, service) {
		return fmt.Errorf("it is limited to the real servers of %s", strings.Join(l.services, ", "))
	}
	if address, err := netip.ParseAddrPort(server); err == nil && !l.covers(address.Addr()) {
		return fmt.Errorf("real server %s is outside its networks: %s", address, l.networkList(", "))
	}

	switch v := c.Value.(type) {
	case spec.RealServer:
		if !isPlain(v) {
			return fmt.Errorf("it cannot set health_check, initial_state, on_failure, drain_timeout, forwarding_method or tunnel "+
				"of real server %s: set them on the virtual server", server)
		}

	case spec.RealServerGroup:
		if v.Discovery != nil {
			return errDiscovery
		}
		for address, server := range v.Servers {
			if err := l.PermitsWrite(spec.Change{Kind: spec.KindRealServer, Key: service + "/" + address, Value: server}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l *Limit) covers(address netip.Addr) bool {
	return slices.ContainsFunc(l.networks, func(n netip.Prefix) bool { return n.Contains(address) })
}

// errDiscovery keeps a limited token from choosing which DNS servers and files the agent reads.
var errDiscovery = errors.New("only a token with the scope write can set or remove discovery")

// isPlain reports whether a server sets only the fields that a limited token may set.
func isPlain(v spec.RealServer) bool { return v.Only(spec.NeedsWriteScope) == spec.RealServer{} }

// Permits checks everything that a request would change in a state.
func (l *Limit) Permits(d spec.Desired, changes []spec.Change) error {
	for _, c := range changes {
		if err := l.permits(d, c); err != nil {
			return err
		}
	}
	return nil
}

// hasPrivilegedSettings reports whether a change of a real server or its drain concerns a server that is not plain, in its
// stored or its staged form.
func hasPrivilegedSettings(d spec.Desired, c spec.Change) bool {
	key, _ := spec.ParseServerKey(c.Key) // an invalid key finds no server
	stored, _ := d.RealServers.Get(key)
	staged := d.Stages[key.VirtualServer].Servers[key.Address]

	// Discovery sets the initial state of all its servers. That is not an operator's choice to protect from a drain.
	if c.Kind == spec.KindDrain && d.Groups[key.VirtualServer].Discovery != nil {
		stored.InitialState, staged.InitialState = "", ""
	}
	return !isPlain(stored) || !isPlain(staged)
}

// permits checks one change. Whatever it does not list is forbidden.
func (l *Limit) permits(d spec.Desired, c spec.Change) error {
	switch c.Kind {
	case spec.KindRealServer, spec.KindDrain:
		if hasPrivilegedSettings(d, c) {
			return fmt.Errorf("real server %s has settings that only a token with the scope write can change", c.Key)
		}
		return l.PermitsWrite(c)

	case spec.KindStage:
		if c.Value != nil || d.Ownerships.Get(spec.KindVirtualServer, c.Key).Released {
			return l.PermitsWrite(c)
		}
		return l.permitsEndOfStage(d, c.Key)

	case spec.KindRealServerGroup:
		return l.permitsGroup(d, c)

	case spec.KindVirtualServer:
		// A virtual server whose owner has destroyed it is deleted with its last real server.
		if c.Value == nil && d.Ownerships.Get(c.Kind, c.Key).Released {
			return l.PermitsWrite(c)
		}

	case spec.KindMissedChange:
		missed, remembers := c.Value.(spec.MissedChange)
		if !remembers {
			missed = d.Missed[c.Key]
		}
		if missed.Kind == spec.KindRealServer || missed.Kind == spec.KindRealServerGroup {
			return l.permits(d, spec.Change{Kind: missed.Kind, Key: missed.Key})
		}

	case spec.KindOwnership, spec.KindCreation, spec.KindPlanNote:
		// These records follow from a change of their object, which is checked itself.
		return nil
	}

	return fmt.Errorf("it is limited to the real servers of %s", strings.Join(l.services, ", "))
}

// permitsGroup checks a change of a group. A group owns all servers of its virtual server, so the limit has to cover the
// present ones too.
func (l *Limit) permitsGroup(d spec.Desired, c spec.Change) error {
	if d.Groups[c.Key].Discovery != nil {
		return errDiscovery
	}

	for _, key := range d.ServersOf(c.Key) {
		if err := l.PermitsWrite(spec.Change{Kind: spec.KindRealServer, Key: key.String()}); err != nil {
			return err
		}
	}
	return l.PermitsWrite(c)
}
