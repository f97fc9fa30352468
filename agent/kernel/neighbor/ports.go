package neighbor

import (
	"cmp"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
)

// maxStacking bounds the search through interfaces on top of each other, such as a macvlan on a VLAN of a bridge on a bond.
const maxStacking = 8

// ports finds the physical port of each interface.
type ports struct {
	mu     sync.Mutex
	byName map[string]string
	read   time.Time
	// listing is nil before the first use.
	listing *rtwatch.Cache[map[string]string]
}

// of returns a name that all interfaces on one port have in common. An interface that cannot be read is its own port.
func (p *ports) of(iface string) string {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.listing == nil {
		p.listing = rtwatch.NewCache(rtwatch.Links, listPorts)
	}

	// Containers may come and go all the time, so not every change causes a listing.
	if _, known := p.byName[iface]; !known || time.Since(p.read) >= senderLasts {
		current, _ := p.listing.Get()
		p.byName, p.read = maps.Clone(current), time.Now()
		p.byName[iface] = cmp.Or(p.byName[iface], iface)
	}
	return p.byName[iface]
}

func (p *ports) close() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.listing != nil {
		p.listing.Close()
	}
}

// listPorts returns what it could read even with an error. The map is never nil.
func listPorts() (map[string]string, error) {
	links, err := netlink.LinkList()
	return portsOf(links), err
}

func portsOf(links []netlink.Link) map[string]string {
	byIndex, uplinks := map[int]netlink.Link{}, map[int]netlink.Link{}
	for _, l := range links {
		byIndex[l.Attrs().Index] = l

		// The other ports of a bridge lead to guests.
		if kind := l.Type(); kind == "device" || kind == "bond" || kind == "vlan" {
			uplinks[l.Attrs().MasterIndex] = l
		}
	}

	all := make(map[string]string, len(links))
	for _, l := range links {
		all[l.Attrs().Name] = portOf(l, byIndex, uplinks)
	}
	return all
}

func portOf(l netlink.Link, byIndex, uplinks map[int]netlink.Link) string {
	for range maxStacking {
		var lower netlink.Link
		switch attrs := l.Attrs(); l.Type() {
		case "bridge":
			lower = uplinks[attrs.Index]
		case "vlan", "macvlan", "ipvlan":
			if inContainer := attrs.NetNsID >= 0; inContainer {
				return fmt.Sprintf("%d/%d", attrs.NetNsID, attrs.ParentIndex)
			}
			lower = byIndex[attrs.ParentIndex]
		}

		if lower == nil {
			break
		}
		l = lower
	}
	return l.Attrs().Name
}
