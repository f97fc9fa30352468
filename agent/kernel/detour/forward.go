package detour

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// hop is where the packets of a VIP are passed to, and the index of the interface that leads there.
type hop struct {
	vip, to netip.Addr
	index   int
}

// device is an interface on which packets for a VIP arrive.
type device struct {
	name  string
	index int
}

// chain is named by the index, because an interface that is created again needs a new hook.
func (d device) chain() string { return fmt.Sprint("ingress-", d.index) }

// plan is one family's part of a Forwarding, on this host's interfaces.
type plan struct {
	*family
	hops    []hop
	devices []device
	except  []Ports
	// claims is filled when the plan takes effect.
	claims claims
	// flushed is that of the Forwarding.
	flushed func()
}

func newPlan(family *family, f Forwarding, host interfaces) (plan, error) {
	p := plan{family: family, claims: claims{}, flushed: f.Flushed}
	for _, vip := range drainable(f.VIPs) {
		if !family.contains(vip.Address) {
			continue
		}

		link, err := host.named(vip.Interface)
		if err != nil {
			return p, err
		}
		to := slices.IndexFunc(f.To, func(a netip.Addr) bool { return family.contains(a) && link.isNeighbor(a) })
		if to < 0 {
			return p, fmt.Errorf("%w: %s on %s", ErrNoNeighbor, vip.Address, vip.Interface)
		}

		p.hops = append(p.hops, hop{vip.Address, f.To[to], link.Index})
		for _, d := range host.receivers(link) {
			if !slices.Contains(p.devices, d) {
				p.devices = append(p.devices, d)
			}
		}
	}

	vips := p.vips()
	p.except = slices.DeleteFunc(slices.Clone(f.Except), func(ports Ports) bool { return !vips[ports.Address] })
	slices.SortFunc(p.except, func(a, b Ports) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.First, b.First), cmp.Compare(a.Last, b.Last))
	})
	return p, nil
}

func (p plan) equal(q plan) bool {
	return slices.Equal(p.hops, q.hops) && slices.Equal(p.devices, q.devices) && slices.Equal(p.except, q.except)
}

func (p plan) vips() map[netip.Addr]bool {
	vips := map[netip.Addr]bool{}
	for _, h := range p.hops {
		vips[h.vip] = true
	}
	return vips
}

func (p plan) leases() (keys [][]byte) {
	for _, h := range p.hops {
		keys = append(keys, h.vip.AsSlice())
	}
	return keys
}

// Forward implements Network.
func (k *Kernel) Forward(name string, f Forwarding) error {
	return k.withInterfaces(func(host interfaces) error {
		for _, family := range families {
			p, err := newPlan(family, f, host)
			if err != nil {
				return err
			}
			if err := k.forward(family.table(name), p, host, f.Interrupted); err != nil {
				return explain(err, "nftables for the netdev family, with the fwd statement", forwardModule)
			}
		}
		return nil
	})
}

func (k *Kernel) forward(t nft.Table, p plan, host interfaces, interrupted func()) error {
	if len(p.hops) == 0 {
		return k.stopForwarding(t)
	}
	if t.HasElement(k.netfilter, fullSet, []byte{unix.IPPROTO_TCP}) {
		return ErrFull
	}

	// A table that has expired has missed SYNs, and one that a firewall reload has flushed is gone.
	intact := k.isLeased(t, p)
	previous, known := k.forwarding[t]
	if intact && p.equal(previous) {
		k.reviewClaims()
		return k.renew(t, p)
	}
	if known && !intact && interrupted != nil && p.equal(previous) {
		interrupted()
	}

	// While the VIPs are elsewhere, clients reuse the ports of connections that have ended here. So the set starts over
	// before the VIPs return, which is safe because no SYN arrives until then.
	holds := slices.ContainsFunc(p.hops, func(h hop) bool { return host.holds(h.vip) })
	startOver := known && !holds && !slices.Equal(p.hops, previous.hops)

	// SYNs are noted before the sockets are listed, so that no connection falls between the two.
	delete(k.forwarding, t)
	noting, err := k.ensureNoting(t, p, intact)
	if err != nil {
		return err
	}
	if err := k.passOthers(t, p, noting, startOver); err != nil {
		return err
	}

	k.forwarding[t] = p
	return k.renew(t, p)
}

func (k *Kernel) noteSYNs(t nft.Table, p plan, intact bool) error {
	tx := &nft.Transaction{Table: t}
	if !intact {
		p.replaceTable(tx, k.Capacity)
	}

	tx.AddDynamicSet(listedSet, p.keyType(), k.Capacity)
	p.writeSort(tx, p.except)
	for _, d := range p.devices {
		if !intact || !t.HasChain(k.netfilter, d.chain()) {
			p.writeHook(tx, d)
		}
	}
	for _, set := range leaseSets {
		tx.AddElements(set, p.leases())
	}
	return tx.Commit(k.netfilter)
}

// passOthers adds this host's connections to listedSet, and starts passing on the others.
func (k *Kernel) passOthers(t nft.Table, p plan, noting time.Time, startOver bool) error {
	own, err := k.census.since(noting, p.vips())
	if err != nil {
		return err
	}
	maps.Copy(p.claims, newClaims(own.sockets, own.listed))

	var keys [][]byte
	for c := range own.all() {
		keys = append(keys, c.key())
	}

	tx := &nft.Transaction{Table: t}
	if startOver {
		tx.EmptySet(ownSet)
		tx.EmptySet(listedSet)
	}
	tx.AddElements(listedSet, keys)
	p.writePass(tx, p.hops)

	err = tx.Commit(k.netfilter)
	if errors.Is(err, unix.ENFILE) {
		return ErrFull
	}
	return err
}

func (k *Kernel) renew(t nft.Table, p plan) error {
	for _, set := range leaseSets {
		tx := nft.Transaction{Table: t}
		tx.RenewElements(set, p.leases())

		err := tx.Commit(k.netfilter)
		if errors.Is(err, unix.ENOENT) {
			return errors.New("the forwarding rules have expired or were removed")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// StopForwarding implements Network.
func (k *Kernel) StopForwarding(name string) error {
	return k.withSockets(func() (err error) {
		for _, family := range families {
			err = errors.Join(err, k.stopForwarding(family.table(name)))
		}
		return err
	})
}

func (k *Kernel) stopForwarding(t nft.Table) error {
	delete(k.forwarding, t)
	delete(k.prepared, t)
	return t.Remove(k.netfilter)
}
