package detour

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

// connection is a TCP connection whose local end is on a VIP.
type connection struct{ local, remote netip.AddrPort }

// connections lists those of the host's programs, and those of containers, whose sockets are in other namespaces.
type connections struct {
	sockets   []sockdiag.Socket
	published []conntrack.Entry
	// listed is when the list began.
	listed time.Time
}

// without returns the connections to all other ports.
func (c connections) without(ports []Ports) connections {
	return c.omit(func(c connection) bool {
		return slices.ContainsFunc(ports, func(p Ports) bool { return p.contains(c.local) })
	})
}

func (c connections) omit(isOmitted func(connection) bool) connections {
	return connections{
		sockets:   slices.DeleteFunc(slices.Clone(c.sockets), func(s sockdiag.Socket) bool { return isOmitted(connection{s.Local, s.Remote}) }),
		published: slices.DeleteFunc(slices.Clone(c.published), func(e conntrack.Entry) bool { return isOmitted(connection{e.Virtual, e.Client}) }),
	}
}

// all yields each connection, and whether it can still carry data.
func (c connections) all() iter.Seq2[connection, bool] {
	return func(yield func(connection, bool) bool) {
		for _, s := range c.sockets {
			if !yield(connection{s.Local, s.Remote}, !s.Finished) {
				return
			}
		}
		for _, e := range c.published {
			if !yield(connection{e.Virtual, e.Client}, true) {
				return
			}
		}
	}
}

// Count implements Network.
func (k *Kernel) Count(name string, except ...Ports) (count int, _ error) {
	var drain *kept
	var vips map[netip.Addr]bool
	local := map[netip.Addr]bool{}
	err := k.withInterfaces(func(host interfaces) error {
		if drain = k.keeping[name]; drain == nil {
			return fmt.Errorf("the VIPs of %s are not kept", name)
		}

		vips = addressesOf(drain.vips)
		for _, l := range host {
			for _, a := range l.addresses {
				local[addressOf(a)] = true
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}

	// A long list must not delay the ARP tables, so it is read without the lock.
	found, err := k.census.recent(vips)
	if err != nil {
		return 0, err
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	// This host's programs keep connecting to the copy of a VIP, and would prolong the drain until its timeout.
	internal := map[connection]bool{}
	for c, open := range found.without(except).all() {
		switch {
		case !open:
		case !local[c.remote.Addr()]:
			count++
		case drain.internal == nil || drain.internal[c]:
			internal[c] = true
		}
	}
	drain.internal = internal
	return count + len(internal), nil
}

// Reset implements Network. The socket of a container is out of reach, so its client is reset only by its next packet.
func (k *Kernel) Reset(vips []VIP, except ...Ports) (int, error) {
	// No connection may be missed, so the list is not shared.
	fresh := census{list: listConnections}
	found, errList := fresh.since(time.Now(), addressesOf(vips))
	count, err := found.without(except).abort()
	return count, errors.Join(errList, err)
}

func (c connections) abort() (int, error) {
	closed, err := sockdiag.Abort(c.sockets)

	var entries conntrack.Table
	defer entries.Close()
	errDelete := entries.Delete(context.Background(), c.published)

	return closed + len(c.published), errors.Join(explain(err, "CONFIG_INET_DIAG_DESTROY", socketsModule), errDelete)
}
